#include "io/contract/findings/settings.h"

#include <string>

#include "io/base/json/members.h"
#include "io/contract/findings/help.h"
#include "io/contract/settings/live_settings.h"

namespace patronus::findings {
namespace {

constexpr const char* kReloadNode = "reload the node (systemctl reload patronusd, or SIGHUP)";

const picojson::object& members_of(const picojson::value& report, const std::string& name) {
  static const picojson::object kNone;
  return report.contains(name) && report.get(name).is<picojson::object>()
             ? report.get(name).get<picojson::object>()
             : kNone;
}

std::string with_commas(const picojson::array& items) {
  std::string text;
  for (const picojson::value& item : items) text += (text.empty() ? "" : ", ") + item.to_str();
  return text;
}

}  // namespace

void look_at_settings(const Examined& one, std::vector<Finding>& findings) {
  if (!one.report.is<picojson::object>()) return;
  const std::string node = "node " + one.node;
  for (const picojson::value& name : json::array_of(one.report, "differing_settings")) {
    const std::string variable = setting_variable(name.to_str());
    const picojson::object& own = members_of(one.report, "own_settings");
    const std::string value = own.contains(name.to_str()) ? own.at(name.to_str()).to_str() : "";
    findings.push_back(
        finding_of(Severity::kOk, "setting_overridden", one.node,
                   node + " has " + variable + "='" + value + "', so the cluster's " + name.to_str() +
                       " doesn't apply there",
                   {"unless that is intended, remove it from the node's file, and " +
                    std::string(kReloadNode) + ". If it is a flag or in the environment, restart the node"}));
  }
  for (const auto& [name, reason] : members_of(one.report, "ignored_settings")) {
    findings.push_back(finding_of(
        Severity::kWarning, "setting_ignored", one.node,
        node + " ignores the cluster's " + name + ", which doesn't fit its own settings: " + reason.to_str(),
        {"remove the node's own value, and " + std::string(kReloadNode)}));
  }
  if (const picojson::array& pending = json::array_of(one.report, "needs_restart"); !pending.empty()) {
    findings.push_back(
        finding_of(Severity::kOk, "restart_pending", one.node,
                   "the file of " + node + " has changes that need a restart: " + with_commas(pending),
                   {"restart it while the other nodes are well"}));
  }
  if (json::is_true(one.report, "scripts_unconfined")) {
    findings.push_back(finding_of(
        Severity::kOk, "scripts_unconfined", one.node,
        node +
            " can't install a seccomp filter, so a script that breaks out of Lua could read the node's files",
        {"run it where seccomp works. Only if no Redis client needs scripts",
         "patronusctl config set redis_scripts off", true}));
  }
  if (one.report.contains("reload_error")) {
    findings.push_back(finding_of(Severity::kWarning, "reload_failed", one.node,
                                  node + " has kept its settings, and would not start again: " +
                                      json::text_of(one.report, "reload_error"),
                                  {"correct that, and " + std::string(kReloadNode)}));
  }
}

void look_at_secrets(const std::vector<Examined>& examined, const picojson::value& status,
                     std::vector<Finding>& findings) {
  if (json::is_true(status, "previous_secret_accepted")) {
    findings.push_back(
        finding_of(Severity::kOk, "secret_not_retired", "", "the previous cluster secret is still accepted",
                   {"once the users have been active since the switch, since the others must log "
                    "in again",
                    "patronusctl secret retire", true}));
  }
  for (const Examined& one : examined) {
    if (!json::is_true(one.report, "has_retired_secret")) continue;
    findings.push_back(
        finding_of(Severity::kOk, "retired_secret_kept", one.node,
                   "node " + one.node + " still has a retired cluster secret in its settings",
                   {"keep a copy for the backups from before the switch, delete its line, and " +
                    std::string(kReloadNode)}));
  }
}

void look_at_weights(const picojson::value& status, std::vector<Finding>& findings) {
  for (const picojson::value& node : json::array_of(status, "nodes")) {
    const std::string id = json::text_of(node, "id");
    const std::string weight = json::text_of(node, "weight");
    if (weight == "-" || weight == "100") continue;
    const bool is_out = weight == "0";
    findings.push_back(
        finding_of(is_out ? Severity::kWarning : Severity::kOk, "reduced_weight", id,
                   "node " + id + " has the weight " + weight + ", so load balancers send it " +
                       (is_out ? "no clients" : "fewer clients than the others"),
                   {is_out ? "once it runs a program that you trust" : "when its trial is over",
                    "patronusctl node weight " + id + " 100"}));
  }
}

}  // namespace patronus::findings
