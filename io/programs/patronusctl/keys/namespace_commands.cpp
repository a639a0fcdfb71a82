// patronusctl namespace: the settings, grants and usage of namespaces.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/settings.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/consequences.h"

namespace patronus::ctl {
namespace {

// The API server compacts every five minutes, to the revision of five minutes ago. Until then, the budget
// must not be used up.
constexpr int64_t kKubernetesHistoryBytes = int64_t{256} * 1024 * 1024;

struct NamespaceGiven {
  std::string name;
  std::vector<std::string> names;  // of set
  std::string quota;
  std::string history;
  std::string eviction;
  std::string preset;
  bool is_private = false;
  bool is_public = false;
  // A grant has one of these three.
  std::string group;
  std::string user;
  std::string token;
  std::string access = "read";
  bool dry_run = false;
};

picojson::value usage_of(const picojson::value& space) {
  return space.contains("usage") ? space.get("usage") : picojson::value(picojson::object());
}

std::string quota_text(const picojson::value& space) {
  return shown_size(space, "quota_bytes",
                    text_of(space, "eviction") == "none" ? "none" : "half of the cluster's");
}

std::string keys_text(const std::string& number) { return number + (number == "1" ? " key" : " keys"); }

int list_namespaces(Cluster& cluster, const NamespaceGiven&) {
  return list_pages(cluster, "/api/v1/namespaces",
                    {"NAMESPACE", "KEYS", "SIZE", "QUOTA", "EVICTION", "HISTORY", "PRIVATE"},
                    [](const picojson::value& space) -> std::vector<std::string> {
                      const picojson::value usage = usage_of(space);
                      return {text_of(space, "name"),
                              text_of(usage, "keys"),
                              shown_size(usage, "bytes"),
                              quota_text(space),
                              text_of(space, "eviction"),
                              shown_size(usage, "history_bytes"),
                              is_true(space, "private") ? "yes" : "no"};
                    });
}

// Adds a row for each grant, with users' addresses and tokens' names. Returns an exit code.
int add_grant_rows(Cluster& cluster, const picojson::array& grants, Rows& rows) {
  std::map<std::string, NamesById> names;  // by the kind of grantee
  for (const picojson::value& grant : grants) {
    const std::string kind = grant.contains("group") ? "group" : grant.contains("user") ? "user" : "token";
    if (kind != "group" && !names.contains(kind)) {
      auto found = names_by_id(cluster, "/api/v1/" + kind + "s", kind == "user" ? "email" : "name");
      if (const int* code = std::get_if<int>(&found)) return *code;
      names[kind] = std::get<NamesById>(std::move(found));
    }
    const std::string id = text_of(grant, kind);
    const std::string& name = names[kind][id];
    rows.emplace_back("may " + text_of(grant, "access"),
                      kind + " " + (name.empty() ? id : name + " (" + id + ")"));
  }
  return kOk;
}

int show_namespace(Cluster& cluster, const NamespaceGiven& given) {
  const HttpReply reply = cluster.ask(get(namespace_path(given.name)));
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value space = json_of(reply);
  const picojson::value usage = usage_of(space);
  Rows rows{{"namespace", text_of(space, "name")},
            {"private", is_true(space, "private") ? "yes" : "no"},
            {"keys", text_of(usage, "keys")},
            {"size", shown_size(usage, "bytes")},
            {"quota", quota_text(space)},
            {"eviction", text_of(space, "eviction")},
            {"history", shown_size(usage, "history_bytes") + " of " +
                            shown_size(space, "history_bytes", "a shared budget")},
            {"oldest revision", text_of(usage, "oldest_revision")}};
  if (const int code = add_grant_rows(cluster, array_of(space, "grants"), rows); code != kOk) return code;
  for (const picojson::value& token : tokens_that_name(cluster, given.name))
    rows.emplace_back("named by", "token " + text_of(token, "name") + " (" + text_of(token, "id") + "), " +
                                      text_of(token, "role"));
  print_rows(rows);
  return kOk;
}

// The members that `set` replaces; nullopt after an error, which is printed.
std::optional<picojson::object> settings_given(const NamespaceGiven& given) {
  picojson::object changes;
  if (!given.preset.empty()) {
    changes = {{"history_bytes", picojson::value(kKubernetesHistoryBytes)},
               {"eviction", picojson::value("none")},
               {"private", picojson::value(!given.is_public)}};
  }
  const auto add_size = [&](const std::string& name, const std::string& text) {
    if (text.empty()) return true;
    const std::optional<picojson::value> size = typed_size("--" + name, text);
    if (size) changes[name + "_bytes"] = *size;
    return size.has_value();
  };
  if (!add_size("quota", given.quota) || !add_size("history", given.history)) return std::nullopt;
  if (!given.eviction.empty()) changes["eviction"] = picojson::value(given.eviction);
  if (given.is_private || given.is_public) changes["private"] = picojson::value(given.is_private);
  if (!changes.empty()) return changes;
  print_error("say what to set: --private, --public, --quota, --history, --eviction or --preset");
  return std::nullopt;
}

int set_namespaces(Cluster& cluster, const NamespaceGiven& given) {
  const std::optional<picojson::object> changes = settings_given(given);
  if (!changes) return kUsage;
  for (const std::string& name : given.names) {
    const auto updated = update_object(cluster, namespace_path(name), [&](picojson::object& settings) {
      const picojson::value before(settings);
      for (const auto& [member, value] : *changes) settings[member] = value;
      return may_take_steps(cluster, losses_of_namespace(cluster, before, picojson::value(settings)))
                 ? kOk
                 : kUsage;
    });
    if (const int* code = std::get_if<int>(&updated)) return *code;
    const auto& space = std::get<picojson::value>(updated);
    print_line(cluster.format() == Format::kJson
                   ? space.serialize()
                   : "namespace " + name + ": " + (is_true(space, "private") ? "private" : "not private") +
                         ", quota " + quota_text(space) + ", eviction " + text_of(space, "eviction") +
                         ", history " + shown_size(space, "history_bytes", "shared"));
  }
  return kOk;
}

struct NamedGrantee {
  std::string kind;  // group, user or token
  std::string id;
  std::string shown;  // the kind, and the name as it was typed
};

std::variant<NamedGrantee, int> grantee_given(Cluster& cluster, const NamespaceGiven& given) {
  if (!given.group.empty()) return NamedGrantee{"group", given.group, "group " + given.group};
  if (given.user.empty() && given.token.empty()) {
    print_error("say whom it concerns: --group, --user or --token");
    return kUsage;
  }
  const bool is_user = !given.user.empty();
  const std::variant<std::string, int> id =
      is_user ? id_of_user(cluster, given.user) : id_of_token(cluster, given.token);
  if (const int* code = std::get_if<int>(&id)) return *code;
  const std::string kind = is_user ? "user" : "token";
  return NamedGrantee{kind, std::get<std::string>(id), kind + " " + given.user + given.token};
}

// Gives the grantee this access, or removes its grant if `access` is empty. Returns an exit code.
int change_grant(const NamedGrantee& grantee, const std::string& access, picojson::object& settings) {
  if (!settings["grants"].is<picojson::array>()) {
    print_error("only administrators may change grants");
    return kNotAllowed;
  }
  auto& grants = settings["grants"].get<picojson::array>();
  const auto at = std::ranges::find(grants, grantee.id,
                                    [&](const picojson::value& one) { return text_of(one, grantee.kind); });
  if (access.empty() && at == grants.end()) {
    print_error(grantee.shown + " has no grant in this namespace; patronusctl namespace show lists them");
    return kError;
  }
  const picojson::value grant(
      picojson::object{{grantee.kind, picojson::value(grantee.id)}, {"access", picojson::value(access)}});
  if (access.empty()) {
    grants.erase(at);
  } else if (at == grants.end()) {
    grants.push_back(grant);
  } else {
    *at = grant;
  }
  return kOk;
}

int update_grant(Cluster& cluster, const NamespaceGiven& given, const std::string& access) {
  const std::variant<NamedGrantee, int> found = grantee_given(cluster, given);
  if (const int* code = std::get_if<int>(&found)) return *code;
  const auto& grantee = std::get<NamedGrantee>(found);
  if (grantee.kind == "token" && access != "write") {
    for (const picojson::value& token : tokens_that_name(cluster, given.name)) {
      if (text_of(token, "id") == grantee.id)
        print_warning(grantee.shown + " names this namespace, and keeps the rights of its role " +
                      text_of(token, "role") + " there");
    }
  }
  const auto updated = update_object(cluster, namespace_path(given.name), [&](picojson::object& settings) {
    return change_grant(grantee, access, settings);
  });
  if (const int* code = std::get_if<int>(&updated)) return *code;
  const auto& space = std::get<picojson::value>(updated);
  if (cluster.format() == Format::kJson) {
    print_line(space.serialize());
    return kOk;
  }
  const std::string has = access.empty()     ? " has no grant in"
                          : access == "read" ? " may read"
                                             : " may read and write";
  print_line(grantee.shown + has + " the namespace " + given.name);
  flush_output();
  if (!is_true(space, "private"))
    print_warning("the namespace is not private, so all viewers and operators may read it too");
  if (!access.empty() && grantee.kind == "group" &&
      cluster.ask(get("/api/v1/groups/" + grantee.id)).status == 404)
    print_warning("there is no such group yet; patronusctl group add " + grantee.id + " USER creates it");
  return kOk;
}

int grant_access(Cluster& cluster, const NamespaceGiven& given) {
  return update_grant(cluster, given, given.access);
}
int revoke_access(Cluster& cluster, const NamespaceGiven& given) { return update_grant(cluster, given, ""); }

// Says what would be deleted, and asks. Returns an exit code if nothing must be deleted.
std::optional<int> confirm_deletion(Cluster& cluster, const NamespaceGiven& given, bool with_settings) {
  const HttpReply reply = cluster.ask(get(namespace_path(given.name)));
  if (reply.status != 200) return explain(reply);
  const picojson::value space = json_of(reply);
  const std::string step = "delete " + keys_text(text_of(usage_of(space), "keys")) +
                           (with_settings ? " and all settings and grants" : "") + " of the namespace " +
                           given.name +
                           (with_settings && is_true(space, "private")
                                ? ", so that all viewers can read what is written there afterwards"
                                : "");
  if (given.dry_run) {
    print_plan(cluster, step);
    return kOk;
  }
  return may_go_on(cluster, step) ? std::nullopt : std::optional(kUsage);
}

int clear_namespace(Cluster& cluster, const NamespaceGiven& given) {
  if (const std::optional<int> code = confirm_deletion(cluster, given, false)) return *code;
  Question question = get(namespace_path(given.name) + "/clear");
  question.method = "POST";
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  const picojson::value done = json_of(reply);
  print_line(cluster.format() == Format::kJson
                 ? reply.body
                 : keys_text(text_of(done, "deleted")) + " deleted at revision " + text_of(done, "revision"));
  return kOk;
}

int remove_namespace(Cluster& cluster, const NamespaceGiven& given) {
  if (const std::optional<int> code = confirm_deletion(cluster, given, true)) return *code;
  Question question = get(namespace_path(given.name));
  question.method = "DELETE";
  apply_once(question);
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "deleted",
             "the keys, settings and grants of the namespace " + given.name + " are deleted");
  return kOk;
}

void add_setting_options(CLI::App* verb, NamespaceGiven& given) {
  auto* closed = verb->add_flag("--private", given.is_private,
                                "only administrators, its grants, and tokens that name it may use it");
  verb->add_flag("--public", given.is_public, "not private: viewers may read it, and operators write it")
      ->excludes(closed);
  verb->add_option(
      "--quota", given.quota,
      "what its keys may take, such as 64MiB; none: the cluster's quota, or with eviction half of it");
  verb->add_option("--eviction", given.eviction,
                   "oldest: a write that doesn't fit removes the keys that were written least recently; "
                   "expiring: those that expire soonest; none: it is refused")
      ->check(CLI::IsMember({"none", "expiring", "oldest"}));
  verb->add_option(
      "--history", given.history,
      "its own budget for changes, such as 8MiB; 0: it has no history; none: it shares a budget");
  verb->add_option("--preset", given.preset,
                   "kubernetes: private, no eviction, and a history of 256MiB for the five minutes that the "
                   "API server keeps; other options override it")
      ->check(CLI::IsMember({"kubernetes"}));
}

void add_grantee_options(CLI::App* verb, NamespaceGiven& given) {
  auto* group = verb->add_option("--group", given.group, "a group's name");
  auto* user = verb->add_option("--user", given.user, "a user's email address or id")->excludes(group);
  verb->add_option("--token", given.token,
                   "a token's name or id; your own token goes before the word namespace")
      ->excludes(group)
      ->excludes(user);
}

}  // namespace

