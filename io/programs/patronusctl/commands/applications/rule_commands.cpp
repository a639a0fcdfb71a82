#include "io/programs/patronusctl/commands/applications/rule_commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/sessions.h"
#include "io/contract/applications/applications.h"
#include "io/contract/applications/host_text.h"
#include "io/contract/applications/rule_path.h"
#include "io/contract/applications/rule_text.h"
#include "io/contract/settings/cluster_config.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/applications/app_commands.h"

namespace patronus::ctl {
namespace {

struct RuleOptions {
  std::string name;
  std::string host;
  contract::LoginRule rule;
  std::string role;
  std::vector<std::string> groups;
  std::vector<std::string> dropped;  // kinds of conditions
  std::vector<std::string> methods;
  std::vector<std::string> networks;
  bool needs_factor = false;
  bool keeps_others = false;
  bool dry_run = false;
};

struct HostRule : contract::LoginRule {
  BODY("", contract::extends<contract::LoginRule>());
  std::string FIELD(host);
};

struct HostRules {
  BODY();
  std::vector<HostRule> FIELD(items);
};

std::string stored_path(const RuleOptions& given) {
  std::string path = given.rule.path;
  if (const auto reason = api::normalize_rule_path(path))
    throw Stop{kUsage, "--path '" + path + "' " + *reason};
  return path;
}

// The host that --host names, or all.
std::vector<contract::LoginHost*> chosen_hosts(contract::Application& application,
                                               const RuleOptions& given) {
  if (application.hosts.empty()) {
    throw Stop{kError, "application " + given.name + " has no hosts; add one with app set " + given.name +
                           " --host HOST"};
  }
  std::string wanted = given.host;
  if (const auto reason = wanted.empty() ? std::nullopt : api::normalize_host(wanted))
    throw Stop{kUsage, "--host '" + wanted + "' " + *reason};
  std::vector<contract::LoginHost*> chosen;
  std::string all;
  for (contract::LoginHost& host : application.hosts) {
    if (!host.rules) host.rules.emplace();
    if (wanted.empty() || host.host == wanted) chosen.push_back(&host);
    all += (all.empty() ? "" : ", ") + host.host;
  }
  if (chosen.empty())
    throw Stop{kError, "application " + given.name + " has no host " + wanted + "; available hosts: " + all};
  return chosen;
}

int print_rules(const Cluster& cluster, contract::Application application, const RuleOptions& given) {
  HostRules rules;
  Table rows;
  for (const contract::LoginHost* host : chosen_hosts(application, given)) {
    if (std::ranges::count(*host->rules, "/", &contract::LoginRule::path) == 0)
      rows.push_back({host->host, "/", api::who_may_open({}) + " (no rule)"});
    for (const contract::LoginRule& rule : *host->rules) {
      rules.items.push_back({rule, host->host});
      rows.push_back({host->host, rule.path, api::who_may_open(rule)});
    }
  }
  if (cluster.printer().is_json()) {
    HttpReply reply;
    reply.body = contract::to_json(rules);
    return tell(cluster, reply, "");
  }
  print_table({"HOST", "PATH", "OPEN TO"}, rows);
  return kOk;
}

int list_rules(Cluster& cluster, const RuleOptions& given) {
  return print_rules(cluster, call(cluster, to(contract::kGetApplication, given.name)).result, given);
}

int add_rule(Cluster& cluster, const RuleOptions& given) {
  contract::LoginRule rule = given.rule;
  rule.path = stored_path(given);
  // The nodes fill in what is left out.
  const auto is_given = [&](bool has_value, std::string_view kind) {
    return has_value || rule.is_public || std::ranges::count(given.dropped, kind) > 0;
  };
  if (!given.role.empty()) rule.role = given.role;
  if (is_given(!given.groups.empty(), "group")) rule.groups = given.groups;
  if (is_given(!given.methods.empty(), "method")) rule.methods = given.methods;
  if (is_given(!given.networks.empty(), "network")) rule.networks = given.networks;
  if (is_given(given.needs_factor, "second-factor")) rule.second_factor = given.needs_factor;
  const auto change = [&](contract::Application& application) {
    for (contract::LoginHost* host : chosen_hosts(application, given)) {
      const auto has_path = [&](const contract::LoginRule& existing) { return existing.path == rule.path; };
      if (!given.keeps_others) std::erase_if(*host->rules, has_path);
      host->rules->push_back(rule);
    }
  };
  const auto changed = update(cluster, to(contract::kPutApplication, given.name), change);
  const int code = print_rules(cluster, *changed, given);
  print_warnings_of(*changed);
  return code;
}

int remove_rule(Cluster& cluster, const RuleOptions& given) {
  const std::string path = stored_path(given);
  const auto change = [&](contract::Application& application) {
    size_t removed = 0;
    for (contract::LoginHost* host : chosen_hosts(application, given))
      removed +=
          std::erase_if(*host->rules, [&](const contract::LoginRule& rule) { return rule.path == path; });
    if (removed == 0) throw Stop{kError, "no rule found for " + path + "; see app rule list " + given.name};
  };
  if (!given.dry_run)
    return print_rules(cluster, update(cluster, to(contract::kPutApplication, given.name), change).result,
                       given);
  contract::Application application = call(cluster, to(contract::kGetApplication, given.name)).result;
  change(application);
  return print_plan(cluster, "remove the rule for " + path + " from application " + given.name);
}

}  // namespace

void prepare_login_page(Cluster& cluster) {
  const auto methods = attempt(cluster, to(contract::kGetLoginMethods));
  if (!is_success(methods) || !methods->public_url.empty()) return;
  const std::string& endpoint = cluster.endpoints().front();
  contract::ConfigChange config;
  config.set("public_url", endpoint);
  if (endpoint.starts_with("https://") &&
      is_success(attempt(cluster, to(contract::kChangeConfig).with(config).repeatable()))) {
    print_error("users log in at " + endpoint +
                "; if the dashboard is served at a different address, set it with config set public_url URL");
  } else {
    print_warning("users cannot log in yet; set the dashboard URL with config set public_url URL");
  }
}

void add_rule_commands(const Verb& app) {
  auto& given = app.keep<RuleOptions>();
  const Option name("NAME", given.name, "application name");
  const Option host("--host", given.host,
                    "limit the command to this host [all of the application's hosts]");
  const Option path =
      Option("--path", given.rule.path, "path such as /admin; also matches all paths below it").required();
  const Verb rule = app.group("rule", "Manage path-based access rules for a web application.");
  rule.add("list",
           "List an application's rules. For each request, the matching rules with the longest path apply.",
           {list_rules, given}, {name, host});
  rule.add(
      "add",
      "Add a rule for a path, or change the path's rule. What you don't specify is taken from the rule that "
      "applies so far. It takes effect immediately.",
      {add_rule, given},
      {name,
       host,
       path,
       Option("--role", given.role, "minimum role required for access")
           .one_of("member viewer operator admin")
           .in_any_case(),
       Option("--group", given.groups, "require membership of one of these groups; may be repeated")
           .repeated()
           .with_commas(),
       Option("--public", given.rule.is_public, "allow access to the path without logging in")
           .excludes("--role --group"),
       Option("--method", given.methods, "allow only these HTTP methods, such as GET; may be repeated")
           .repeated()
           .with_commas(),
       Option("--network", given.networks,
              "allow only clients in these networks, such as 10.0.0.0/8; may be repeated")
           .repeated()
           .with_commas(),
       Option("--second-factor", given.needs_factor, "require login with a second factor")
           .excludes("--public"),
       Option("--without", given.dropped, "don't take over this condition; may be repeated")
           .one_of("group method network second-factor")
           .repeated()
           .with_commas(),
       {"--widen", given.rule.widen, "allow the rule to admit users who are refused so far"},
       {"--also", given.keeps_others, "keep the path's other rules; a request must satisfy one of them"}});
  rule.add("remove", "Remove the rules for a path. The rules for the next shorter path then apply.",
           {remove_rule, given},
           {name, host, path, {"--dry-run", given.dry_run, "show what would be removed"}});
}

}  // namespace patronus::ctl
