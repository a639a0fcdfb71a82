#include "io/services/applications/hosts.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "io/base/unicode.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/applications/host_text.h"
#include "io/contract/applications/rule_path.h"
#include "io/node/operations/access.h"
#include "io/services/applications/host_names.h"

namespace patronus::api {
namespace {

// A misspelt method would lock everybody out.
constexpr auto kKnownMethods = std::to_array<std::string_view>(
    {"GET",       "HEAD",  "POST",       "PUT",  "PATCH", "DELETE", "OPTIONS", "QUERY",  "TRACE",  "PROPFIND",
     "PROPPATCH", "MKCOL", "MKCALENDAR", "COPY", "MOVE",  "LOCK",   "UNLOCK",  "REPORT", "SEARCH", "PURGE"});

void refuse_item(json::Fields& in, std::string_view kind, const std::string& text,
                 const std::string& reason) {
  in.error("hosts", "contains the " + std::string(kind) + " '" + text + "', which " + reason);
}

void add_if_missing(std::vector<std::string>& list, std::string item) {
  if (std::ranges::count(list, item) == 0) list.push_back(std::move(item));
}

LoginConditions checked_conditions(json::Fields& in, const contract::LoginRule& given) {
  LoginConditions conditions{.needs_factor = given.second_factor.value_or(false)};
  for (const std::string& typed : given.methods.value_or(std::vector<std::string>())) {
    std::string method = without_stray_spaces(typed);
    for (char& c : method) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    if (std::ranges::count(kKnownMethods, method) == 0)
      refuse_item(in, "method", typed, "is not an HTTP or WebDAV method such as GET or POST");
    add_if_missing(conditions.methods, std::move(method));
  }
  for (const std::string& typed : given.networks.value_or(std::vector<std::string>())) {
    const std::optional<Network> network = Network::parse(without_stray_spaces(typed));
    if (!network) {
      refuse_item(in, "network", typed, "is not an IP address or a network such as 10.0.0.0/8");
    } else if (*network != network->masked()) {
      refuse_item(in, "network", typed, "has host bits set; use " + network->masked().text());
    } else if (std::ranges::count(conditions.networks, network->unmapped()) == 0) {
      conditions.networks.push_back(network->unmapped());
    }
  }
  return conditions;
}

// Those of the path's only present rule, for the path's only given rule if that says nothing about them.
LoginConditions kept_conditions(const std::string& path, const std::vector<contract::LoginRule>& given,
                                const std::vector<LoginRule>& present) {
  const auto has_path = [&](const contract::LoginRule& one) {
    std::string normal = one.path;
    return !normalize_rule_path(normal) && normal == path;
  };
  const auto found = std::ranges::find(present, path, &LoginRule::path);
  const bool is_kept = found != present.end() && found->conditions != LoginConditions{} &&
                       std::ranges::count(present, path, &LoginRule::path) == 1 &&
                       std::ranges::count_if(given, has_path) == 1;
  return is_kept ? found->conditions : LoginConditions{};
}

std::vector<LoginRule> checked_rules(json::Fields& in, const std::vector<contract::LoginRule>& given,
                                     const std::vector<LoginRule>& present) {
  std::vector<LoginRule> rules;
  for (const contract::LoginRule& one : given) {
    LoginRule rule{one.path, one.is_public, role_of(one.role).value_or(UserRole::kAdmin)};
    const std::optional<std::string> fault = normalize_rule_path(rule.path);
    const bool has_conditions = one.methods || one.networks || one.second_factor;
    rule.conditions =
        has_conditions ? checked_conditions(in, one) : kept_conditions(rule.path, given, present);
    const auto is_twin = [&](const LoginRule& other) {
      return other.path == rule.path && other.conditions == rule.conditions;
    };
    if (fault) {
      refuse_item(in, "path", one.path, *fault);
    } else if (std::ranges::any_of(rules, is_twin)) {
      refuse_item(in, "path", rule.path,
                  "has two rules with the same conditions; a single rule can list several groups");
    } else if (rule.is_public && (rule.role != UserRole::kMember || !one.groups.empty())) {
      refuse_item(in, "path", rule.path, "is public and therefore can't require a role or group");
    } else if (rule.is_public && rule.conditions.needs_factor) {
      refuse_item(in, "path", rule.path, "is public and therefore can't require a second factor");
    }
    for (const std::string& typed : one.groups) {
      std::string group = without_stray_spaces(typed);
      if (const auto reason = group_name_fault(group))
        refuse_item(in, "group", typed, "is invalid: " + *reason);
      add_if_missing(rule.groups, std::move(group));
    }
    rules.push_back(std::move(rule));
  }
  std::ranges::stable_sort(rules, {}, &LoginRule::path);
  return rules;
}

std::vector<LoginRule> rules_of_host(json::Fields& in, const Application* present,
                                     const contract::LoginHost& given) {
  std::string source = given.rules_from.empty() ? given.host : given.rules_from;
  (void)normalize_host(source);
  const std::span hosts = present != nullptr ? std::span(present->hosts) : std::span<const LoginHost>();
  const auto found = std::ranges::find(hosts, source, &LoginHost::host);
  if (given.rules_from.empty()) {
    // patronusctl copies the rules of the first host for a new one.
    const auto model = found != hosts.end() ? found : hosts.begin();
    return checked_rules(in, given.rules, model != hosts.end() ? model->rules : std::vector<LoginRule>());
  }
  if (!given.rules.empty()) refuse_item(in, "host", given.host, "has both rules and rules_from");
  if (found != hosts.end()) return found->rules;
  refuse_item(in, "rules_from", given.rules_from, "is not an existing host of this application");
  return {};
}

// Why the application can't have this host, whose spelling is valid.
std::optional<std::string> host_conflict(const View& node, const std::string& name, const LoginHost& host) {
  const Registry& registry = node.state.registry();
  const std::string host_name = host.host.substr(0, host.host.find(':'));
  // HAProxy doesn't ask the nodes about these, so the dashboard can always be reached there.
  if (!host.upstreams.empty() &&
      (host_name == "localhost" || host_name.find_first_not_of("0123456789._-") == std::string::npos))
    return "can't have upstreams because it is reserved for the dashboard; use a name such as wiki.localhost";
  if (registry.application_at(host.host) == name) return std::nullopt;
  if (host.host == dashboard_host(node.settings.values()))
    return "is used by the dashboard (public_url); an application needs its own host";
  // Some load balancers believe the port that a client names, which would let it choose the rules.
  const LoginHost* similar = host_named_in(node.state, host_name);
  const std::string owner(similar != nullptr ? registry.application_at(similar->host) : "");
  if (owner.empty() || owner == name) return std::nullopt;
  return "belongs to application " + owner +
         (similar->host == host.host ? "" : " on a different port; each application needs its own host name");
}

}  // namespace

std::vector<LoginHost> check_hosts(json::Fields& in, const View& node, const std::string& name,
                                   const std::vector<contract::LoginHost>& given) {
  std::vector<LoginHost> hosts;
  if (in.is_wrong("hosts")) return hosts;
  for (const contract::LoginHost& one : given) {
    LoginHost host{one.host, {}, rules_of_host(in, node.state.registry().application(name), one)};
    for (std::string upstream : one.upstreams) {
      if (const auto reason = normalize_upstream(upstream)) refuse_item(in, "upstream", upstream, *reason);
      add_if_missing(host.upstreams, std::move(upstream));
    }
    std::optional<std::string> reason = normalize_host(host.host);
    if (!reason && std::ranges::count(hosts, host.host, &LoginHost::host) > 0) reason = "is listed twice";
    if (!reason) reason = host_conflict(node, name, host);
    if (reason) refuse_item(in, "host", host.host, *reason);
    hosts.push_back(std::move(host));
  }
  return hosts;
}

contract::LoginRule rule_body(const LoginRule& rule) {
  contract::LoginRule body{rule.path, rule.is_public, std::string(role_text(rule.role)), rule.groups};
  if (rule.conditions == LoginConditions{}) return body;
  body.methods = rule.conditions.methods;
  body.networks.emplace();
  for (const Network& network : rule.conditions.networks) body.networks->push_back(network.text());
  body.second_factor = rule.conditions.needs_factor;
  return body;
}

std::vector<contract::LoginHost> hosts_body(const std::vector<LoginHost>& hosts) {
  std::vector<contract::LoginHost> body;
  for (const LoginHost& one : hosts) {
    body.push_back({one.host, one.upstreams});
    for (const LoginRule& rule : one.rules) body.back().rules.push_back(rule_body(rule));
  }
  return body;
}

}  // namespace patronus::api
