#include "io/services/cluster/members/capacity.h"

#include <algorithm>
#include <string>

#include "core/node/node.h"
#include "io/contract/limits.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"
#include "io/services/keys/namespace_survey.h"

namespace patronus::api {

uint64_t quota_for_memory(const StateView& store, uint64_t memory) {
  const uint64_t served = growth(history_budgets(store.registry()), limits::bytes_served_by(memory));
  // In whole MiB, so that it doesn't change with every deletion.
  const uint64_t used = (store.bytes() / limits::kMiB + 1) * limits::kMiB;
  const uint64_t quota =
      std::max({served / limits::kMiB * limits::kMiB, std::min(used, store.quota()), limits::kQuotaBytesMin});
  return std::min(quota, store.registry().configured_quota());
}

std::optional<BatchOp> missing_capacity(const ClusterService& node, Now now) {
  const StateView& store = node.state;
  if (!node.core.knows_as_leader() || store.version() < protocol::kCountedMemory) return std::nullopt;
  const ReportsById reports = node.reports.valid(now.mono);
  uint64_t quota = store.registry().configured_quota();
  for (const Member& member : node.gateway.configuration().members) {
    if (member.state == MemberState::kLearner) continue;
    const auto report = reports.find(member.id);
    const uint64_t memory = member.id == node.self    ? node.control.process_figures().memory_bytes
                            : report != reports.end() ? report->second.memory_bytes
                                                      : 0;
    // A voter that is down may be the smallest.
    quota = std::min(quota, memory == 0 ? store.quota() : quota_for_memory(store, memory));
  }
  if (quota == store.quota()) return std::nullopt;
  const bool is_lower = quota < store.registry().configured_quota();
  return settings_batch(kCapacityNamespace, std::string(kCapacityKey),
                        is_lower ? std::optional(std::to_string(quota)) : std::nullopt, std::nullopt);
}

}  // namespace patronus::api
