#include "io/contract/cluster/experience.h"

#include <algorithm>
#include <format>
#include <tuple>

#include "io/contract/limits.h"

namespace patronus::contract {
namespace {

void add_split(std::optional<LatencySplit>& sum, const std::optional<LatencySplit>& more) {
  if (more) (sum ? *sum : sum.emplace()).add(*more);
}

// Adds up the counts of rows that have the same key.
template <typename Row>
void add_counted_rows(std::vector<Row>& sum, const std::vector<Row>& more, const auto& key_of) {
  for (const Row& row : more) {
    const auto same = std::ranges::find(sum, key_of(row), key_of);
    if (same != sum.end()) {
      same->count += row.count;
    } else if (sum.size() < limits::kNamespacesInStatusMax) {
      sum.push_back(row);
    }
  }
}

}  // namespace

void LatencySplit::add(const LatencySplit& other) {
  requests += other.requests;
  const double share =
      static_cast<double>(other.requests) / static_cast<double>(std::max<uint64_t>(requests, 1));
  for (const auto mean : {&LatencySplit::waiting_ms, &LatencySplit::disk_ms, &LatencySplit::replication_ms,
                          &LatencySplit::execution_ms})
    this->*mean += share * (other.*mean - this->*mean);
}

std::string LatencySplit::text() const {
  return std::format(
      "{:.1f} ms on average: {:.1f} waiting, {:.1f} disk, {:.1f} replication, {:.1f} execution", total_ms(),
      waiting_ms, disk_ms, replication_ms, execution_ms);
}

void ClientExperience::add(const ClientExperience& other) {
  add_split(writes, other.writes);
  add_split(slow_writes, other.slow_writes);
  add_counted_rows(refused_writes, other.refused_writes,
                   [](const RefusedWrites& row) { return std::tie(row.scope, row.name); });
  add_counted_rows(old_tokens, other.old_tokens,
                   [](const OldTokenUse& row) { return std::tie(row.application); });
}

const RefusedWrites* ClientExperience::refused_by_cluster() const {
  const auto found = std::ranges::find(refused_writes, QuotaScope::kCluster, &RefusedWrites::scope);
  return found == refused_writes.end() ? nullptr : &*found;
}

}  // namespace patronus::contract
