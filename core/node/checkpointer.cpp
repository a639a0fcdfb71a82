#include "core/node/checkpointer.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/memory/limits.h"

namespace patronus {

void Checkpointer::applied(size_t bytes, Instant now) {
  bytes_ += bytes;
  if (!first_at_) first_at_ = now;
}

void Checkpointer::taken(bool is_lost) {
  if (MUTANT(kCheckpointBeforeItsEnd)) durable_ = pieces_.under_way()->base.index;
  const std::optional<CheckpointEnd> end = pieces_.written();
  if (!end) return;
  if (is_lost) {
    needs_rebuild_ = true;
    return;
  }
  durable_ = end->base.index;
  if (std::exchange(rebuilds_, false)) damaged_ = false;
}

bool Checkpointer::start_rebuild() {
  if (damaged_) return false;
  damaged_ = true;
  needs_rebuild_ = true;
  return true;
}

bool Checkpointer::is_due(Instant now) const {
  const size_t enough =
      is_short_of_room_ ? std::min(pace_.bytes, limits::kCheckpointBytesWhenFull) : pace_.bytes;
  if (needs_rebuild_) return true;
  if (!first_at_) return false;
  return hurries_ || has_enough_ || is_pressing_ || bytes_ >= enough || now - *first_at_ >= pace_.interval ||
         BUGGIFY(kCheckpointNow);
}

void Checkpointer::step(Instant now, Store& store, Effects& out) {
  if (pieces_.waits()) return;
  Checkpoint piece;
  if (!pieces_.under_way()) {
    waits_for_writes_ = !store.long_writes().empty() && !MUTANT(kCheckpointDuringLongWrite);
    if (waits_for_writes_ || !is_due(now)) return;
    rebuilds_ = std::exchange(needs_rebuild_, false);
    piece.all = pieces_.begin(store, rebuilds_);
    bytes_ = 0;
    first_at_.reset();
    has_enough_ = false;
    was_hurried_ = std::exchange(hurries_, false);
  }
  // An early checkpoint can only begin after this one, and so can the rebuild of a damaged store.
  // Small pieces don't keep up with long writes, each of whose entries changes more rows than they have.
  const bool must_catch_up = was_hurried_ || hurries_ || is_pressing_;
  piece.is_urgent = must_catch_up || damaged_ || is_short_of_room_ || is_draining_;
  piece.end = pieces_.next(store, piece.rows, must_catch_up ? limits::kUrgentPieceFactor : 1);
  out.emplace_back(std::move(piece));
}

Instant Checkpointer::deadline() const {
  if (pieces_.waits() || pieces_.under_way() || waits_for_writes_) return Instant::never();
  if (needs_rebuild_) return Instant{};
  if (!first_at_) return Instant::never();
  return *first_at_ + pace_.interval;
}

}  // namespace patronus
