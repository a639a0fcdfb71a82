#include "io/node/activity/write_stats.h"

#include <algorithm>

#include "core/state/quota.h"
#include "io/contract/limits.h"

namespace patronus::activity {

using contract::QuotaScope;
using contract::RefusedWrites;

void WriteStats::count(const WriteResult& result, Duration latency, Instant now) {
  // Writes that fail in an outage don't count as slow; the outage has its own findings.
  if (result.outcome >= Outcome::kNoLeader) return;
  if (result.outcome == Outcome::kQuotaExceeded) count_refusal(result.id, now);
  Work work = result.units.empty() ? result.work.value : 0;
  for (const redis::UnitResult& unit : result.units) work += unit.work.value;
  times_.present().count(latency, result.delays, work);
  if (latency >= limits::kSlowLatency) ++slow_in_period_;
}

void WriteStats::end_period(Instant now) {
  std::erase_if(shortages_, [&](const auto& entry) { return !lasts(entry.second, now); });
  const Times& ended = times_.present();
  if (2 * slow_in_period_ > ended.requests) {
    slowdown_ = {slowdown_.periods + 1, slowdown_.writes + ended.requests, ended};
  } else if (ended.requests > 0 || times_.recent().requests == 0) {
    slowdown_ = {};
  }
  slow_in_period_ = 0;
  times_.end_period();
}

RefusedWrites WriteStats::use_of(std::string_view ns) const {
  if (ns.empty()) return {.bytes = store_.bytes(), .quota_bytes = store_.quota()};
  const Budget budget = store_.registry().budget_of(ns);
  return {.scope = budget.is_shared() ? QuotaScope::kApplication : QuotaScope::kNamespace,
          .name = std::string(budget.name),
          .bytes = store_.kv().used_bytes(budget),
          .quota_bytes = budget.quota.value_or(SIZE_MAX),
          .evicts = budget.eviction != Eviction::kNone};
}

void WriteStats::count_out_of_memory(std::string_view ns, Instant now) {
  const RefusedWrites own = use_of(ns);
  const size_t cluster_left = Room::of(store_.bytes(), store_.quota(), store_.version()).edits;
  count_refusal(own.quota_bytes - std::min(own.quota_bytes, own.bytes) <= cluster_left ? ns : "", now);
}

void WriteStats::count_refusal(std::string_view ns, Instant now) {
  RefusedWrites use = use_of(ns);
  const std::pair key(use.scope, use.name);
  if (const auto earlier = shortages_.find(key); earlier != shortages_.end()) {
    if (lasts(earlier->second, now)) use.count = earlier->second.refused.count;
  } else if (shortages_.size() == limits::kNamespacesInStatusMax) {
    shortages_.erase(
        std::ranges::min_element(shortages_, {}, [](const auto& entry) { return entry.second.at; }));
  }
  ++use.count;
  shortages_[key] = {std::string(ns), std::move(use), now};
}

// A shortage ends when the quota or the eviction is changed, or when space is freed and no more writes are
// refused. If the write was merely too large, it ends after a while.
bool WriteStats::lasts(const Shortage& shortage, Instant now) const {
  const RefusedWrites& then = shortage.refused;
  const RefusedWrites use = use_of(shortage.ns);
  if (use.quota_bytes > then.quota_bytes || use.evicts != then.evicts || use.name != then.name) return false;
  if (now - shortage.at < limits::kRefusalShownMin) return true;
  const bool is_freed = use.bytes + use.quota_bytes / 100 < then.bytes;
  const bool is_full = !use.evicts && use.bytes > use.quota_bytes - use.quota_bytes / 20;
  return !is_freed && (is_full || now - shortage.at < limits::kRefusalShown);
}

contract::ClientExperience WriteStats::experience(Instant now) const {
  contract::ClientExperience all{.writes = times_.recent().means()};
  if (slowdown_.periods >= limits::kSlowPeriodsMin && slowdown_.writes >= limits::kSlowWritesMin)
    all.slow_writes = slowdown_.latest.means();
  for (const auto& [key, shortage] : shortages_) {
    if (lasts(shortage, now))
      all.refused_writes.emplace_back(use_of(shortage.ns)).count = shortage.refused.count;
  }
  return all;
}

}  // namespace patronus::activity
