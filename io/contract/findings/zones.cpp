#include "io/contract/findings/zones.h"

#include <algorithm>
#include <cstdint>

#include "core/base/number_text.h"
#include "io/base/json/members.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

int64_t voters_in(const picojson::value& zone) {
  return exact_number(json::text_of(zone, "voters")).value_or(0);
}

Help help_for_zones(const picojson::value& status) {
  const picojson::array& zones = json::array_of(status, "zones");
  std::string without_zone;
  int64_t voters = 0;
  for (const picojson::value& node : json::array_of(status, "nodes")) {
    if (!json::is_true(node, "voter")) continue;
    ++voters;
    if (json::text_of(node, "zone") == "-")
      without_zone += (without_zone.empty() ? "" : ", ") + json::text_of(node, "id");
  }
  if (!without_zone.empty())
    return {"set PATRONUS_ZONE on " + without_zone +
            ": a voter without a zone counts as lost with every zone"};
  const picojson::value& largest = *std::ranges::max_element(zones, {}, voters_in);
  if (2 * voters_in(largest) < voters)
    return {"the voters are spread well; bring back those that are not well"};
  const std::string rule = "every zone must have fewer than half of the voters, such as 1+1+1 or 2+2+1: ";
  const std::string from = "zone " + json::text_of(largest, "name");
  if (zones.size() >= 3) return {rule + "replace a voter in " + from + " by one in another zone"};
  return {rule + "replace voters in " + from + " by others, so that there are three zones"};
}

}  // namespace

std::string zone_sentence(const picojson::value& status) {
  if (json::array_of(status, "zones").empty() || !json::is_true(status, "healthy")) return "";
  std::string fatal;
  for (const picojson::value& zone : json::array_of(status, "zones")) {
    if (json::text_of(zone, "if_lost") == "stops")
      fatal += (fatal.empty() ? "" : " or ") + json::text_of(zone, "name");
  }
  return fatal.empty() ? "the cluster survives the loss of any zone"
                       : "if zone " + fatal + " fails, nobody can write";
}

void look_at_zones(const picojson::value& status, std::vector<Finding>& findings) {
  const picojson::array& zones = json::array_of(status, "zones");
  if (const std::string text = zone_sentence(status);
      !text.empty() && json::text_of(status, "zone_tolerance") == "0")
    findings.push_back(finding_of(Severity::kOk, "zone_at_risk", "", text, help_for_zones(status)));
  const std::string preferred = json::text_of(status, "leader_zone");
  const auto is_preferred = [&](const picojson::value& zone) {
    return json::text_of(zone, "name") == preferred;
  };
  if (preferred != "-" && std::ranges::none_of(zones, is_preferred)) {
    findings.push_back(finding_of(Severity::kOk, "leader_zone_empty", "",
                                  "no voter is in the leader's preferred zone " + preferred,
                                  {"name a zone that patronusctl status shows; or, for no preference",
                                   "patronusctl config unset leader_zone"}));
  }
}

}  // namespace patronus::findings
