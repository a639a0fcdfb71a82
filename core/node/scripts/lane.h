// The scripts of one application on the leader. They run one after the other on an overlay that has all of
// the application's entries in the log, so none waits for the commit of the one before.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/context.h"
#include "core/node/scripts/messages.h"
#include "core/state/redis/call.h"
#include "core/state/redis/scans.h"

namespace patronus::scripts {

class Lane {
 public:
  Lane(NodeContext& node, redis::ScanCursors& cursors, std::string application)
      : node_(node), cursors_(cursors), application_(std::move(application)), keys_(&node.store.kv()) {}

  // A command whose RedisOp has scripts. One that waits here already is dropped.
  void add(const Blob& command, Charge charge);
  // Another write of the application. It waits while a job runs, as in Redis, so that it can't outdate it.
  void hold(const Blob& command, Charge charge);
  [[nodiscard]] bool holds_writes() const { return is_running() || is_behind_ || waits_for_intake_; }
  [[nodiscard]] size_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_running() const { return !requests_.empty() && requests_.front().in_job > 0; }
  [[nodiscard]] bool is_idle() const { return requests_.empty() && held_.empty(); }

  // True if the job is one of a caller who may not write, and others wait for it.
  [[nodiscard]] bool delays_writers() const;
  // Moves the requests of callers who may not write, unless they are in the job.
  void pass_readers_to(Lane& other);

  // Proposes the writes that have waited. True if a job can begin.
  [[nodiscard]] bool prepare(Now now, Effects& out);
  [[nodiscard]] Job begin_job(Now now);
  // These concern the job's current unit. nullopt: it can't go on, and `why` is its error.
  [[nodiscard]] std::optional<Answer> answer(const Question& question, std::string& why);
  // False if the process has predicted a reply wrongly.
  [[nodiscard]] bool finish(Now now, Done&& done, Effects& out);
  // Ends the job. The current unit does nothing and gets this error; without one it waits for another job,
  // like the others.
  void abandon(Now now, std::string_view error, Effects& out);

 private:
  struct Request {
    Command command;  // its RedisOp gets the units that have run
    std::vector<redis::Unit> units;
    size_t bytes = 0;
    Charge charge = {};
    bool is_readers = false;  // its caller may not write
    size_t in_job = 0;        // of its units
    size_t finished = 0;
    size_t entry_bytes = 0;
    uint64_t work = 0;
    bool is_closed = false;  // its further units are left out; its node sends them again
  };

  // nullopt if the caller is unknown here.
  [[nodiscard]] std::optional<redis::Context> context_of(const Command& command) const;
  void queue(Request&& request);
  void forget(const Request& request);
  void propose_held(Now now, Effects& out);
  void catch_up();
  void add_known_keys(const redis::Unit& unit, Job& job, std::set<std::string_view>& named);
  // Makes the current unit ready for its first question.
  void begin_unit(Now now);
  // ScriptRun::took_us of the current unit.
  [[nodiscard]] uint32_t time_taken(Now now) const;
  // The current unit as it is in the log.
  [[nodiscard]] redis::Unit unit_with(std::string calls, uint64_t replies_hash, std::string reply) const;
  [[nodiscard]] redis::Unit failed_unit(std::string_view error) const;
  // Appends the first request's entry.
  void propose_first(Now now, Effects& out);

  NodeContext& node_;
  redis::ScanCursors& cursors_;
  std::string application_;
  std::deque<Request> requests_;
  std::set<std::pair<Incarnation, uint64_t>> origins_;  // of requests_
  std::vector<std::pair<Blob, Charge>> held_;
  size_t bytes_ = 0;  // of both

  bool waits_for_intake_ = false;  // writes that would outdate the next job are not in the log yet
  uint64_t awaited_ = 0;           // the Intake::last_number() of those
  redis::Overlay keys_;
  std::optional<Index> applied_;  // when the overlay was begun
  Index seen_;                    // it has the entries up to here
  bool is_behind_ = false;        // the others are too much work, so the lane waits until more are applied

  // The current unit.
  Stamp now_;
  Instant began_;
  uint64_t seed_ = 0;
  redis::Overlay::Mark mark_;
  std::string calls_;
  size_t looks_ = 0;  // for cursors
  std::string reply_;
  std::optional<redis::Call> call_;  // from its first question on
};

}  // namespace patronus::scripts
