#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/state/rights/namespace_settings.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {

void look_at_open_access(const contract::OpenAccess& open, std::vector<Finding>& findings) {
  const auto add = [&](const char* code, std::string text, Help help) {
    findings.push_back(finding_of(Severity::kWarning, code, "", std::move(text), std::move(help)));
  };
  for (const contract::UnconfirmedToken& token : open.tokens) {
    const std::string replace = token.application.empty()
                                    ? "replace it and run `patronusctl token revoke " + token.id + "`"
                                    : "run `patronusctl app rotate " + token.application + "`";
    add("token_unconfirmed", "token " + token.name + " " + token.reason + ", who may still know its secret",
        {replace + ". To keep it as it is, confirm it", "patronusctl token confirm " + token.id, true});
  }
  for (const contract::WiderRule& rule : open.rules) {
    add("rule_wider",
        "the login rule for " + rule.host + rule.path + " admits users whom the rule for " + rule.enclosing +
            " refuses",
        {"narrow it with `patronusctl app rule add " + rule.application +
             "`, or repeat it with --widen if it is meant that way. To see the rules",
         "patronusctl app rule list " + rule.application});
  }
  for (const contract::MissingGroup& missing : open.groups) {
    if (missing.group == kDeletedGroup) {
      add("group_missing", missing.named_by + " admits nobody, because its group was deleted",
          {"give it another group with `patronusctl app rule add NAME --path PATH --group GROUP --widen`, or "
           "remove the rule"});
    } else {
      add("group_missing",
          missing.named_by + " names group " + missing.group +
              ", which does not exist; any new group of that name gets its access",
          {"correct or remove the name, or create the group", "patronusctl group add " + missing.group,
           true});
    }
  }
  for (const std::string& sites : open.unencrypted) {
    add("traffic_unencrypted",
        "traffic between " + sites + " is not encrypted, because only one of them uses WireGuard",
        {"repeat `patronusctl site join` with --wireguard at the other site, or add the word private to the "
         "type of "
         "each uplink that needs no encryption"});
  }
}

void look_at_safeguards(const Examined& member, std::vector<Finding>& findings) {
  if (member.report.scripts_unconfined || member.report.scripts_refused) {
    findings.push_back(finding_of(
        Severity::kWarning, member.report.scripts_refused ? "scripts_refused" : "scripts_unconfined",
        member.node,
        "node " + member.node + " can't install a seccomp filter, so " +
            (member.report.scripts_refused
                 ? "it refuses Lua scripts"
                 : "a script that escapes the Lua sandbox could read the node's files"),
        {"run the node on a host that supports seccomp, or set redis_scripts to off. To accept the risk",
         "patronusctl config set redis_scripts unconfined", true}));
  }
  for (const std::string& host : member.report.outdated_proxies) {
    const std::string text =
        "the proxy for " + host + " uses outdated configuration files, which let clients forge headers";
    if (std::ranges::count(findings, text, &Finding::text) > 0) continue;
    findings.push_back(
        finding_of(Severity::kWarning, "proxy_outdated", "", text,
                   {"replace them with the nginx, Caddy or Traefik example from this release. The "
                    "finding ends an hour later"}));
  }
}

}  // namespace patronus::findings
