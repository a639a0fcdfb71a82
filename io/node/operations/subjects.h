// The interface through which the dispatcher reaches the services, which implement the API's operations.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/streams/long_polls.h"
#include "io/node/streams/streams.h"

namespace patronus::api {

// A background job that outlives the request that started it, such as a restore. In each turn of the event
// loop, the dispatcher asks for its next query and its next write.
class Job {
 public:
  virtual ~Job() = default;

  // The next query about a snapshot's file, with this ticket. snapshot_answered() must follow, or
  // refused_query() if too many queries are waiting.
  [[nodiscard]] virtual std::optional<SnapshotQuery> next_query(uint64_t ticket, Now now) = 0;
  virtual void refused_query(Now now) = 0;
  // Returns false if the ticket is not from this job.
  virtual bool snapshot_answered(SnapshotAnswer& answer, Now now) = 0;
  // The next write for the core, with this request id. answered() must follow.
  [[nodiscard]] virtual std::optional<ClientWrite> next_write(RequestId request, Now now) = 0;
  virtual bool answered(RequestId request, const WriteResult& result, Now now) = 0;

  [[nodiscard]] virtual std::optional<std::pair<RequestId, http::Response>> take_answer() = 0;
  // A log line for the operator, if the job has just started or ended.
  [[nodiscard]] virtual std::optional<std::string> take_notice() = 0;
};

class Subjects {
 public:
  virtual ~Subjects() = default;

  [[nodiscard]] virtual Target target_of(const http::Request& request) const = 0;
  // Calls the operation's handler with the view that it takes.
  [[nodiscard]] virtual Step handle(const Operation& operation, Call& call, Now now) = 0;
  [[nodiscard]] virtual Job& job() = 0;
  // Wakes the streams and long polls that have new data. It is called in each turn of the event loop.
  virtual void feed(Streams& streams, LongPolls& polls, Now now) = 0;
  // When the job or feed() needs a turn.
  [[nodiscard]] virtual Instant deadline() const = 0;
};

}  // namespace patronus::api
