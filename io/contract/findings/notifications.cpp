#include <string>

#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_notifications(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  if (status.notifications_unconfirmed)
    findings.push_back(finding_of(Severity::kWarning, "notifications_unconfirmed", "",
                                  "this cluster was restored, recovered or forked, so it sends nothing to "
                                  "the notification targets of the original",
                                  {"if this is a copy, remove the targets with `patronusctl notify remove`. "
                                   "If it replaces the original",
                                   "patronusctl notify resume"}));
  if (status.failing_notifications.empty()) return;
  std::string names;
  for (const std::string& name : status.failing_notifications) names += (names.empty() ? "" : ", ") + name;
  findings.push_back(finding_of(
      Severity::kWarning, "notification_failing", "", "notifications can't be delivered to " + names,
      {"the cluster keeps trying. This shows why it fails", "patronusctl notify list"}));
}

}  // namespace patronus::findings
