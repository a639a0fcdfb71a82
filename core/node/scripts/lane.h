// The scripts of one application on the leader. They run one after the other on an overlay that has all of
// the application's entries in the log, so none waits for the commit of the one before.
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
#include "core/node/requests/request.h"
#include "core/node/scripts/messages.h"
#include "core/node/scripts/staged_result.h"
#include "core/state/redis/call.h"
#include "core/state/redis/run.h"
#include "core/state/redis/scans.h"

namespace patronus::scripts {

using WriteName = std::pair<Incarnation, uint64_t>;  // its origin and its sequence number
using Delayed = std::map<Incarnation, std::vector<uint64_t>>;

// What all lanes of a leader use.
struct LaneCommons {
  redis::ScanCursors cursors;
  std::deque<std::unique_ptr<redis::Overlay>> litter;  // too large to be freed in one turn
};

class Lane {
 public:
  enum class Next : uint8_t {
    kGoOn,
    kForget,    // the process may have predicted a reply wrongly
    kStop,      // the job is over, although the process has further units
    kSetAside,  // a reader's result needs staging, which would keep writers waiting; the unit isn't finished
  };

  // `is_aside`: it has only callers who may not write.
  Lane(NodeContext& node, LaneCommons& commons, std::string application, bool is_aside = false);
  Lane(const Lane&) = delete;
  Lane& operator=(const Lane&) = delete;
  ~Lane() { (void)undo_unit(); }

  // True if this write waits here already.
  [[nodiscard]] bool has(const Blob& command) const;
  // A command whose RedisOp has scripts.
  void add(const Blob& command, Charge charge);
  // Another write of the application. It waits while a job runs, as in Redis, so that it can't outdate it.
  void hold(const Blob& command, Charge charge);
  [[nodiscard]] bool holds_writes() const {
    return is_running() || is_behind_ || waits_for_intake_ || (staging_ && !staging_->request.is_readers);
  }
  [[nodiscard]] size_t bytes() const { return bytes_; }
  [[nodiscard]] bool is_running() const { return !requests_.empty() && requests_.front().in_job > 0; }
  [[nodiscard]] bool is_idle() const {
    return requests_.empty() && held_.empty() && proposed_.empty() && !staging_ && !slow_;
  }
  // When a staged result is due.
  [[nodiscard]] Instant deadline() const { return staging_ ? due_ : Instant::never(); }

  // Adds the writes that wait here, unless it is the log that they wait for.
  void list_delayed(Delayed& delayed) const;
  // Of the job's current unit.
  [[nodiscard]] Duration time_limit() const;

  // True if the job is one of a caller who may not write, and others wait for it.
  [[nodiscard]] bool delays_writers() const;
  // Moves the requests of callers who may not write, unless they are in the job.
  void pass_readers_to(Lane& other);

  // Proposes the writes that have waited. True if a job can begin.
  [[nodiscard]] bool prepare(Now now, Effects& out);
  [[nodiscard]] Job begin_job(Now now);
  // These concern the job's current unit. nullopt: it can't go on, and `why` is its error.
  [[nodiscard]] std::optional<Answer> answer(const Question& query, std::string& why);
  [[nodiscard]] Next finish(Now now, Done&& done, Effects& out);
  // Ends the job. The current unit does nothing and gets this error; without one it waits for another job,
  // like the others.
  void abandon(Now now, std::string_view error, Effects& out);
  // A write has got its result.
  void on_result(const Origin& origin, const WriteResult& result);
  // Adds the pieces of a large result that this node should submit now.
  void take_pieces(Now now, std::vector<ClientWrite>& pieces);

 private:
  struct Request {
    Command command;  // its RedisOp gets the units that have run
    std::vector<redis::Unit> units;
    size_t bytes = 0;
    Charge charge = {};
    size_t staged_bytes = 0;  // of its unit, if that came in pieces
    bool is_readers = false;  // its caller may not write
    size_t in_job = 0;        // of its units
    size_t finished = 0;
    size_t entry_bytes = 0;
    uint64_t work = 0;
    bool is_closed = false;  // its further units are left out; its node sends them again
  };
  // Its entry follows when all pieces are in the state.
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
    Duration took{};    // until its entry could be proposed
    Instant noted;
  };

  // nullopt if the caller is unknown here.
  [[nodiscard]] std::optional<redis::Context> context_of(const Command& command) const;
  void queue(Request&& request);
  void forget(const Request& request);
  void propose_held(Now now, Effects& out);
  void catch_up();
  void follow_applied(const WriteResult& result);
  // How far in the future the next job runs. Mostly that is 0.
  [[nodiscard]] Duration time_ahead(Now now) const;
  void note_slow(Now now);
  // Makes the current unit ready for its first question.
  void begin_unit(Now now);
  void run_call(redis::Words args);
  // Undoes the calls of the current unit, which are little work, and tells the process to run it again.
  [[nodiscard]] Answer restart_unit();
  // ScriptRun::took_us of the current unit.
  [[nodiscard]] uint32_t time_taken(Now now) const;
  // The current unit as it is in the log.
  [[nodiscard]] redis::Unit unit_with(std::string calls, uint64_t replies_hash, std::string reply) const;
  [[nodiscard]] redis::Unit failed_unit(std::string_view error) const;
  // How much work all calls of the current unit may do.
  [[nodiscard]] Work work_max() const;
  // Takes the current unit's changes out of the overlay. False if they were so many that the overlay was
  // given up instead, with the changes of earlier units.
  [[nodiscard]] bool undo_unit();
  // Like redis::run_unit(), but it doesn't repeat the calls that the process has asked for.
  [[nodiscard]] redis::Ran complete(const redis::Unit& unit, const redis::Context& context);
  // Puts the unit into its request's entry and the overlay. nullopt if it is too much for an entry.
  [[nodiscard]] std::optional<Next> add_to_entry(const redis::Unit& unit, const redis::Context& context);
  // Ends the job with the current unit, which is staged if it is given.
  [[nodiscard]] Next cut_job(Now now, const redis::Unit* large, Effects& out);
  // False while pieces are missing.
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
  size_t bytes_ = 0;         // of both
  size_t staged_bytes_ = 0;  // of the requests, besides that
  std::optional<Staging> staging_;
  std::set<WriteName> origins_;  // of all three

  bool waits_for_intake_ = false;  // writes that would outdate the next job are not in the log yet
  uint64_t awaited_ = 0;           // the Intake::last_number() of those
  std::unique_ptr<redis::Overlay> keys_;
  std::deque<Proposal> proposed_;
  std::optional<Index> applied_;  // the overlay suits the state at this entry
  Work kept_work_ = 0;            // of its entries that are applied
  Index seen_;                    // it has the entries up to here
  bool is_behind_ =
      false;  // the others are too much work or staged, so the lane waits until more are applied

  std::string open_space_;  // of the job

  // The current unit.
  Stamp now_;
  Instant began_;
  uint64_t seed_ = 0;
  redis::Overlay::Mark mark_;
  redis::Overlay::Mark tidy_;  // for drop_replaced()
  std::string calls_;
  size_t asked_bytes_ = 0;  // of the calls, once the last ones have come
  uint64_t replies_hash_ = 0;
  size_t looks_ = 0;  // for cursors
  std::string reply_;
  std::optional<redis::Call> call_;  // from its first question on
  Instant due_ = Instant::never();   // when `now_` comes, if it is in the future
  std::optional<Slow> slow_;
};

}  // namespace patronus::scripts
