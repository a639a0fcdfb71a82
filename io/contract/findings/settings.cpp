#include <string>

#include "core/base/text.h"
#include "io/contract/findings/help.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::findings {
namespace {

constexpr const char* kReloadNode = "reload the node (systemctl reload patronusd, or SIGHUP)";

}  // namespace

void look_at_settings(const Examined& member, std::vector<Finding>& findings) {
  const std::string node = "node " + member.node;
  for (const std::string& name : member.report.differing_settings.value_or(std::vector<std::string>())) {
    const std::string variable = setting_variable(name);
    const auto& own = member.report.own_settings;
    const std::string value = own.contains(name) ? own.at(name) : "";
    findings.push_back(finding_of(
        Severity::kOk, "setting_overridden", member.node,
        node + " has " + variable + "='" + value + "', which overrides the cluster setting " + name,
        {"if this is unintended, remove the setting from the node's configuration file and " +
         std::string(kReloadNode) +
         ". If it is set by a flag or an environment variable, restart the node"}));
  }
  for (const auto& [name, reason] : member.report.ignored_settings) {
    findings.push_back(finding_of(Severity::kWarning, "setting_ignored", member.node,
                                  node + " is ignoring the cluster setting " + name +
                                      ", which conflicts with its local settings: " + reason,
                                  {"remove the local override and " + std::string(kReloadNode)}));
  }
  if (const std::vector<std::string>& pending = member.report.needs_restart; !pending.empty()) {
    findings.push_back(finding_of(
        Severity::kOk, "restart_pending", member.node,
        "the configuration file on " + node + " has changes that require a restart: " + join(pending),
        {"restart the node while the other nodes are healthy"}));
  }
  if (!member.report.reload_error.empty()) {
    findings.push_back(finding_of(
        Severity::kWarning, "reload_failed", member.node,
        node + " failed to reload its settings and would fail to restart: " + member.report.reload_error,
        {"fix the setting and " + std::string(kReloadNode)}));
  }
}

void look_at_secrets(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                     std::vector<Finding>& findings) {
  if (status.previous_secret_accepted) {
    findings.push_back(finding_of(Severity::kOk, "secret_not_retired", "",
                                  "the previous cluster secret is still accepted",
                                  {"users who have not been active since the switch will have to log in "
                                   "again. Once that is acceptable, retire the previous secret",
                                   "patronusctl secret retire", true}));
  }
  for (const Examined& member : examined) {
    if (!member.report.has_retired_secret) continue;
    findings.push_back(finding_of(
        Severity::kOk, "retired_secret_kept", member.node,
        "node " + member.node + " still has a retired cluster secret in its settings",
        {"keep a copy for backups taken before the switch, remove the secret from the settings, and " +
         std::string(kReloadNode)}));
  }
}

void look_at_weights(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const contract::NodeView& node : status.nodes) {
    const std::string& id = node.id;
    if (node.weight == contract::kFullWeight) continue;
    const bool is_out = node.weight == 0;
    findings.push_back(finding_of(is_out ? Severity::kWarning : Severity::kOk, "reduced_weight", id,
                                  "node " + id + " has a weight of " + std::to_string(node.weight) +
                                      ", so load balancers send it " +
                                      (is_out ? "no clients" : "fewer clients than other nodes"),
                                  {is_out ? "restore its weight once it is running a release that you trust"
                                          : "restore its weight when you have finished testing",
                                   "patronusctl node weight " + id + " 100"}));
  }
}

}  // namespace patronus::findings
