#include "io/services/cluster/status/finding_metrics.h"

#include <cstddef>
#include <map>
#include <utility>

namespace patronus::api {

std::string finding_metrics(const std::vector<findings::Finding>& found) {
  std::map<std::pair<std::string, std::string>, size_t> counts;
  for (const findings::Finding& one : found) {
    if (one.severity == findings::Severity::kOk) continue;
    ++counts[{one.code, one.severity == findings::Severity::kCritical ? "critical" : "warning"}];
  }
  std::string text =
      "# HELP patronus_finding Cluster problems seen by this node, by finding code\n# TYPE "
      "patronus_finding gauge\n";
  for (const auto& [labels, count] : counts) {
    text += "patronus_finding{code=\"" + labels.first + "\",severity=\"" + labels.second + "\"} " +
            std::to_string(count) + "\n";
  }
  return counts.empty() ? "" : text;
}

}  // namespace patronus::api
