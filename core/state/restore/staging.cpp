#include "core/state/restore/staging.h"

#include <utility>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/quota.h"

namespace patronus {

WriteResult Staging::apply(const RestoreOp& op, const std::string& by, Index at, const Stamp& stamp,
                           protocol::Version version, size_t quota, uint64_t next_collection) {
  WriteResult result;
  if (const auto* begun = std::get_if<BeginRestoreOp>(&op)) {
    result.outcome = begin(*begun, by, at, stamp, version, next_collection);
    result.number = last() ? last()->next_piece : 0;
  } else if (const auto* rows = std::get_if<StageRowsOp>(&op)) {
    result.outcome = stage(*rows, stamp, version, quota);
    result.number = last() ? last()->next_piece : 0;
  } else if (const auto* dropped = std::get_if<DropStagedOp>(&op)) {
    result.outcome = drop(*dropped, stamp);
    result.number = pieces_.size();
  }
  return result;
}

Outcome Staging::begin(const BeginRestoreOp& op, const std::string& by, Index at, const Stamp& stamp,
                       protocol::Version version, uint64_t next_collection) {
  const bool is_staging = last() && last()->stage == RestoreStage::kStaging;
  if (last() && last()->begun.id == op.id) {
    if (!is_staging) return Outcome::kRestoreOver;
    if (!op.selection.empty())
      last_.edit({}, [&](std::optional<Restoration>& last) { last->stepped_lease_ms = stamp.lease_ms; });
    return Outcome::kOk;
  }
  if (is_staging) {
    if (!is_idle(stamp.lease_ms)) return Outcome::kRestoreUnderWay;
    abandon(stamp);
  }
  if (pieces_.size() > 0) {
    drop_some();
    return Outcome::kRestoreLeft;
  }
  Restoration restoration;
  restoration.begun = op;
  restoration.by = by;
  restoration.since = at;
  restoration.began_wall_ms = stamp.wall_ms;
  restoration.stepped_lease_ms = stamp.lease_ms;
  if (version >= protocol::kFieldExpiry) restoration.began_lease_ms = stamp.lease_ms;
  if (!op.selection.empty()) restoration.first_collection = next_collection + limits::kRestoreCollectionGap;
  if (restoration.first_collection.value_or(0) > limits::kCounterMax / 2) return Outcome::kRefused;
  last_.put({}, std::move(restoration));
  sum_ = StagedSum{};
  return Outcome::kOk;
}

Outcome Staging::stage(const StageRowsOp& op, const Stamp& stamp, protocol::Version version, size_t quota) {
  if (!last() || last()->begun.id != op.id) return Outcome::kNotFound;
  if (last()->stage != RestoreStage::kStaging) return Outcome::kRestoreOver;
  if (op.sequence < last()->next_piece) return op.sequence == 0 ? Outcome::kRefused : Outcome::kOk;
  if (op.sequence > last()->next_piece) return Outcome::kOutOfOrder;
  PATRONUS_INVARIANT(sum_.rows == last()->rows && sum_.hash == last()->hash,
                     "the sum agrees with the stored progress");
  StagedSum sum = sum_;
  if (!sum.add(op.rows.view(), version) || sum.rows > last()->begun.rows) return Outcome::kRefused;
  if (sum.cost > staging_limit(quota, version)) return Outcome::kQuotaExceeded;
  sum_ = std::move(sum);
  pieces_.put(op.sequence, op.rows);
  last_.edit({}, [&](std::optional<Restoration>& last) {
    ++last->next_piece;
    last->rows = sum_.rows;
    last->hash = sum_.hash;
    last->stepped_lease_ms = stamp.lease_ms;
  });
  return Outcome::kOk;
}

Outcome Staging::may_finish(const FinishRestoreOp& op) const {
  if (!last() || last()->begun.id != op.id) return Outcome::kNotFound;
  if (last()->stage == RestoreStage::kAbandoned) return Outcome::kRestoreOver;
  if (MUTANT(kRestoreUnchecked)) return Outcome::kOk;
  const bool is_whole = op.rows == last()->rows && op.hash == last()->hash && op.rows == last()->begun.rows;
  return is_whole ? Outcome::kOk : Outcome::kMismatch;
}

void Staging::finish(Index at, const Stamp& stamp, const RestoreCounts& counts) {
  PATRONUS_ASSERT(last() && last()->stage == RestoreStage::kStaging, "only what is staged is restored");
  last_.edit({}, [&](std::optional<Restoration>& last) {
    last->stage = RestoreStage::kDone;
    last->revision = at;
    last->ended_wall_ms = stamp.wall_ms;
    last->counts = counts;
  });
}

Outcome Staging::drop(const DropStagedOp& op, const Stamp& stamp) {
  if (!last() || last()->begun.id != op.id) return Outcome::kNotFound;
  if (last()->stage == RestoreStage::kStaging) {
    // The node that proposed this may have known less than the log.
    if (op.only_if_idle && !is_idle(stamp.lease_ms)) return Outcome::kRestoreUnderWay;
    abandon(stamp);
  }
  drop_some();
  return Outcome::kOk;
}

void Staging::abandon(const Stamp& stamp) {
  last_.edit({}, [&](std::optional<Restoration>& last) {
    last->stage = RestoreStage::kAbandoned;
    last->ended_wall_ms = stamp.wall_ms;
  });
}

void Staging::drop_some() {
  const size_t count =
      std::min(pieces_.size(), CEILING(kPiecesDropped, limits::kStagedPiecesDroppedPerApplyMax));
  if (count == 0) return;
  PATRONUS_INVARIANT(last() && pieces().begin()->first == last()->first_piece,
                     "the stored pieces begin at first_piece");
  PATRONUS_INVARIANT(pieces_.size() == last()->next_piece - last()->first_piece,
                     "the stored pieces have no gaps");
  for (size_t i = 0; i < count; ++i) pieces_.erase(pieces().begin()->first);
  last_.edit({}, [&](std::optional<Restoration>& last) { last->first_piece += count; });
}

bool Staging::is_idle(int64_t lease_ms) const {
  return last() && last()->stage == RestoreStage::kStaging &&
         lease_ms - last()->stepped_lease_ms >= in_ms(limits::kRestoreIdle);
}

bool Staging::load(OnlyRow, std::optional<Restoration> last, const Loading&) {
  last_.put({}, std::move(last));
  return true;
}

bool Staging::load(uint64_t number, Blob piece, const Loading&) {
  const bool is_next = last() && number == last()->first_piece + pieces_.size();
  if (!is_next || !sum_.add(piece.view()) ||
      sum_.cost > staging_limit(limits::kQuotaBytesMax, protocol::kNewest))
    return false;
  pieces_.put(number, std::move(piece));
  return true;
}

std::optional<std::string> Staging::fault() const {
  if (!last()) return std::nullopt;
  const bool all_kept = last()->first_piece == 1;
  const bool fits = pieces_.size() == last()->next_piece - last()->first_piece &&
                    (!all_kept || (sum_.rows == last()->rows && sum_.hash == last()->hash)) &&
                    (all_kept || last()->stage != RestoreStage::kStaging);
  return fits ? std::nullopt : std::optional<std::string>("what is staged to be restored is incomplete");
}

}  // namespace patronus
