#include "io/contract/findings/failover.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "io/contract/findings/help.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::findings {
namespace {

constexpr uint64_t kFastRoundTripMaxUs = 75'000;  // a tenth of the election timeout
constexpr uint64_t kRecommendedRoundTripUs = kFastRoundTripMaxUs / 2;
constexpr uint64_t kRecommendedSyncUs = 50'000;

std::string link_name(const contract::NodeLinks& row, const contract::LinkView& link) {
  return "the link from node " + row.node + " to node " + link.peer;
}

std::string slow_round_trip(const contract::NodeLinks& row, const contract::LinkView& link, uint64_t us) {
  return "the round-trip time on " + link_name(row, link) + " is " + std::to_string(us / 1000) + " ms";
}

std::string slow_sync(const contract::NodeLinks& row) {
  return "the disk on node " + row.node + " takes " + std::to_string(row.sync_us.value_or(0) / 1000) +
         " ms to sync a write";
}

// The name of the node's local setting that prevents the fast election timeout; empty if there is none.
std::string slower_setting(const Examined& member) {
  for (const char* name : {"election_timeout", "heartbeat_interval"}) {
    const auto own = member.report.own_settings.find(name);
    if (own == member.report.own_settings.end()) continue;
    const SettingTexts alone{{std::string(kFailoverSetting), "fast"}, *own};
    if (resolve_settings({}, alone).values.election_timeout > kFastElectionTimeout) return name;
  }
  return "";
}

}  // namespace

std::optional<std::string> too_slow_for_fast_failover(const contract::ClusterStatus& status) {
  for (const contract::NodeLinks& row : status.network) {
    const contract::NodeView* node = status.node(row.node);
    if (node != nullptr && node->slow_disk) return slow_sync(row);
    for (const contract::LinkView& link : row.links) {
      if (link.state == LinkState::kSlow) return "probes frequently stall on " + link_name(row, link);
      if (const uint64_t us = link.fastest_us.value_or(0); us > kFastRoundTripMaxUs)
        return slow_round_trip(row, link, us);
    }
  }
  return std::nullopt;
}

std::optional<std::string> doubt_about_fast_failover(const contract::ClusterStatus& status) {
  if (std::optional<std::string> slow = too_slow_for_fast_failover(status)) return slow;
  for (const contract::NodeView& node : status.nodes) {
    if (node.is_replica()) continue;
    const auto row = std::ranges::find(status.network, node.id, &contract::NodeLinks::node);
    if (row == status.network.end()) return "the links from node " + node.id + " have not been measured";
    if (!row->sync_us) return "node " + node.id + " has not written to disk in the last minute";
    if (*row->sync_us > kRecommendedSyncUs) return slow_sync(*row);
    for (const contract::LinkView& link : row->links) {
      if (link.state != LinkState::kUp || !link.round_trip_us)
        return link_name(*row, link) + " has not been measured";
      if (*link.round_trip_us > kRecommendedRoundTripUs)
        return slow_round_trip(*row, link, *link.round_trip_us);
    }
  }
  return std::nullopt;
}

void look_at_failover(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                      std::vector<Finding>& findings) {
  for (const Examined& member : examined) {
    if (const std::string name = status.fast_failover ? slower_setting(member) : ""; !name.empty()) {
      findings.push_back(finding_of(
          Severity::kOk, "failover_overridden", member.node,
          "node " + member.node + " has " + setting_variable(name) + "='" +
              member.report.own_settings.at(name) +
              "', which is too high for fast failover, so failover may take longer",
          {"remove the setting from the node's configuration file and run systemctl reload patronusd. If it "
           "is set by a flag or an environment variable, restart the node"}));
    }
  }
  const std::optional<std::string> slow =
      status.fast_failover ? too_slow_for_fast_failover(status) : std::nullopt;
  if (!slow) return;
  findings.push_back(finding_of(
      Severity::kOk, "failover_too_fast", "", "the cluster is too slow for fast failover: " + *slow,
      {"fix the cause, or revert to the standard timeouts", "patronusctl config set failover standard"}));
}

}  // namespace patronus::findings
