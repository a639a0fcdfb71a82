#include "io/services/backups/archive_usage.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

#include "io/base/values/size.h"

namespace patronus::api {
namespace {

constexpr Duration kUsagePeriod = std::chrono::hours(24);
constexpr Duration kUsageMeasuredMin = std::chrono::seconds(10);
constexpr Duration kUsageMonth = std::chrono::hours(30 * 24);
constexpr size_t kUsageNamespacesMax = 256;  // additional namespaces share one counter
constexpr uint64_t kCostlyMonthBytes = uint64_t{10} << 30U;

}  // namespace

void ArchiveUsage::add(const archive::Traffic& traffic, Instant now) {
  auto& [present, previous] = periods_;
  if (!present || now - present->began >= kUsagePeriod) previous = std::exchange(present, Period{now, {}});
  archive::Traffic& sum = present->traffic;
  sum.writes += traffic.writes;
  sum.lists += traffic.lists;
  sum.reads += traffic.reads;
  sum.written_bytes += traffic.written_bytes;
  auto& all = sum.bytes_by_namespace;
  for (const auto& [ns, bytes] : traffic.bytes_by_namespace)
    all[all.size() < kUsageNamespacesMax || all.contains(ns) ? ns : ""] += bytes;
  keeps_versions_ = traffic.keeps_versions.value_or(keeps_versions_);
}

std::optional<contract::ArchiveCost> ArchiveUsage::cost(Instant now) const {
  const auto& [present, previous] = periods_;
  if (!present) return std::nullopt;
  const Duration measured = now - (previous ? previous : present)->began;
  if (measured < kUsageMeasuredMin) return std::nullopt;
  const double scale = static_cast<double>(in_ms(kUsageMonth)) / static_cast<double>(in_ms(measured));
  const auto monthly = [&](uint64_t archive::Traffic::* count) {
    uint64_t sum = 0;
    for (const std::optional<Period>& period : periods_) sum += period ? period->traffic.*count : 0;
    return static_cast<uint64_t>(static_cast<double>(sum) * scale);
  };
  return contract::ArchiveCost{.writes = monthly(&archive::Traffic::writes),
                               .lists = monthly(&archive::Traffic::lists),
                               .reads = monthly(&archive::Traffic::reads),
                               .bytes = monthly(&archive::Traffic::written_bytes),
                               .measured_seconds = static_cast<uint64_t>(in_ms(measured) / 1000)};
}

std::string ArchiveUsage::cache_warning(const Registry& registry, Instant now) const {
  const uint64_t month_bytes = cost(now).value_or(contract::ArchiveCost{}).bytes;
  if (month_bytes < kCostlyMonthBytes) return "";
  uint64_t all = 0;
  uint64_t cached = 0;
  std::map<std::string, uint64_t> caches;
  for (const std::optional<Period>& period : periods_) {
    if (!period) continue;
    for (const auto& [ns, bytes] : period->traffic.bytes_by_namespace) {
      all += bytes;
      const Budget budget = registry.budget_of(ns);
      if (budget.eviction != Eviction::kExpiring && budget.eviction != Eviction::kOldest) continue;
      cached += bytes;
      caches[std::string(budget.name)] += bytes;
    }
  }
  if (cached <= all / 2) return "";
  const auto largest = std::ranges::max_element(caches, {}, [](const auto& cache) { return cache.second; });
  return "caches, mainly " + largest->first + ", account for " + std::to_string(100 * cached / all) +
         " % of the " + rounded_size(month_bytes) +
         " uploaded per month. Every write is archived, so shorten the retention or move the cache to a "
         "cluster without an archive";
}

std::string versions_warning(const std::string& target) {
  return "the bucket for " + target +
         " has versioning or Object Lock enabled, so deleted objects still use space; add a lifecycle rule "
         "that expires noncurrent versions";
}

std::string append_only_warning(const std::string& target, const std::string& refusal) {
  return "the cluster is not permitted to delete objects at " + target +
         ", so retention and merging are disabled; configure the storage to expire objects two days after "
         "the retention period (" +
         refusal + ")";
}

}  // namespace patronus::api
