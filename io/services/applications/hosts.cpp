#include "io/services/applications/hosts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/base/unicode.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/applications/host_text.h"
#include "io/contract/applications/rule_path.h"
#include "io/node/operations/access.h"
#include "io/services/applications/host_names.h"

namespace patronus::api {
namespace {

void refuse_item(json::Fields& in, std::string_view kind, const std::string& text,
                 const std::string& reason) {
  in.error("hosts", "has the " + std::string(kind) + " '" + text + "', which " + reason);
}

void add_if_missing(std::vector<std::string>& list, std::string item) {
  if (std::ranges::count(list, item) == 0) list.push_back(std::move(item));
}

std::vector<LoginRule> checked_rules(json::Fields& in, const std::vector<contract::LoginRule>& given) {
  std::vector<LoginRule> rules;
  for (const contract::LoginRule& one : given) {
    LoginRule rule{one.path, one.is_public, role_of(one.role).value_or(UserRole::kAdmin)};
    if (const auto reason = normalize_rule_path(rule.path)) {
      refuse_item(in, "path", one.path, *reason);
    } else if (std::ranges::count(rules, rule.path, &LoginRule::path) > 0) {
      refuse_item(in, "path", rule.path, "has two rules; one rule can name several groups");
    } else if (rule.is_public && (rule.role != UserRole::kMember || !one.groups.empty())) {
      refuse_item(in, "path", rule.path, "is public, and so can't need a role or a group");
    }
    for (const std::string& typed : one.groups) {
      std::string group = without_stray_spaces(typed);
      if (const auto reason = group_name_fault(group))
        refuse_item(in, "group", typed, "is invalid: " + *reason);
      add_if_missing(rule.groups, std::move(group));
    }
    rules.push_back(std::move(rule));
  }
  std::ranges::sort(rules, {}, &LoginRule::path);
  return rules;
}

// Why the application can't have this host, whose spelling is valid.
std::optional<std::string> host_conflict(const View& node, const std::string& name, const LoginHost& host) {
  const Registry& registry = node.state.registry();
  const std::string host_name = host.host.substr(0, host.host.find(':'));
  // HAProxy doesn't ask the nodes about these, so the dashboard can always be reached there.
  if (!host.upstreams.empty() &&
      (host_name == "localhost" || host_name.find_first_not_of("0123456789._-") == std::string::npos))
    return "can't have upstreams, since it leads to the dashboard; use a name such as wiki.localhost";
  if (registry.application_at(host.host) == name) return std::nullopt;
  if (host.host == dashboard_host(node.settings.values()))
    return "is the dashboard's (public_url); an application needs a host of its own";
  // Some load balancers believe the port that a client names, which would let it choose the rules.
  const LoginHost* similar = host_named_in(node.state, host_name);
  const std::string owner(similar != nullptr ? registry.application_at(similar->host) : "");
  if (owner.empty() || owner == name) return std::nullopt;
  return "belongs to the application " + owner +
         (similar->host == host.host ? "" : ", with another port; each application needs a name of its own");
}

}  // namespace

std::vector<LoginHost> check_hosts(json::Fields& in, const View& node, const std::string& name,
                                   const std::vector<contract::LoginHost>& given) {
  std::vector<LoginHost> hosts;
  if (in.is_wrong("hosts")) return hosts;
  for (const contract::LoginHost& one : given) {
    LoginHost host{one.host, {}, checked_rules(in, one.rules)};
    for (std::string upstream : one.upstreams) {
      if (const auto reason = normalize_upstream(upstream)) refuse_item(in, "upstream", upstream, *reason);
      add_if_missing(host.upstreams, std::move(upstream));
    }
    std::optional<std::string> reason = normalize_host(host.host);
    if (!reason && std::ranges::count(hosts, host.host, &LoginHost::host) > 0) reason = "is given twice";
    if (!reason) reason = host_conflict(node, name, host);
    if (reason) refuse_item(in, "host", host.host, *reason);
    hosts.push_back(std::move(host));
  }
  return hosts;
}

std::vector<contract::LoginHost> hosts_body(const std::vector<LoginHost>& hosts) {
  std::vector<contract::LoginHost> body;
  for (const LoginHost& one : hosts) {
    body.push_back({one.host, one.upstreams});
    for (const LoginRule& rule : one.rules)
      body.back().rules.push_back(
          {rule.path, rule.is_public, std::string(role_text(rule.role)), rule.groups});
  }
  return body;
}

}  // namespace patronus::api
