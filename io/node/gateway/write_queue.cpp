#include "io/node/gateway/write_queue.h"

#include <algorithm>
#include <utility>

#include "core/node/requests/charge.h"
#include "io/node/limits.h"

namespace patronus {

WriteQueue::WriteQueue(size_t bytes_max, const WorkLimits& work_limits)
    : work_limits_(work_limits),
      waiting_bytes_max_(limits::kWaitingWritesFactor * bytes_max),
      applications_bytes_max_(bytes_max - bytes_max / limits::kReservedWritesShare),
      pending_(bytes_max),
      queued_(waiting_bytes_max_) {}

void WriteQueue::set_memory_max(size_t bytes) {
  queued_.set_most(std::min(waiting_bytes_max_, bytes / limits::kWaitingWritesShare));
}

bool WriteQueue::take(Claim& claim, Instant now) {
  if (now < work_limits_.ready_at(claim.account)) return false;
  if (claim.work > 0 && pending_.taken() >= applications_bytes_max_) return false;
  const auto own = work_.find(claim.account);
  if (own != work_.end() && !fits_beside(own->second, claim.work)) return false;
  claim.taken = pending_.take(claim.account, claim.bytes);
  if (claim.taken > 0 && claim.work > 0)
    (own != work_.end() ? own->second : work_[claim.account]) += claim.work;
  return claim.taken > 0;
}

void WriteQueue::give_back(Claim& claim) {
  if (claim.taken == 0) return;
  pending_.give_back(claim.account, std::exchange(claim.taken, 0));
  const auto own = work_.find(claim.account);
  if (own == work_.end()) return;
  own->second -= claim.work;
  if (own->second == 0 && work_.size() > 1) work_.erase(own);
}

bool WriteQueue::add(Waiting&& waiting) {
  waiting.reserved_bytes = queued_.take(waiting.claim.account, waiting.claim.bytes);
  if (waiting.reserved_bytes == 0) return false;
  std::deque<Waiting>& queue = waiting_[waiting.claim.account];
  queue.push_back(std::move(waiting));
  return true;
}

std::optional<WriteQueue::Waiting> WriteQueue::take_next(Instant now) {
  for (auto at = waiting_.begin(); at != waiting_.end(); ++at) {
    std::deque<Waiting>& queue = at->second;
    if (now < queue.front().until && !take(queue.front().claim, now)) continue;
    Waiting next = std::move(queue.front());
    queue.pop_front();
    if (queue.empty()) waiting_.erase(at);
    queued_.give_back(next.claim.account, next.reserved_bytes);
    return next;
  }
  served_at_ = now;
  return std::nullopt;
}

Instant WriteQueue::deadline() const {
  Instant next = Instant::never();
  for (const auto& [account, queue] : waiting_) {
    const Instant ready_at = work_limits_.ready_at(account);
    next = std::min({next, queue.front().until, ready_at > served_at_ ? ready_at : Instant::never()});
  }
  return next;
}

}  // namespace patronus
