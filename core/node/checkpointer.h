// Writes the state to the checkpoint store.
#pragma once

#include <optional>

#include "core/base/time.h"
#include "core/node/boot.h"
#include "core/node/copy_pieces.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "core/state/store.h"

namespace patronus {

class Checkpointer {
 public:
  // `durable`: index of the last durable checkpoint.
  Checkpointer(CheckpointPace pace, Index durable)
      : pace_(pace),
        durable_(durable),
        pieces_(CopyTo::kCheckpoint, {pace.piece_rows, limits::kCheckpointPieceBytes}) {}

  // An entry of this size was applied.
  void applied(size_t bytes, Instant now);
  // Requests an early checkpoint: the process is about to end, or something needs a copy of the state.
  void hurry() { hurries_ = true; }
  // The checkpoint store is damaged. After the checkpoint in progress, another one begins that writes all
  // rows. False if that is known already.
  bool start_rebuild();
  // The checkpoint store is damaged and not rebuilt yet. Until then, the log must not be compacted.
  bool is_damaged() const { return damaged_; }
  // The disk is short of space. Checkpoints then begin earlier, because they free segments of the log.
  void set_short_of_room(bool is_short) { is_short_of_room_ = is_short; }
  // The process may end soon, so its checkpoints are urgent.
  void set_draining(bool is_draining) { is_draining_ = is_draining; }
  // What waits for the next checkpoint is enough for one; what waits in all is nearly too much.
  void set_backlog(bool is_enough, bool is_pressing) {
    has_enough_ = is_enough;
    is_pressing_ = is_pressing;
  }
  // The last piece was written.
  void taken(bool is_lost = false);
  // Sends the next piece, if one is due. `store` has only entries that are in this node's own durable log
  // (scenario 50).
  void step(Instant now, Store& store, Effects& out);

  // Index of the last durable checkpoint, unless the store is damaged.
  Index durable() const { return durable_; }
  // Index of the checkpoint in progress, or else of the last one.
  Index latest() const { return pieces_.under_way() ? pieces_.under_way()->base.index : durable_; }
  // False if no checkpoint is in progress, and none can begin until more entries are applied.
  bool can_go_on(const Store& store) const {
    return pieces_.under_way() || ((first_at_ || needs_rebuild_) && store.long_writes().empty());
  }
  Instant deadline() const;

 private:
  bool is_due(Instant now) const;

  CheckpointPace pace_;
  Index durable_;
  size_t bytes_ = 0;                 // applied since the last checkpoint began
  std::optional<Instant> first_at_;  // when the first of these entries was applied
  bool hurries_ = false;
  bool was_hurried_ = false;  // hurry() asked for the checkpoint in progress
  bool damaged_ = false;
  bool rebuilds_ = false;       // the checkpoint in progress rebuilds the store
  bool needs_rebuild_ = false;  // the next checkpoint rebuilds it
  bool is_short_of_room_ = false;
  bool is_draining_ = false;
  bool has_enough_ = false;
  bool is_pressing_ = false;
  bool waits_for_writes_ = false;  // long ones, which have no rows
  CopyPieces pieces_;
};

}  // namespace patronus
