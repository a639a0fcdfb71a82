// The production checklist, as far as one node can tell it.
#include <optional>
#include <span>
#include <string>

#include "core/base/limits.h"
#include "io/contract/findings/checklist.h"
#include "io/contract/settings/live_settings.h"
#include "io/node/operations/call.h"
#include "io/node/operations/responses.h"
#include "io/services/accounts/accounts.h"
#include "io/services/backups/kit_record.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "io/services/cluster/service.h"
#include "io/services/cluster/status/cluster.h"
#include "io/services/notifications/service.h"

namespace patronus::api {
namespace {

// Other nodes report only their backup problem, not their full backup status.
void gather_backups(findings::Installation& all, const ClusterService& node, const ReportsById& reports,
                    Now now) {
  const contract::BackupStatus own = backup_status(node.backup, node.self, now.wall.unix_ms);
  all.backups.push_back(own);
  for (const auto& [id, report] : reports) {
    all.has_any_backups = all.has_any_backups || report.has_backups == true;
    if (id == node.self || report.backup_problem.empty()) continue;
    contract::BackupStatus& other = all.backups.emplace_back(own);
    other.node = id;
    other.problem = report.backup_problem;
  }
  if (node.backup.archiver != nullptr) all.kit = kit_status(node, *node.backup.archiver);
}

Step get_checklist(ClusterService& node, Call&, Now now) {
  findings::Installation all{.status = status_without_advice(node, now),
                             .balancers = known_balancers(node, now),
                             .notifications = notifications_of(node, now),
                             .now_ms = node.cluster_stamp(now).wall_ms};
  const ReportsById reports = all_reports(node, now);
  gather_backups(all, node, reports, now);
  for (const User* user : node.state.accounts().users_after("", limits::kUsersMax)) {
    node.state.meter().add(limits::kLookedKeyWork);
    if (user->role == UserRole::kAdmin) all.users.push_back(user_body(*user, node.state));
  }
  if (const std::string* roles = node.state.registry().cluster_settings().find(kFactorRolesSetting))
    all.factor_roles = *roles;
  all.first_node = findings::first_node(all.status, [&](const NodeId& id) -> std::optional<bool> {
    const auto report = reports.find(id);
    return report == reports.end() ? std::nullopt : std::optional(report->second.is_first_node);
  });
  return respond_with(findings::Checklist{findings::checklist(all)});
}

const Operation kChecklistOperations[] = {
    {.route = findings::kGetChecklist,
     .id = "checklist",
     .summary = "Get the production checklist",
     .description =
         "The items of `patronusctl doctor --production`. A node cannot check whether the CA's key "
         "is still on its host; run that command there instead.",
     .results = {{200, "The items."}},
     .handler = get_checklist},
};

}  // namespace

std::span<const Operation> checklist_operations() { return kChecklistOperations; }

}  // namespace patronus::api
