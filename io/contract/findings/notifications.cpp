
#include "core/base/text.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_notifications(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  if (status.notifications_unconfirmed)
    findings.push_back(finding_of(Severity::kWarning, "notifications_unconfirmed", "",
                                  "this cluster is a fork or a copy, so notifications to the "
                                  "original cluster's targets are suspended",
                                  {"if the original still runs, remove the targets with `patronusctl notify "
                                   "remove NAME`. If it replaces the original, run",
                                   "patronusctl notify resume"}));
  if (status.failing_notifications.empty()) return;
  findings.push_back(
      finding_of(Severity::kWarning, "notification_failing", "",
                 "notifications can't be delivered to " + join(status.failing_notifications),
                 {"the cluster keeps retrying. To see the errors, run", "patronusctl notify list"}));
}

}  // namespace patronus::findings
