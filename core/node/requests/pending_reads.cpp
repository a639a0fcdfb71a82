#include "core/node/requests/pending_reads.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/limits.h"

namespace patronus {

bool PendingReads::has_room() const { return reads_.size() < limits::kReadsInFlightMax; }

void PendingReads::add(ClientRead read) {
  PATRONUS_ASSERT(has_room(), "the caller asks for room first");
  const uint64_t id = next_id_++;
  deadlines_.emplace(read.deadline, id);
  const bool linearizable = read.consistency == Consistency::kLinearizable;
  reads_.emplace_hint(reads_.end(), id, Waiting{std::move(read), std::nullopt});
  if (linearizable) {
    without_index_.push_back(id);
  } else {
    set_index(id, Index{});
  }
}

uint64_t PendingReads::ask(Instant now) {
  PATRONUS_ASSERT(next_request() <= now, "an index is requested only for reads that need one, in their turn");
  window_.begin(now, ++ticket_);
  for (const uint64_t id : without_index_) requested_.push_back({ticket_, id});
  without_index_.clear();
  asked_at_ = now;
  return ticket_;
}

void PendingReads::drop_request() {
  std::vector<uint64_t> again;
  for (const Requested& one : requested_) again.push_back(one.id);
  without_index_.insert(without_index_.begin(), again.begin(), again.end());
  requested_.clear();
  window_.clear();
}

void PendingReads::answered(Instant now, uint64_t ticket, Index index) {
  if (!window_.has(ticket)) return;
  const uint64_t last = MUTANT(kIndexForLaterReads) ? ticket_ : ticket;
  window_.answered(now, last);
  for (; !requested_.empty() && requested_.front().ticket <= last; requested_.pop_front())
    set_index(requested_.front().id, index);
}

void PendingReads::set_index(uint64_t id, Index index) {
  const auto at = reads_.find(id);
  PATRONUS_ASSERT(at != reads_.end(), "only a read that waits gets an index");
  at->second.needs = std::max(MUTANT(kReadBehindIndex) ? Index{} : index, at->second.read.min_revision);
  by_index_.emplace(*at->second.needs, id);
}

std::optional<ClientRead> PendingReads::take_ready(Index applied) {
  if (by_index_.empty() || by_index_.begin()->first > applied) return std::nullopt;
  const uint64_t id = by_index_.begin()->second;
  by_index_.erase(by_index_.begin());
  const auto at = reads_.find(id);
  PATRONUS_ASSERT(at != reads_.end(), "a read with an index waits");
  ClientRead read = std::move(at->second.read);
  deadlines_.erase({read.deadline, id});
  reads_.erase(at);
  return read;
}

std::optional<PendingReads::Expired> PendingReads::take_expired(Instant now) {
  if (deadlines_.empty() || deadlines_.begin()->first > now) return std::nullopt;
  const uint64_t id = deadlines_.begin()->second;
  deadlines_.erase(deadlines_.begin());
  const auto at = reads_.find(id);
  PATRONUS_ASSERT(at != reads_.end(), "a read with a deadline waits");
  Expired expired{std::move(at->second.read), at->second.needs.has_value()};
  if (at->second.needs) by_index_.erase({*at->second.needs, id});
  reads_.erase(at);
  if (expired.has_index || std::erase(without_index_, id) > 0) return expired;
  // Its request has it. Reads mostly expire in their order, so it is near the front.
  const auto requested = std::ranges::find(requested_, id, &Requested::id);
  PATRONUS_ASSERT(requested != requested_.end(), "a read without an index waits for one");
  requested_.erase(requested);
  return expired;
}

}  // namespace patronus
