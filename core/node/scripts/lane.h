// A lane is the leader's queue of one application's scripts. They run one after the other on an overlay: the
// state plus the application's unapplied log entries. So no script waits for the commit of the previous
// script.
//
// A unit is one script or transaction. A request is a client's write with one or more units. A job is the
// batch of units that a script process is running (messages.h). A reader is a caller without the right to
// write. A result that is too large for one entry is staged: it enters the log in pieces
// (core/state/long_writes).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/node/context.h"
#include "core/node/requests/intake.h"
#include "core/node/requests/request.h"
#include "core/node/scripts/messages.h"
#include "core/node/scripts/staged_result.h"
#include "core/state/redis/call.h"
#include "core/state/redis/run.h"
#include "core/state/redis/scans.h"

namespace patronus::scripts {

using Delayed = std::map<Incarnation, std::vector<uint64_t>>;

// Data that all lanes of a leader share.
struct LaneCommons {
  redis::ScanCursors cursors;
  std::deque<std::unique_ptr<redis::Overlay>> discarded;  // overlays too large to free in one turn
};

class Lane {
 public:
  enum class Next : uint8_t {
    kGoOn,
    kForget,    // the process may have mispredicted a reply, so it must drop what it has cached
    kStop,      // the job is over, although the process has further units
    kSetAside,  // a reader's result needs staging, which would keep writers waiting; the unit isn't finished
  };

  // `is_aside`: this is the application's second lane, which has only the requests of readers.
  Lane(NodeContext& node, LaneCommons& commons, std::string application, bool is_aside = false);
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;
  ~Lane() { (void)undo_unit(); }

  // True if this write is already queued here.
  [[nodiscard]] bool has(const Blob& command) const;
  // Queues a command whose RedisOp has scripts.
  void add(const Blob& command, Charge charge);
  // Queues a write without scripts. As in Redis, it waits while a job runs, so that it can't change what the
  // job has read.
  void hold(const Blob& command, Charge charge);
  [[nodiscard]] bool holds_writes() const {
    return is_running() || is_behind_ || waits_for_intake_ || (staging_ && !staging_->request.is_readers);
  }
  [[nodiscard]] size_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_running() const { return !requests_.empty() && requests_.front().in_job > 0; }
  [[nodiscard]] bool is_idle() const {
    return requests_.empty() && held_.empty() && proposed_.empty() && !staging_ && !slow_;
  }
  // The time at which a staged result must be proposed.
  [[nodiscard]] Instant deadline() const { return staging_ ? due_ : Instant::never(); }

  // Adds the writes that wait for scripts to `delayed`. Adds nothing if the lane itself is waiting for the
  // log.
  void list_delayed(Delayed& delayed) const;
  // The time limit of the job's current unit.
  [[nodiscard]] Duration time_limit() const;

  // True if a reader's job is running while writers wait.
  [[nodiscard]] bool delays_writers() const;
  // Moves the readers' requests to another lane, except those in the running job.
  void pass_readers_to(Lane& other);

  // Proposes the writes that have waited. True if a job can begin.
  [[nodiscard]] bool prepare(Now now, Effects& out);
  [[nodiscard]] Job begin_job(Now now);
  // Runs the calls that the current unit sends. Returns nullopt if the unit must be aborted; `why` is then
  // its error message.
  [[nodiscard]] std::optional<Answer> answer(const Question& query, std::string& why);
  [[nodiscard]] Next finish(Now now, Done&& done, Effects& out);
  // Aborts the job. The current unit has no effect and gets `error` as its reply. If `error` is empty, the
  // unit runs again in a later job, like the remaining units.
  void abandon(Now now, std::string_view error, Effects& out);
  // Call this with the result of each applied write.
  void on_result(const Origin& origin, const WriteResult& result);
  // Adds the pieces of a large result that this node should submit now.
  void take_pieces(Now now, std::vector<ClientWrite>& pieces);

 private:
  struct Request {
    Command command;  // its RedisOp gets the units that have run
    std::vector<redis::Unit> units;
    size_t bytes = 0;
    Charge charge = {};
    size_t staged_bytes = 0;  // the size of its unit, if that was staged
    bool is_readers = false;  // its caller may not write
    size_t in_job = 0;        // how many of its units are in the running job
    size_t finished = 0;
    size_t entry_bytes = 0;
    uint64_t work = 0;
    bool is_closed = false;  // its further units are left out; its node sends them again
  };
  // A request whose result is being staged. Its entry is proposed when all pieces are in the state.
  struct Staging {
    Request request;
    StagedResult result;
  };
  // An entry of this lane that isn't applied yet.
  struct Proposal {
    Index index;
    size_t units = 0;
    Work work = 0;
  };
  // The latest unit that took long, until it is known to have taken effect.
  struct Slow {
    WriteName write;
    uint64_t hash = 0;  // of its commands
    Duration took{};    // from its start until its entry could be proposed
    Instant noted;
  };

