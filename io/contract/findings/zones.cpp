#include "io/contract/findings/zones.h"

#include <algorithm>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

Help help_for_zones(const contract::ClusterStatus& status) {
  std::string without_zone;
  for (const contract::NodeView& node : status.nodes) {
    if (node.voter && node.zone.empty()) without_zone += (without_zone.empty() ? "" : ", ") + node.id;
  }
  if (!without_zone.empty())
    return {"set PATRONUS_ZONE on " + without_zone +
            ": a voter without a zone is assumed to fail whenever any zone fails"};
  const contract::ZoneView& largest =
      *std::ranges::max_element(status.zones, {}, &contract::ZoneView::voters);
  if (2 * largest.voters < contract::count_voters(status.nodes))
    return {"the voters are well distributed across zones; bring the unhealthy voters back online"};
  const std::string rule =
      "each zone must contain fewer than half of the voters (for example 1+1+1 or 2+2+1); ";
  const std::string from = "zone " + largest.name;
  if (status.zones.size() >= 3) return {rule + "replace a voter in " + from + " with one in another zone"};
  return {rule + "replace voters in " + from + " with voters in other zones so that there are three zones"};
}

}  // namespace

std::string zone_sentence(const contract::ClusterStatus& status) {
  if (status.zones.empty() || !status.healthy) return "";
  std::string fatal;
  for (const contract::ZoneView& zone : status.zones) {
    if (zone.if_lost == contract::IfLost::kStops) fatal += (fatal.empty() ? "" : " or ") + zone.name;
  }
  return fatal.empty() ? "the cluster survives the loss of any zone"
                       : "if zone " + fatal + " fails, writes become unavailable";
}

void look_at_zones(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  if (const std::string text = zone_sentence(status); !text.empty() && status.zone_tolerance == 0U)
    findings.push_back(finding_of(Severity::kOk, "zone_at_risk", "", text, help_for_zones(status)));
  const std::string& preferred = status.leader_zone;
  if (!preferred.empty() && std::ranges::count(status.zones, preferred, &contract::ZoneView::name) == 0) {
    findings.push_back(finding_of(Severity::kOk, "leader_zone_empty", "",
                                  "there are no voters in the preferred leader zone " + preferred,
                                  {"choose a zone listed by patronusctl status, or clear the preference",
                                   "patronusctl config unset leader_zone"}));
  }
}

}  // namespace patronus::findings
