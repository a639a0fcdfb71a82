// patronusctl app: adds, changes and removes applications.
#include "io/programs/patronusctl/commands/applications/app_commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/applications/host_text.h"
#include "io/programs/patronusctl/base/counted.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/consequences.h"
#include "io/programs/patronusctl/client/field_options.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/commands/applications/credentials.h"
#include "io/programs/patronusctl/commands/applications/rule_commands.h"
#include "io/programs/patronusctl/commands/keys/presets.h"

namespace patronus::ctl {
namespace {

struct AppOptions {
  std::string name;
  FieldOptions fields;
  bool is_cache = false;
  std::string preset;
  std::vector<std::string> hosts;
  std::vector<std::string> groups;
  std::vector<std::string> upstreams;
  bool widens = false;
  bool takes_over = false;
  std::string out;
  std::string overlap = "24h";
  bool dry_run = false;
};

std::vector<std::string> unless_none(const std::vector<std::string>& values) {
  return values.size() == 1 && ascii_lower(trimmed(values.front())) == "none" ? std::vector<std::string>()
                                                                              : values;
}

// Replaces `hosts` by the hosts in `names`. A new host copies the upstreams and login rules of the first
// existing host, so that it doesn't admit more users.
void take_hosts(const std::vector<std::string>& names, std::vector<contract::LoginHost>& hosts) {
  std::vector<contract::LoginHost> desired;
  for (std::string name : unless_none(names)) {
    if (const auto reason = api::normalize_host(name)) throw Stop{kUsage, "--host '" + name + "' " + *reason};
    const auto present = std::ranges::find(hosts, name, &contract::LoginHost::host);
    desired.push_back(present != hosts.end() ? *present
                      : hosts.empty()        ? contract::LoginHost()
                                             : hosts.front());
    desired.back().host = name;
  }
  hosts = std::move(desired);
}

// Applies --group to the rules for "/". If there are several such rules, the public rules stay unchanged,
// since they have their own conditions.
void take_groups(const AppOptions& options, std::vector<contract::LoginRule>& rules) {
  const auto count = std::ranges::count(rules, "/", &contract::LoginRule::path);
  if (count == 0) rules.insert(rules.begin(), {"/"});
  for (contract::LoginRule& rule : rules) {
    if (rule.path != "/" || (count > 1 && rule.is_public)) continue;
    rule.groups = unless_none(options.groups);
    rule.widen = options.widens || rule.groups->empty();
    if (!rule.groups->empty()) rule.is_public = false;
  }
}

// Other options override --cache and --preset.
void take_options(const AppOptions& options, contract::ApplicationSettings& settings) {
  if (options.is_cache) {
    settings.eviction = Eviction::kOldest;
    settings.history_bytes = 0;
  }
  if (!options.preset.empty()) {
    settings.etcd = true;
    settings.eviction = Eviction::kNone;
    settings.history_bytes = kKubernetesHistoryBytes;
  }
  take_fields(picojson::value(options.fields.given()), contract::table_of<contract::ApplicationSettings>(),
              &settings);
  if (!options.hosts.empty()) take_hosts(options.hosts, settings.hosts);
  if (settings.hosts.empty() && (!options.groups.empty() || !options.upstreams.empty()))
    throw Stop{kUsage, "--group and --upstream apply only to web applications; add --host"};
  for (contract::LoginHost& host : settings.hosts) {
    if (!options.upstreams.empty()) host.upstreams = unless_none(options.upstreams);
    if (!options.groups.empty()) take_groups(options, host.rules ? *host.rules : host.rules.emplace());
  }
}

void warn_of_large_quota(Cluster& cluster, std::optional<uint64_t> quota) {
  const std::optional<uint64_t> of_cluster =
      quota ? status_of(cluster).result.state_quota_bytes : std::nullopt;
  if (!of_cluster || *quota <= *of_cluster) return;
  print_warning(
      "the cluster-wide quota is only " + shown_size(of_cluster) +
      ", so this application could exhaust it; raise it with patronusctl config set quota_bytes SIZE");
}

int add_application(Cluster& cluster, const AppOptions& options) {
  contract::NewApplication body;
  body.name = trimmed(options.name);
  body.take_over = options.takes_over;
  take_options(options, body);
  if (!options.out.empty() && !body.etcd)
    throw Stop{kUsage, "--out writes a client certificate for the etcd API; add --etcd"};
  std::optional<ClientFiles> files;
  if (!options.preset.empty() || !options.out.empty()) files = unused_files(options.out, body.name);
  const auto token = call(cluster, to(contract::kAddApplication).with(body));
  const int code = print_credentials(cluster, body, *token, files);
  if (!body.hosts.empty()) prepare_login_page(cluster);
  warn_of_large_quota(cluster, body.quota_bytes);
  return code;
}

Steps losses_of_application(Cluster& cluster, const contract::Application& before,
                            const contract::Application& after) {
  Steps steps;
  const bool evicts = after.eviction != Eviction::kNone;
  std::optional<uint64_t> quota = after.quota_bytes;
  if (!quota && evicts) {
    if (const auto whole = status_of(cluster).result.state_quota_bytes)
      quota = *whole / limits::kEvictingShare;
  }
  const bool has_changed = before.quota_bytes != after.quota_bytes || before.eviction != after.eviction;
  if (has_changed && quota && before.usage.counted_bytes > *quota) {
    steps.push_back((evicts ? "evict keys until " : "reject new keys until ") + before.name +
                    " shrinks from " + shown_size(before.usage.counted_bytes) + " to " + shown_size(quota));
  }
  if (before.history_bytes != after.history_bytes && before.usage.keys > 0 &&
      after.history_bytes.value_or(limits::kChangeLogBytesMax) <
          before.history_bytes.value_or(limits::kChangeLogBytesMax))
    steps.push_back("shorten the history of " + before.name + ", which cancels lagging watches");
  for (const contract::LoginHost& host : before.hosts) {
    if (!std::ranges::contains(after.hosts, host.host, &contract::LoginHost::host))
      steps.push_back("stop serving " + host.host + " and delete its login rules");
  }
  return steps;
}

int set_application(Cluster& cluster, const AppOptions& options) {
  if (options.fields.given().empty() && !options.is_cache && options.preset.empty() &&
      options.hosts.empty() && options.groups.empty() && options.upstreams.empty())
    throw Stop{kUsage, "specify a setting, such as --quota 1GiB; see patronusctl app set --help"};
  bool needs_token = false;
  const auto application =
      update(cluster, to(contract::kPutApplication, options.name), [&](contract::Application& edited) {
        const contract::Application before = edited;
        take_options(options, edited);
        needs_token = edited.redis != before.redis || edited.etcd != before.etcd;
        if (edited.adopted && !may_take_steps(cluster, losses_of_application(cluster, before, edited)))
          throw Stop{kUsage};
      });
  tell(cluster, application,
       "application " + options.name + ": quota " + application_quota_text(*application) + ", eviction " +
           std::string(eviction_text(application->eviction)) + "; for details, run patronusctl app show " +
           options.name);
  print_warnings_of(*application);
  if (needs_token)
    print_warning(
        "the current token does not allow the new protocol; create a new token with patronusctl app rotate " +
        options.name);
  if (!options.hosts.empty()) prepare_login_page(cluster);
  if (options.fields.given().contains("quota_bytes")) warn_of_large_quota(cluster, application->quota_bytes);
  return kOk;
}

int rotate_application(Cluster& cluster, const AppOptions& options) {
  const std::optional<Duration> overlap = parse_duration(options.overlap);
  if (!overlap)
    throw Stop{kUsage,
               "invalid --overlap '" + options.overlap + "': expected a duration such as 10m, 7d or 0"};
  const auto application = call(cluster, to(contract::kGetApplication, options.name));
  const auto tokens = application->tokens.value_or(std::vector<contract::ListedToken>());
  std::optional<ClientFiles> files;
  if (!options.out.empty() ||
      std::ranges::any_of(tokens, [](const auto& listed) { return listed.certificates > 0; }))
    files = unused_files(options.out, options.name);
  if (*overlap == Duration() &&
      !may_go_on(cluster, "revoke the current token for " + options.name + " immediately"))
    return kUsage;
  const int64_t seconds = (in_ms(*overlap) + 999) / 1000;
  const auto token = call(cluster, to(contract::kRotateApplication, options.name).with({seconds}));
  contract::Application settings = *application;
  settings.etcd = settings.etcd || files;
  return print_credentials(cluster, settings, *token, files);
}

int adopt_application(Cluster& cluster, const AppOptions& options) {
  const auto before = call(cluster, to(contract::kGetApplication, options.name));
  Steps steps;
  for (const contract::OwnedNamespace& space : before->usage.namespaces) {
    if (!space.has_settings && !space.is_private)
      steps.push_back("make namespace " + space.name +
                      " private, so that viewers and operators can't use it");
  }
  if (!may_take_steps(cluster, steps)) return kUsage;
  const auto application = call(cluster, to(contract::kAdoptApplication, options.name).repeatable());
  tell(cluster, application,
       "adopted application " + options.name + " with " + counted(application->usage.keys, "key") +
           "; its tokens and namespace settings are unchanged");
  print_warnings_of(*application);
  return kOk;
}

int remove_application(Cluster& cluster, const AppOptions& options) {
  const auto application = call(cluster, to(contract::kGetApplication, options.name));
  std::vector<std::string> namespaces;
  for (const contract::OwnedNamespace& space : application->usage.namespaces)
    namespaces.push_back(space.name);
  std::vector<std::string> tokens;
  for (const auto& token : application->tokens.value_or(std::vector<contract::ListedToken>()))
    tokens.push_back(token.name);
  std::vector<std::string> hosts;
  for (const contract::LoginHost& host : application->hosts) hosts.push_back(host.host);
  const auto besides = [&](const std::string& keys) {
    return "application " + options.name + " with " + keys +
           (namespaces.empty() ? "" : " (in " + shown(namespaces) + ")") +
           (hosts.empty() ? "" : ", the login rules for " + shown(hosts)) + " and " +
           counted(tokens.size(), "token") + (tokens.empty() ? "" : " (" + shown(tokens) + ")");
  };
  // The node refuses an application that is not adopted, and says why.
  if (application->adopted) {
    const std::string step = "delete " + besides(counted(application->usage.keys, "key"));
    if (options.dry_run) return print_plan(cluster, step);
    if (!may_go_on(cluster, step)) return kUsage;
  } else if (options.dry_run) {
    throw Stop{kError, options.name + " consists only of tokens; adopt it first with patronusctl app adopt " +
                           options.name};
  }
  auto request = to(contract::kRemoveApplication, options.name).once();
  request.headers.push_back("If-Match: \"" + shown(application->mod_revision) + "\"");
  const auto removed = call(cluster, request);
  return tell(cluster, removed, "deleted " + besides(counted(removed->deleted_keys, "key")));
}

void add_setting_options(const Verb& verb, AppOptions& options) {
  options.fields.add_to(verb, contract::table_of<contract::ApplicationSettings>());
  verb.with(
      {{"--cache", options.is_cache, "configure as a cache; equivalent to --eviction oldest --history 0"},
       Option("--preset", options.preset,
              "kubernetes: etcd API, no eviction, and 256MiB of history to cover the five minutes that the "
              "API server retains")
           .one_of("kubernetes")
           .excludes("--cache"),
       Option("--host", options.hosts,
              "hostname of a web application whose users log in through Patronus; may be repeated; replaces "
              "the current list")
           .repeated()
           .with_commas(),
       Option("--group", options.groups,
              "restrict access to members of this group; may be repeated [all users]")
           .repeated()
           .with_commas(),
       Option("--upstream", options.upstreams,
              "upstream server for the bundled HAProxy, as host:port or https://host:port; may be repeated")
           .repeated()
           .with_commas()});
}

}  // namespace

void add_app_commands(const Verb& top) {
  const Verb app = top.group("app", "Add applications, set their limits and monitor their activity.");
  auto& added = top.keep<AppOptions>();
  const Verb add =
      app.add("add", "Add an application and print its connection details.", {add_application, added},
              {{"NAME", added.name, "application name, also used as its Redis and etcd username"}});
  add_setting_options(add, added);
  add.with(
      {Option("--out", added.out, "write a client certificate to PATH.crt and PATH.key [with --preset: NAME]")
           .type_name("PATH"),
       {"--take-over", added.takes_over,
        "take over namespaces that already contain keys, for example after a restore"}});
  add_app_view_commands(app);
  add_app_activity_commands(app);
  auto& options = top.keep<AppOptions>();
  const Option name("NAME", options.name);
  add_setting_options(
      app.add("set",
              "Update the specified settings and leave the rest unchanged. Use the value "
              "none to clear a setting.",
              {set_application, options},
              {name, {"--widen", options.widens, "let --group admit users who are refused so far"}}),
      options);
  add_rule_commands(app);
  app.add("rotate", "Create a new token. The old token remains valid for the --overlap period.",
          {rotate_application, options},
          {name,
           Option("--overlap", options.overlap,
                  "how long the old token stays valid, such as 10m or 7d; 0 revokes it immediately")
               .with_default(),
           Option("--out", options.out,
                  "write a client certificate to PATH.crt and PATH.key [if the old token has one: NAME]")
               .type_name("PATH")});
  app.add("adopt",
          "Convert the existing tokens with this Redis name or etcd namespace into an application. No keys "
          "are moved.",
          {adopt_application, options}, {name});
  app.add("remove", "Delete an application and its keys, tokens and login rules.",
          {remove_application, options},
          {name, {"--dry-run", options.dry_run, "show what would be deleted"}});
}

}  // namespace patronus::ctl