void add_namespace_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<NamespaceGiven>();
  CLI::App* space = app.add_subcommand("namespace", "Who may use a namespace, and how much it may take.");
  space->require_subcommand(1);
  using Act = int (*)(Cluster&, const NamespaceGiven&);
  const auto add_verb = [&](const char* name, const char* about, Act act) {
    CLI::App* verb = space->add_subcommand(name, about);
    let_do(verb, connection, run, [given, act](Cluster& cluster) { return act(cluster, *given); });
    return verb;
  };
  const auto add_verb_on_one = [&](const char* name, const char* about, Act act) {
    CLI::App* verb = add_verb(name, about, act);
    verb->add_option("NAMESPACE", given->name)->required();
    return verb;
  };
  add_verb("list", "The namespaces that have keys or settings, and that you may read.", list_namespaces);
  add_verb_on_one("show", "The settings and usage of a namespace; for administrators also its grants.",
                  show_namespace);
  CLI::App* verb =
      add_verb("set", "Changes the settings that are given, and keeps the others.", set_namespaces);
  verb->add_option("NAMESPACE", given->names, "one or more")->required();
  add_setting_options(verb, *given);
  verb = add_verb_on_one("grant", "Lets a group, user or token use a namespace, whatever its role.",
                         grant_access);
  add_grantee_options(verb, *given);
  verb->add_option("--access", given->access, "read, or write, which includes read")
      ->check(CLI::IsMember({"read", "write"}))
      ->capture_default_str();
  add_grantee_options(add_verb_on_one("revoke", "Takes a grant back.", revoke_access), *given);
  add_verb_on_one("clear", "Deletes all keys of a namespace at once. Its settings and locks stay.",
                  clear_namespace)
      ->add_flag("--dry-run", given->dry_run, "says what would be deleted");
  add_verb_on_one("remove",
                  "Deletes the keys, settings and grants of a namespace. It is not private afterwards.",
                  remove_namespace)
      ->add_flag("--dry-run", given->dry_run, "says what would be deleted");
}

}  // namespace patronus::ctl
