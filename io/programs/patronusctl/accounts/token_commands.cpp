// The verbs for tokens of programs: token add, list, revoke, certificate.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/api_token.h"
#include "io/base/json/writer.h"
#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/accounts/token_certificate.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/settings.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/consequences.h"

namespace patronus::ctl {
namespace {

struct Given {
  std::string id;
  std::string name;
  std::string role = "viewer";
  std::vector<std::string> namespaces;
  std::vector<std::string> hosts;
  std::string redis;
  std::string etcd;
  bool is_private = false;
  std::string expires;
  std::string out;
};

HttpReply ask_to_revoke(Cluster& cluster, const std::string& id) {
  Question question;
  question.method = "DELETE";
  question.path = "/api/v1/tokens/" + percent_encoded(id);
  question.is_safe_to_repeat = true;
  return cluster.ask(question);
}

// Makes all namespaces of the token private, and keeps their other settings. Returns an exit code.
int make_private(Cluster& cluster, const Given& given) {
  std::vector<std::string> names = given.namespaces;
  for (int64_t number = 0; !given.redis.empty() && number < limits::kRedisDatabases; ++number)
    names.push_back(redis_database(given.redis, number));
  if (!given.etcd.empty()) names.push_back(given.etcd);
  for (const std::string& name : names) {
    const auto updated = update_object(cluster, namespace_path(name), [](picojson::object& settings) {
      settings["private"] = picojson::value(true);
      return kOk;
    });
    if (const int* code = std::get_if<int>(&updated)) return *code;
  }
  return kOk;
}

Question token_request(const Given& given) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/tokens";
  question.body.emplace();
  json::Writer out(*question.body);
  out.begin_object().field("name", given.name).field("role", given.role);
  for (const auto& [field, items] : {std::pair("namespaces", &given.namespaces), {"hosts", &given.hosts}}) {
    if (items->empty()) continue;
    out.begin_array(field);
    for (const std::string& item : *items) out.value(item);
    out.end();
  }
  if (!given.redis.empty()) out.field("redis_namespace", given.redis);
  if (!given.etcd.empty()) out.field("etcd_namespace", given.etcd);
  if (!given.expires.empty()) {
    // A number alone is more likely a year than seconds.
    const bool has_unit = given.expires.find_first_not_of("0123456789") != std::string::npos;
    const std::optional<Duration> life = has_unit ? parse_duration(given.expires) : std::nullopt;
    out.field("expires_at", life ? rfc3339(wall_now_ms() + in_ms(*life)) : given.expires);
  }
  out.finish();
  return question;
}

// A name stands for 16 namespaces, and some of those may be another program's.
void warn_of_used_databases(Cluster& cluster, const std::string& name, const picojson::array& tokens) {
  if (std::ranges::any_of(tokens, [&](const auto& one) { return text_of(one, "redis_namespace") == name; }))
    return;
  for (int64_t number = 1; number < limits::kRedisDatabases; ++number) {
    const std::string ns = redis_database(name, number);
    const picojson::value space = json_of(cluster.ask(get(namespace_path(ns))));
    if (is_true(space, "private") || (space.contains("usage") && text_of(space.get("usage"), "keys") != "0"))
      print_warning("the namespace " + ns + " exists already, and is this token's Redis database " +
                    std::to_string(number));
  }
}

int add_token(Cluster& cluster, const Given& given) {
  if (given.is_private && given.namespaces.empty() && given.redis.empty() && given.etcd.empty()) {
    print_error("--private needs namespaces to make private; add --namespace, --redis or --etcd");
    return kUsage;
  }
  const picojson::array others =
      given.redis.empty() ? picojson::array() : visible_items(cluster, "/api/v1/tokens");
  const HttpReply reply = cluster.ask(token_request(given));
  if (reply.status != 201) return explain(reply);
  if (!given.redis.empty()) warn_of_used_databases(cluster, given.redis, others);
  const picojson::value token = json_of(reply);
  const bool is_limited = !given.namespaces.empty() || !given.redis.empty() || !given.etcd.empty();
  if (given.role == "member" && !is_limited &&
      !(token.contains("hosts") && token.get("hosts").is<picojson::array>()))
    print_warning("this token passes the login of every application; replace it once all nodes are upgraded");
  // No program must start with this token while its keys are open to others.
  if (const int code = given.is_private ? make_private(cluster, given) : kOk; code != kOk) {
    const std::string id = text_of(token, "id");
    print_error(
        "not all namespaces could be made private, so the token is not shown; " +
        (ask_to_revoke(cluster, id).status == 204 ? "it is revoked" : "run patronusctl token revoke " + id));
    return code;
  }
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  // Standard output has the token alone, for T=$(patronusctl token add ...).
  print_line(text_of(token, "token"));
  flush_output();
  print_error("this is the only time that the token is shown; its id is " + text_of(token, "id"));
  return kOk;
}

std::string scope_text(const picojson::value& token) {
  picojson::array names = array_of(token, "namespaces");
  if (token.contains("redis_namespace") && token.get("redis_namespace").is<std::string>())
    names.emplace_back(text_of(token, "redis_namespace") + " (its Redis databases)");
  if (token.contains("etcd_namespace") && token.get("etcd_namespace").is<std::string>())
    names.emplace_back(text_of(token, "etcd_namespace") + " (its etcd keys)");
  const picojson::array& hosts = array_of(token, "hosts");
  return (text_of(token, "role") == "member" ? "by grants"
          : names.empty()                    ? "everything"
                                             : comma_list(names)) +
         (hosts.empty() ? "" : "; passes at " + comma_list(hosts));
}

int list_tokens(Cluster& cluster) {
  return list_pages(cluster, "/api/v1/tokens",
                    {"TOKEN", "NAME", "ROLE", "NAMESPACES", "CREATED", "EXPIRES", "LAST USED"},
                    [](const picojson::value& token) -> std::vector<std::string> {
                      return {text_of(token, "id"),          text_of(token, "name"),
                              text_of(token, "role"),        scope_text(token),
                              text_of(token, "created_at"),  text_of(token, "expires_at"),
                              text_of(token, "last_used_at")};
                    });
}

// A name that overlaps with another one gets a new token only while it has one.
void warn_of_lost_name(const picojson::value& token, const picojson::array& tokens) {
  const std::string name = text_of(token, "redis_namespace");
  const auto has_name = [&](const auto& one) { return text_of(one, "redis_namespace") == name; };
  if (std::ranges::count_if(tokens, has_name) > 1) return;
  for (const picojson::value& one : tokens) {
    const std::string other = text_of(one, "redis_namespace");
    for (int64_t number = 1; number < limits::kRedisDatabases; ++number) {
      if (redis_database(name, number) != other && redis_database(other, number) != name) continue;
      return print_warning("without this token, no other can get the name " + name +
                           ", which overlaps with " + other + "; add its successor first");
    }
  }
}

int revoke_token(Cluster& cluster, const std::string& id) {
  const picojson::array tokens = visible_items(cluster, "/api/v1/tokens");
  for (const picojson::value& token : tokens) {
    if (text_of(token, "id") != id) continue;
    warn_of_lost_name(token, tokens);
    const std::string used = text_of(token, "last_used_at");
    if (!may_go_on(cluster, "revoke the token " + text_of(token, "name") +
                                (used == "-" ? "" : ", which was last used at " + used)))
      return kUsage;
  }
  const HttpReply reply = ask_to_revoke(cluster, id);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "revoked", "token " + id + " is revoked");
  return kOk;
}

}  // namespace