  // nullopt if the caller is unknown here.
  [[nodiscard]] std::optional<redis::Context> context_of(const Command& command) const;
  void queue(Request&& request);
  void forget(const Request& request);
  void propose_held(Now now, Effects& out);
  void catch_up();
  void follow_applied(const WriteResult& result);
  // How far in the future the clock of the next job is set. Usually 0.
  [[nodiscard]] Duration time_ahead(Now now) const;
  void note_slow(Now now);
  // Makes the current unit ready for its first question.
  void begin_unit(Now now);
  void run_call(redis::Words args);
  // Undoes the calls of the current unit, and returns the answer that makes the process run it again. Only
  // for a unit that has done little work.
  [[nodiscard]] Answer restart_unit();
  // ScriptRun::took_us of the current unit.
  [[nodiscard]] uint32_t time_taken(Now now) const;
  // The current unit as it is in the log.
  [[nodiscard]] redis::Unit unit_with(std::string calls, uint64_t replies_hash, std::string reply) const;
  [[nodiscard]] redis::Unit failed_unit(std::string_view error) const;
  // How much work all calls of the current unit may do.
  [[nodiscard]] Work work_max() const;
  // Removes the current unit's changes from the overlay. Returns false if they were so many that the whole
  // overlay was discarded instead, including the changes of earlier units.
  [[nodiscard]] bool undo_unit();
  // Like redis::run_unit(), but skips the calls that answer() has already run.
  [[nodiscard]] redis::Ran complete(const redis::Unit& unit, const redis::Context& context);
  // Adds the unit to its request's entry and to the overlay. Returns nullopt if the unit is too much work for
  // one entry.
  [[nodiscard]] std::optional<Next> add_to_entry(const redis::Unit& unit, const redis::Context& context);
  // Ends the job after the current unit. If `large` is not null, it is that unit, which is then staged.
  [[nodiscard]] Next cut_job(Now now, const redis::Unit* large, Effects& out);
  // Proposes the entry of the staged result. Returns false if it must still wait.
  [[nodiscard]] bool end_staging(Now now, Effects& out);
  // These append a request's entry.
  void propose(Now now, const Request& request, Effects& out);
  void propose_first(Now now, Effects& out);

  NodeContext& node_;
  LaneCommons& commons_;
  std::string application_;
  bool is_aside_;
  std::deque<Request> requests_;
  std::vector<std::pair<Blob, Charge>> held_;
  size_t bytes_ = 0;         // of `requests_` and `held_`
  size_t staged_bytes_ = 0;  // of the requests' staged units; not in `bytes_`
  std::optional<Staging> staging_;
  std::set<WriteName> origins_;  // of `requests_`, `held_` and `staging_`

  bool waits_for_intake_ = false;  // writes that would outdate the next job are not in the log yet
  uint64_t awaited_ = 0;           // Intake::last_number() when those writes were proposed
  std::unique_ptr<redis::Overlay> keys_;
  std::deque<Proposal> proposed_;
  std::optional<Index> applied_;  // the overlay is valid on top of the state at this index
  Work kept_work_ = 0;            // work of the overlay's entries that are already applied
  Index seen_;                    // the overlay has the entries up to this index
  // The remaining log entries are staged or too much work for the overlay, so the lane waits until more are
  // applied.
  bool is_behind_ = false;

  std::string open_space_;  // the job's Job::open_space

  // The current unit.
  Stamp now_;
  Instant began_;
  uint64_t seed_ = 0;
  redis::Overlay::Mark mark_;
  redis::Overlay::Mark tidy_;  // for drop_replaced()
  std::string calls_;
  size_t executed_bytes_ = 0;  // how much of `calls_` answer() has already run
  uint64_t replies_hash_ = 0;
  size_t scanned_keys_ = 0;  // keys that the unit has scanned to resolve SCAN cursors
  std::string reply_;
  std::optional<redis::Call> call_;  // set by the unit's first question
  Instant due_ = Instant::never();   // the real time that corresponds to `now_`, if that is in the future
  std::optional<Slow> slow_;
};

}  // namespace patronus::scripts
