// A duty is a background task of a service. Services register their duties, and the driver runs all of them
// in each turn of the event loop.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/node/event.h"
#include "core/node/message.h"

namespace patronus {
class Node;
}  // namespace patronus

namespace patronus::api {

// What a duty may ask of the node's driver.
class DutyHost {
 public:
  virtual ~DutyHost() = default;

  virtual const Node& node() const = 0;
  // Submits an internal write, which uses the reserve and not an application's share. There is no response,
  // so the duty must check the state later, and repeat the write if it was lost.
  virtual void write_own(WriteOp&& op) = 0;
  void write_if_any(std::optional<BatchOp>&& op) {
    if (op) write_own(std::move(*op));
  }
  virtual void report(Report&& report) = 0;
  // Lets the core act on what was reported.
  virtual void wake_node() = 0;
  // Sends a message to the other members and all replicas. Returns false while the node has no links yet.
  virtual bool send_to_all(MessageBody&& body) = 0;
};

class Duties {
 public:
  // A step must do a bounded amount of work, and leave the rest for its next call.
  using Step = std::function<void(DutyHost&, Now)>;
  using Deadline = std::function<Instant()>;

  // Calls the step in each turn, however busy the node is. `deadline` returns the latest time of the next
  // call. Without it, an idle node calls the step at its next heartbeat.
  void add(Step step, Deadline deadline = nullptr);
  // The step is called in the first turn after each interval, while the node's state is current.
  void every(Duration interval, Step step);
  // Makes all periodic steps due at once. Call it when something that they depend on has changed.
  void repeat_soon();

  void step(DutyHost& host, Now now);
  [[nodiscard]] Instant deadline() const;

 private:
  struct Periodic {
    Duration interval{};
    Step step;
    Instant due;
  };

  std::vector<Step> steps_;
  std::vector<Deadline> deadlines_;
  std::vector<Periodic> periodic_;
};

}  // namespace patronus::api
