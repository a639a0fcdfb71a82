// The verbs for tokens of programs: token add, list, revoke.
#include "io/patronusctl/commands.h"

#include <memory>
#include <string>
#include <vector>

#include "io/base/percent.h"
#include "io/base/time_text.h"
#include "io/config/duration.h"
#include "io/json/writer.h"
#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/verbs.h"

namespace patronus::ctl {
namespace {

struct Given {
  std::string id;
  std::string name;
  std::string role = "viewer";
  std::vector<std::string> namespaces;
  std::string expires;
};

int add_token(Cluster& cluster, const Given& given) {
  Question question;
  question.method = "POST";
  question.path = "/api/v1/tokens";
  question.body.emplace();
  json::Writer out(*question.body);
  out.begin_object().field("name", given.name).field("role", given.role);
  if (!given.namespaces.empty()) {
    out.begin_array("namespaces");
    for (const std::string& ns : given.namespaces) out.value(ns);
    out.end();
  }
  if (!given.expires.empty()) {
    // A number alone is more likely a year than seconds.
    const bool has_unit = given.expires.find_first_not_of("0123456789") != std::string::npos;
    const std::optional<Duration> life = has_unit ? parse_duration(given.expires) : std::nullopt;
    out.field("expires_at", life ? rfc3339(wall_now_ms() + in_ms(*life)) : given.expires);
  }
  out.finish();
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 201) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  // Standard output has the token alone, for T=$(patronusctl token add ...).
  const picojson::value token = json_of(reply);
  print_line(text_of(token, "token"));
  flush_output();
  print_error("this is the only time that the token is shown; its id is " + text_of(token, "id"));
  return kOk;
}

int list_tokens(Cluster& cluster) {
  return list_pages(cluster, "/api/v1/tokens", {"TOKEN", "NAME", "ROLE", "NAMESPACES", "CREATED", "EXPIRES"},
                    [](const picojson::value& token) -> std::vector<std::string> {
                      std::string namespaces;
                      for (const picojson::value& ns : array_of(token, "namespaces"))
                        namespaces += (namespaces.empty() ? "" : ", ") + ns.to_str();
                      return {text_of(token, "id"),         text_of(token, "name"),
                              text_of(token, "role"),       namespaces.empty() ? "everything" : namespaces,
                              text_of(token, "created_at"), text_of(token, "expires_at")};
                    });
}

int revoke_token(Cluster& cluster, const std::string& id) {
  Question question;
  question.method = "DELETE";
  question.path = "/api/v1/tokens/" + percent_encoded(id);
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "revoked", "token " + id + " is revoked");
  return kOk;
}

}  // namespace

void add_token_commands(CLI::App& app, const Connection& connection, std::function<int()>& run) {
  auto given = std::make_shared<Given>();
  CLI::App* token = app.add_subcommand("token", "Tokens with which programs log in; for administrators.");
  token->require_subcommand(1);
  let_do(token->add_subcommand("list", "All tokens, without their secrets."), connection, run, list_tokens);
  CLI::App* verb = token->add_subcommand("add", "Makes a token and prints it.");
  verb->add_option("NAME", given->name, "says what it is for")->required();
  verb->add_option("--role", given->role, "viewer, operator or admin")
      ->check(CLI::IsMember({"viewer", "operator", "admin"}))
      ->capture_default_str();
  verb->add_option("--namespace", given->namespaces,
                   "permits only keys in this namespace; may be repeated [everything that the role may do]")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  verb->add_option(
      "--expires", given->expires,
      "a date or time such as 2030-01-31 or 2030-01-31T12:00:00Z, or a duration such as 90d [never]");
  let_do(verb, connection, run, [given](Cluster& cluster) { return add_token(cluster, *given); });
  verb = token->add_subcommand("revoke", "Ends a token on every node.");
  verb->add_option("ID", given->id, "from token list")->required();
  let_do(verb, connection, run, [given](Cluster& cluster) { return revoke_token(cluster, given->id); });
}

}  // namespace patronus::ctl
