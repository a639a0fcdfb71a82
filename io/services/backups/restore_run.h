// Restores a snapshot into the running cluster, as driven by one node. Pieces of rows from a source go into
// the log, a few at a time; then one entry replaces the keys with the staged rows. Temporary refusals are
// retried. After any other failure the staged rows are dropped; if this node dies, the leader drops them.
//
// The owner asks next_write() and wants_piece() after each of the other calls, and at deadline().
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/state/command.h"
#include "core/state/restore/restore_ops.h"

namespace patronus {

class RestoreRun {
 public:
  enum class Stage : uint8_t { kBeginning, kStaging, kFinishing, kDiscarding, kDone, kFailed };
  struct Failure {
    Outcome outcome = Outcome::kRefused;  // of the failed write; kMaybeApplied: unknown
    std::string reason;
  };
  struct Write {
    uint64_t ticket = 0;
    WriteOp op;
    bool for_user = false;  // checked with the permissions of the user who requested the restore
  };

  // `begin` and `finish` have the same id. The run is done once `afterwards` is written too, in its order.
  RestoreRun(BeginRestoreOp begin, FinishRestoreOp finish, Instant now, std::deque<WriteOp> afterwards = {});

  // True if the next piece should be read, one at a time. piece() or source_failed() must follow.
  [[nodiscard]] bool wants_piece() const;
  void asked_for_piece() { asked_ = true; }
  // The source was busy; the piece will be requested again.
  void forget_question() { asked_ = false; }
  // The next piece of rows; `count` is 0 if none were found.
  void piece(Blob rows, uint64_t count, bool is_last, Instant now);
  void source_failed(const std::string& reason, Instant now);

  // The next write, or nullopt. answered() must follow.
  [[nodiscard]] std::optional<Write> next_write(Instant now);
  void answered(uint64_t ticket, const WriteResult& result, Instant now);

  // The last entry of a selection waits while this node prepares its keys (Store::is_restore_behind): the
  // other nodes take about as long, and would apply nothing after that entry meanwhile.
  void set_preparing(bool is_preparing) { is_preparing_ = is_preparing; }

  Instant deadline() const;

  Stage stage() const { return stage_; }
  bool is_over() const { return stage_ == Stage::kDone || stage_ == Stage::kFailed; }
  const std::string& id() const { return begin_.id; }
  const BeginRestoreOp& begun() const { return begin_; }
  uint64_t rows_staged() const { return rows_staged_; }
  const std::optional<Failure>& failure() const { return failure_; }

 private:
  struct Pending {
    WriteOp op;
    uint64_t rows = 0;
    uint64_t ticket = 0;  // of the pending write; 0: not sent
    Instant not_before{};
    bool done = false;
  };

  void put(WriteOp op, uint64_t rows = 0) { window_.push_back({std::move(op), rows, 0, {}, false}); }
  void move_on(Instant now);
  void retry(Pending& pending, Instant now);
  void fail(Outcome outcome, std::string reason, Instant now);
  void discard(Instant now);
  void discarded(const WriteResult& result, Instant now);
  void give_up_if_stuck(Instant now);

  BeginRestoreOp begin_;
  std::deque<WriteOp> last_writes_;  // from FinishRestoreOp on
  Stage stage_ = Stage::kBeginning;
  std::deque<Pending> window_;
  uint64_t next_ticket_ = 1;
  uint64_t next_sequence_ = 1;
  uint64_t rows_staged_ = 0;
  bool asked_ = false;
  bool at_end_ = false;  // of the source
  bool has_begun_ = false;
  bool is_preparing_ = false;
  Duration pause_;
  Instant last_step_;
  std::optional<Failure> failure_;
};

}  // namespace patronus
