#include "io/node/gateway/work_limits.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/state/rights/limits.h"

namespace patronus {
namespace {

constexpr Duration kWorkStepTime = std::chrono::nanoseconds(25);

}  // namespace

void WorkLimits::charge(std::string_view application, Work work, uint64_t percent, Instant now) {
  auto at = ready_at_.find(application);
  if (at == ready_at_.end()) {
    // Drop idle entries, which include those of removed applications.
    if (ready_at_.size() >= limits::kApplicationsMax)
      std::erase_if(ready_at_, [&](const auto& entry) { return entry.second + kBurst < now; });
    at = ready_at_.emplace(application, now - kBurst).first;
  }
  const Duration owed = kWorkStepTime * static_cast<int64_t>(work * 100 / percent);
  at->second = std::min(std::max(at->second, now - kBurst) + owed, now + kDebtMax);
}

void WorkLimits::forget(std::string_view application) {
  if (const auto at = ready_at_.find(application); at != ready_at_.end()) ready_at_.erase(at);
}

}  // namespace patronus
