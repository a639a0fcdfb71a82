#include "io/programs/patronusctl/applications/rule_commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/sessions.h"
#include "io/contract/accounts/users.h"
#include "io/contract/applications/applications.h"
#include "io/contract/applications/host_text.h"
#include "io/contract/applications/rule_path.h"
#include "io/contract/applications/rule_text.h"
#include "io/contract/settings/cluster_config.h"
#include "io/programs/patronusctl/applications/app_commands.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

struct RuleGiven {
  std::string name;
  std::string host;
  contract::LoginRule rule;
  std::vector<std::string> methods;
  std::vector<std::string> networks;
  bool needs_factor = false;
  bool keeps_others = false;
  bool dry_run = false;
};

struct HostRule : contract::LoginRule {
  std::string host = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  contract::Object table() { return {"", {{"host", host}}, &contract::table_of<contract::LoginRule>()}; }
};

struct HostRules {
  std::vector<HostRule> items = {};

  contract::Object table() { return {{"items", items}}; }
};

std::string stored_path(const RuleGiven& given) {
  std::string path = given.rule.path;
  if (const auto reason = api::normalize_rule_path(path))
    throw Stop{kUsage, "--path '" + path + "' " + *reason};
  return path;
}

// The host that --host names, or all.
std::vector<contract::LoginHost*> chosen_hosts(contract::Application& application, const RuleGiven& given) {
  if (application.hosts.empty()) {
    throw Stop{kError, "application " + given.name + " has no host; give it one with app set " + given.name +
                           " --host HOST"};
  }
  std::string wanted = given.host;
  if (const auto reason = wanted.empty() ? std::nullopt : api::normalize_host(wanted))
    throw Stop{kUsage, "--host '" + wanted + "' " + *reason};
  std::vector<contract::LoginHost*> chosen;
  std::string all;
  for (contract::LoginHost& one : application.hosts) {
    if (wanted.empty() || one.host == wanted) chosen.push_back(&one);
    all += (all.empty() ? "" : ", ") + one.host;
  }
  if (chosen.empty())
    throw Stop{kError, "application " + given.name + " has no host " + wanted + ", only " + all};
  return chosen;
}

int print_rules(const Cluster& cluster, contract::Application application, const RuleGiven& given) {
  HostRules rules;
  Table rows;
  for (const contract::LoginHost* host : chosen_hosts(application, given)) {
    if (std::ranges::count(host->rules, "/", &contract::LoginRule::path) == 0)
      rows.push_back({host->host, "/", api::who_may_open({}) + " (no rule)"});
    for (const contract::LoginRule& rule : host->rules) {
      rules.items.push_back({rule, host->host});
      rows.push_back({host->host, rule.path, api::who_may_open(rule)});
    }
  }
  if (cluster.format() == Format::kJson) {
    HttpReply reply;
    reply.body = contract::to_json(rules);
    return tell(cluster, reply, "");
  }
  print_table({"HOST", "PATH", "OPEN TO"}, rows);
  return kOk;
}

int list_rules(Cluster& cluster, const RuleGiven& given) {
  return print_rules(cluster, *call(cluster, to(contract::kGetApplication, given.name)), given);
}

int add_rule(Cluster& cluster, const RuleGiven& given) {
  contract::LoginRule rule = given.rule;
  rule.path = stored_path(given);
  const auto change = [&](contract::Application& application) {
    for (contract::LoginHost* host : chosen_hosts(application, given)) {
      const auto has_path = [&](const contract::LoginRule& one) { return one.path == rule.path; };
      // Without these fields, the nodes keep the present conditions. Earlier releases refuse them.
      const bool names_conditions = !given.methods.empty() || !given.networks.empty() || given.needs_factor ||
                                    std::ranges::any_of(host->rules, [&](const contract::LoginRule& one) {
                                      return has_path(one) && one.methods;
                                    });
      if (!given.keeps_others) std::erase_if(host->rules, has_path);
      host->rules.push_back(rule);
      if (!names_conditions) continue;
      host->rules.back().methods = given.methods;
      host->rules.back().networks = given.networks;
      host->rules.back().second_factor = given.needs_factor;
    }
  };
  const auto changed = update(cluster, to(contract::kPutApplication, given.name), change);
  for (const std::string& group : rule.groups) {
    if (attempt(cluster, to(contract::kGetGroup, group)).status == 404)
      print_warning("there is no group " + group + " yet; patronusctl group add " + group +
                    " USER creates it");
  }
  const int code = print_rules(cluster, *changed, given);
  print_warnings_of(*changed);
  return code;
}

int remove_rule(Cluster& cluster, const RuleGiven& given) {
  const std::string path = stored_path(given);
  const auto change = [&](contract::Application& application) {
    size_t removed = 0;
    for (contract::LoginHost* host : chosen_hosts(application, given))
      removed += std::erase_if(host->rules, [&](const contract::LoginRule& one) { return one.path == path; });
    if (removed == 0)
      throw Stop{kError,
                 "there is no rule for " + path + "; app rule list " + given.name + " shows the rules"};
  };
  if (!given.dry_run)
    return print_rules(cluster, *update(cluster, to(contract::kPutApplication, given.name), change), given);
  contract::Application application = *call(cluster, to(contract::kGetApplication, given.name));
  change(application);
  return print_plan(cluster, "remove the rule for " + path + " of the application " + given.name);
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
    print_error(
        "users log in at " + endpoint +
        "; if browsers find the dashboard at another address, name it with config set public_url URL");
  } else {
    print_warning(
        "nobody can log in yet; say where browsers find the dashboard with config set public_url URL");
  }
}

void add_rule_commands(const Verb& app) {
  auto& given = app.keep<RuleGiven>();
  const Option name("NAME", given.name, "the application");
  const Option host("--host", given.host, "only this host of the application; without it, all");
  const Option path =
      Option("--path", given.rule.path, "such as /admin, which also stands for all paths below it")
          .required();
  const Verb rule = app.group("rule", "Who may open which paths of a web application.");
  rule.add("list",
           "The rules of an application. For each request, the matching rules with the longest path decide.",
           {list_rules, given}, {name, host});
  rule.add(
      "add",
      "Adds a rule, and replaces the rules for the same path. It takes effect at once, and overrides "
      "rules for shorter paths.",
      {add_rule, given},
      {name,
       host,
       path,
       Option("--role", given.rule.role, "the lowest role that may open it")
           .one_of("member viewer operator admin")
           .in_any_case(),
       Option("--group", given.rule.groups, "users need one of these groups; may be repeated")
           .repeated()
           .with_commas(),
       Option("--public", given.rule.is_public, "anybody may open the path, without a login")
           .excludes("--role --group"),
       Option("--method", given.methods,
              "only requests with one of these methods pass, such as GET; may be repeated")
           .repeated()
           .with_commas(),
       Option("--network", given.networks,
              "only clients in one of these networks pass, such as 10.0.0.0/8; may be repeated")
           .repeated()
           .with_commas(),
       Option("--second-factor", given.needs_factor, "the user must have logged in with a second factor")
           .excludes("--public"),
       {"--also", given.keeps_others, "keep the path's other rules; a request must satisfy one of them"}});
  rule.add("remove", "Removes the rules for a path. It then follows the rules for the next shorter path.",
           {remove_rule, given},
           {name, host, path, {"--dry-run", given.dry_run, "says what would be removed"}});
}

}  // namespace patronus::ctl
