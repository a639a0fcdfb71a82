#include "core/node/memory/budget.h"

#include <algorithm>

#include "core/base/ceiling.h"
#include "core/node/memory/limits.h"
#include "core/state/quota.h"

namespace patronus {
namespace {

// The working memory that a node always gets, even if no memory is spare.
constexpr size_t kWorkingBytesMin = limits::kBacklogBytesMin + limits::kClientBytesMin;

}  // namespace

std::string_view memory_pool_name(MemoryPool pool) {
  static constexpr std::array<std::string_view, kMemoryPools> kNames{
      "data",  "history",    "restore", "staged_writes", "log",       "scripts", "verification",
      "other", "checkpoint", "clients", "log_cache",     "deletions", "tracking"};
  return kNames[static_cast<size_t>(pool)];
}

size_t MemoryBudget::sum(MemoryPool first, MemoryPool last) const {
  size_t bytes = 0;
  for (auto pool = static_cast<size_t>(first); pool <= static_cast<size_t>(last); ++pool)
    bytes += pools_[pool];
  return bytes;
}

size_t MemoryBudget::headroom() const {
  return std::max(limits::kMemoryHeadroomMin, limit_ / limits::kMemoryHeadroomShare);
}

size_t MemoryBudget::left() const {
  return growth(headroom() + sum(MemoryPool::kData, MemoryPool::kOther), limit_);
}

size_t MemoryBudget::spare() const {
  return growth(growth(of(MemoryPool::kScripts), limits::kScriptReserveBytes), left());
}

size_t MemoryBudget::unclaimed() const { return growth(kWorkingBytesMin, left()); }

size_t MemoryBudget::needed() const {
  return sum(MemoryPool::kData, MemoryPool::kHistory) + kWorkingBytesMin + headroom();
}

bool MemoryBudget::fits_into(size_t limit) const {
  MemoryBudget other = *this;
  other.set_limit(limit);
  return sum(MemoryPool::kData, MemoryPool::kHistory) <= limits::kSmallStateBytes || other.needed() <= limit;
}

bool MemoryBudget::is_overdrawn() const {
  return of(MemoryPool::kOther) > headroom() && used() + headroom() / 2 > limit_;
}

size_t MemoryBudget::backlog_max() const {
  return CEILING(kBacklogBytes, std::clamp(spare() / limits::kBacklogShare, limits::kBacklogBytesMin,
                                           limits::kBacklogBytesMax));
}

size_t MemoryBudget::clients_max() const {
  return std::max(growth(backlog_max(), spare()), limits::kClientBytesMin);
}

size_t MemoryBudget::left_for_caches() const {
  return growth(sum(MemoryPool::kCheckpoint, MemoryPool::kClients), spare());
}

size_t MemoryBudget::cached_log_max() const {
  return CEILING(kCachedLogBytes, std::min(cache_max(), limits::kCachedLogBytesMax));
}

bool MemoryBudget::has_room_to_stage(size_t staged, size_t more) const {
  return staged == 0 || limits::kStagedCopies * (staged + more) <= spare() + of(MemoryPool::kStagedWrites);
}

size_t MemoryBudget::script_jobs_max() const {
  return std::clamp(spare() / limits::kScriptJobBytes, limits::kScriptJobsMin,
                    static_cast<size_t>(limits::kScriptJobsMax));
}

}  // namespace patronus
