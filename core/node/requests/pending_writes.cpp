#include "core/node/requests/pending_writes.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/scripts/limits.h"
#include "core/state/idempotency/deduplication.h"

namespace patronus {

PendingWrites::PendingWrites(uint64_t boot) : next_((boot << limits::kSequenceBitsPerBoot) + 1) {
  PATRONUS_ASSERT(boot > 0 && boot < (uint64_t{1} << (64 - limits::kSequenceBitsPerBoot)),
                  "boots are counted from 1");
  if (MUTANT(kSequenceFromZero)) next_ = 1;
}

bool PendingWrites::has_room(protocol::Version version, bool is_own) const {
  const bool has_reserve = is_own && !MUTANT(kNoReserveForSteps);
  const auto part_of = [&](size_t all) {
    return all - 1 - (has_reserve ? 0 : all / limits::kOwnWritesShare);
  };
  return pending_.size() < part_of(limits::kWritesInFlightMax) &&
         next_ - resolved_below() < part_of(window_of(version)) &&
         (has_reserve || bytes_ < CEILING(kPendingBytes, limits::kPendingWriteBytesMax));
}

void PendingWrites::add(PendingWrite write) {
  PATRONUS_ASSERT(has_room(protocol::kNewest, true), "the caller asks for room first");
  bytes_ += write.command.size();
  write.since = write.sent_at;
  write.patience = write.deadline - write.since;
  deadlines_.emplace(write.deadline, next_);
  pending_.emplace_hint(pending_.end(), next_, std::move(write));
  ++next_;
}

PendingWrite* PendingWrites::find(uint64_t sequence) {
  const auto at = pending_.find(sequence);
  return at == pending_.end() ? nullptr : &at->second;
}

void PendingWrites::renew(uint64_t sequence, Instant now) {
  PendingWrite* write = find(sequence);
  if (write == nullptr) return;
  write->sent_at = now;
  const Instant renewed = std::min(now, write->since + limits::kWriteDelayMax) + write->patience;
  set_deadline(sequence, *write, std::max(write->deadline, renewed));
}

std::optional<PendingWrite> PendingWrites::resolve(uint64_t sequence) {
  const auto at = pending_.find(sequence);
  if (at == pending_.end()) return std::nullopt;
  PendingWrite write = std::move(at->second);
  bytes_ -= write.command.size();
  deadlines_.erase({write.deadline, sequence});
  pending_.erase(at);
  return write;
}

std::optional<PendingWrite> PendingWrites::take_expired(Instant now) {
  if (deadlines_.empty() || deadlines_.begin()->first > now) return std::nullopt;
  return resolve(deadlines_.begin()->second);
}

void PendingWrites::set_deadline(uint64_t sequence, PendingWrite& write, Instant deadline) {
  deadlines_.erase({write.deadline, sequence});
  deadlines_.emplace(write.deadline = deadline, sequence);
}

void PendingWrites::be_patient(Instant now) {
  for (auto at = deadlines_.begin(); at != deadlines_.end() && at->first <= now;) {
    const uint64_t sequence = (at++)->second;
    PendingWrite& write = pending_.at(sequence);
    if (write.stage != PendingWrite::Stage::kOrdinary && now - write.since < limits::kLongWritePatience)
      set_deadline(sequence, write, now + limits::kLongWriteCheck);
  }
}

void PendingWrites::release(Instant now, const std::function<bool(PendingWrite&)>& may_go) {
  for (auto& [sequence, write] : pending_) {
    if (write.stage != PendingWrite::Stage::kHeldBack || !may_go(write)) continue;
    write.stage = PendingWrite::Stage::kOrdinary;
    set_deadline(sequence, write, now + write.patience);
  }
}

void PendingWrites::for_each(const std::function<void(PendingWrite&)>& visit) {
  for (auto& [sequence, write] : pending_) visit(write);
}

}  // namespace patronus
