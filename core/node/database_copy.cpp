#include "core/node/database_copy.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/node/limits.h"

namespace patronus {

void Projector::opened(uint64_t opening, Store& store) {
  lost(store);
  opening_ = opening;
  is_open_ = true;
}

void Projector::lost(Store& store) {
  store.track_for_database(false);
  is_open_ = false;
  filled_ = false;
  from_.reset();
  projected_ = Index{};
  pieces_.abandon();
}

void Projector::taken(uint64_t opening, Instant now) {
  if (!is_open_ || opening != opening_) return;
  const std::optional<CheckpointEnd> end = pieces_.written();
  if (!end) return;
  projected_ = end->base.index;
  filled_ = true;
  ended_at_ = now;
}

bool Projector::is_due(Instant now, const Store& store) const {
  if (!filled_) return from_ && store.applied() >= *from_ && store.applied();
  if (now - begun_at_ < limits::kProjectionInterval) return false;
  return hurries_ || store.has_changes_for_database() || now - ended_at_ >= limits::kProjectionHeartbeat;
}

void Projector::step(Instant now, Store& store, std::optional<Index> known, Effects& out) {
  if (!is_open_ || pieces_.waits()) return;
  if (!filled_ && !from_) from_ = known;
  Project piece;
  piece.opening = opening_;
  if (!pieces_.under_way()) {
    if (!is_due(now, store)) return;
    piece.begins = true;
    piece.all = !filled_;
    store.track_for_database(true);
    pieces_.begin(store, piece.all);
    begun_at_ = now;
    hurries_ = false;
  }
  if (std::optional<CheckpointEnd> end = pieces_.next(store, piece.rows)) piece.end = std::move(end->base);
  out.emplace_back(std::move(piece));
}

bool Projector::is_current(const Store& store) const {
  return filled_ && !pieces_.under_way() && !store.has_changes_for_database();
}

Instant Projector::deadline(const Store& store) const {
  if (!filled_ || pieces_.waits() || pieces_.under_way()) return Instant::never();
  const Instant heartbeat = ended_at_ + limits::kProjectionHeartbeat;
  return hurries_ || store.has_changes_for_database()
             ? std::min(heartbeat, begun_at_ + limits::kProjectionInterval)
             : heartbeat;
}

DatabaseCopy::DatabaseCopy(NodeContext& node, Health& health)
    : Duty(node),
      health_(health),
      projector_(std::min(boot_.pace.piece_rows, limits::kProjectionPieceRows)) {}

void DatabaseCopy::on_projected(Now now, const Projected& event, Effects& out) {
  const bool was_filled = projector_.is_filled();
  projector_.taken(event.opening, now.mono);
  if (was_filled || !projector_.is_filled()) return;
  lags_ = false;
  out.emplace_back(
      Notice{NoticeKind::kDatabase, "populated the dashboard tables in the database up to entry " +
                                        std::to_string(projector_.projected().value)});
  trust(now);
}

void DatabaseCopy::trust(Now now) {
  if (to_prove_ > 0) {
    health_.failed("database", "rebuilt after corruption; awaiting integrity checks", now);
    return;
  }
  is_broken_ = false;
  left_in_ = Term{};
  health_.ok("database", now);
}

void DatabaseCopy::on_report(Now now, const DatabaseReport& event) {
  switch (event.state) {
    case DatabaseState::kOpened:
      projector_.opened(event.opening, store_);
      // A database that was behind is reported so until it is filled.
      if (!lags_) health_.failed("database", "is being populated", now);
      break;
    case DatabaseState::kIntact:
      if (!projector_.is_filled()) break;
      if (to_prove_ > 0) --to_prove_;
      trust(now);
      break;
    case DatabaseState::kDamaged:
    case DatabaseState::kLags:
      projector_.lost(store_);
      lags_ = event.state == DatabaseState::kLags;
      if (!lags_) {
        is_broken_ = true;
        to_prove_ = limits::kIntactReportsAfterDamage;
      }
      health_.failed("database", event.reason, now);
      break;
  }
}

void DatabaseCopy::step(Now now, Effects& out) {
  // From then on, the state has all that was committed before this process began, and so all that an earlier
  // one can have written to the database. A new leader doesn't know at first how far the cluster is.
  std::optional<Index> known;
  if (raft_.freshness().ever()) known = store_.applied();
  projector_.step(now.mono, store_, known, out);
}

// Only once for each failure: if the other nodes' databases are damaged too, leadership must not go in
// circles. While this node still leads the same term, nobody has taken over, and it tries again.
bool DatabaseCopy::transfer_leadership(Now now, Effects& out) {
  if (!is_broken_ || (left_in_ != Term{} && left_in_ != raft_.term())) return false;
  if (!raft_.transfer(now, NodeId{}, LeaderCause::kTransfer, out)) return false;
  left_in_ = raft_.term();
  return true;
}

}  // namespace patronus