void add_token_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<Given>();
  CLI::App* token = app.add_subcommand("token", "Tokens with which programs log in; for administrators.");
  token->require_subcommand(1);
  let_do(token->add_subcommand("list", "All tokens, without their secrets."), connection, run, list_tokens);
  for (const auto& [name, about] :
       {std::pair("add", "Makes a token and prints it."), std::pair("create", "The same as add.")}) {
    CLI::App* verb = token->add_subcommand(name, about);
    verb->add_option("NAME", given->name, "says what it is for")->required();
    verb->add_option("--role", given->role, "member, viewer, operator or admin")
        ->check(CLI::IsMember({"member", "viewer", "operator", "admin"}))
        ->capture_default_str();
    verb->add_option("--namespace", given->namespaces,
                     "permits only keys in this namespace; may be repeated [everything that the role may do]")
        ->expected(1)
        ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    verb->add_option("--host", given->hosts,
                     "it passes the login of the application at this host; may be repeated [none for the "
                     "role member, otherwise all]")
        ->allow_extra_args(false);
    verb->add_option("--redis", given->redis,
                     "gives it 16 Redis databases of its own, the namespaces NAME and NAME-1 to NAME-15, and "
                     "permits only these and those of --namespace")
        ->type_name("NAME");
    verb->add_option("--etcd", given->etcd,
                     "gives it this namespace for etcd's API instead of the shared one, and permits only "
                     "that and the others that it names")
        ->type_name("NAME");
    verb->add_flag("--private", given->is_private, "makes all these namespaces private");
    verb->add_option(
        "--expires", given->expires,
        "a date or time such as 2030-01-31 or 2030-01-31T12:00:00Z, or a duration such as 90d [never]");
    let_do(verb, connection, run, [given](Cluster& cluster) { return add_token(cluster, *given); });
  }
  CLI::App* verb = token->add_subcommand("revoke", "Ends a token on every node.");
  verb->add_option("ID", given->id, "from token list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return revoke_token(cluster, given->id); });
  verb = token->add_subcommand("certificate",
                               "Makes a client certificate that stands for a token in etcd's gRPC API, and "
                               "ends with it. Its key never leaves this machine.");
  verb->add_option("NAME", given->name, "the token's name or id")->required();
  verb->add_option("--out", given->out, "writes PATH.crt and PATH.key [the token's name]")->type_name("PATH");
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return make_token_certificate(cluster, given->name, given->out); });
}

}  // namespace patronus::ctl
