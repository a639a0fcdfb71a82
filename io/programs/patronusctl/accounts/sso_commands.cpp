// patronusctl sso: logins at an OpenID Connect provider.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

#include "io/base/json/writer.h"
#include "io/base/small_file.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/keys/consequences.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::ctl {
namespace {

constexpr const char* kSsoPath = "/api/v1/auth/sso";

struct SsoOption {
  enum class Kind : uint8_t { kText, kList, kSwitch, kFile, kDuration };
  const char* flag;
  const char* field;
  Kind kind;
  const char* help;
};
constexpr SsoOption kSsoOptions[] = {
    {"--issuer", "issuer", SsoOption::Kind::kText, "the provider's URL, such as https://accounts.google.com"},
    {"--client-id", "client_id", SsoOption::Kind::kText, "of the application that you have registered there"},
    {"--client-secret-file", "client_secret", SsoOption::Kind::kFile,
     "file of the client's secret [PATRONUS_CLIENT_SECRET, or typed]"},
    {"--admin-group", "admin_groups", SsoOption::Kind::kList,
     "its users are administrators; may be repeated"},
    {"--operator-group", "operator_groups", SsoOption::Kind::kList, "the same for operators"},
    {"--viewer-group", "viewer_groups", SsoOption::Kind::kList, "the same for viewers"},
    {"--member-group", "member_groups", SsoOption::Kind::kList, "the same for members"},
    {"--copy-group", "copied_groups", SsoOption::Kind::kList,
     "GROUP or GROUP=NAME: keep this group here, for grants and applications; may be repeated"},
    {"--email-claim", "email_claim", SsoOption::Kind::kText,
     "the claim that has the address, such as upn [email]"},
    {"--groups-claim", "groups_claim", SsoOption::Kind::kText, "the claim that has the groups [groups]"},
    {"--domain", "domains", SsoOption::Kind::kList,
     "admit accounts that are verified for it; may be repeated"},
    {"--admit-all", "admit_all", SsoOption::Kind::kSwitch,
     "admit everybody who has an account at the provider"},
    {"--default-role", "default_role", SsoOption::Kind::kText,
     "the first role of a user whom no group gives one [member]"},
    {"--accept-unverified-email", "accept_unverified_email", SsoOption::Kind::kSwitch,
     "although the provider says that it has not verified it"},
    {"--max-age", "max_age_seconds", SsoOption::Kind::kDuration,
     "then a session needs the provider again [12h]"},
    {"--name", "name", SsoOption::Kind::kText, "on the login page [the issuer's host]"},
    {"--scopes", "scopes", SsoOption::Kind::kText,
     "[openid email profile, and groups if needed and offered]"},
    {"--secret-in-body", "secret_in_body", SsoOption::Kind::kSwitch, "send it as client_secret_post"},
    {"--provider-ca", "ca", SsoOption::Kind::kFile,
     "file of the provider's private authority [the system's]"},
    {"--proxy", "proxy", SsoOption::Kind::kText,
     "URL of the proxy to the provider [https_proxy of each node]"}};

struct SsoGiven {
  struct Value {
    CLI::Option* option = nullptr;
    std::string text;
    std::vector<std::string> list;
    bool is_on = false;
  };
  std::map<std::string, Value> values;  // by field
  std::string public_url;
  bool has_no_secret = false;
  std::vector<std::string> unset;

  [[nodiscard]] bool has(const std::string& field) const { return values.at(field).option->count() > 0; }
};

std::string name_of_setting(const SsoOption& option) {
  const std::string name = std::string(option.flag).substr(2);
  return name.substr(0, name.find("-file"));
}

std::string shown_setting(const SsoOption& option, const picojson::value& settings) {
  const std::string text = text_of(settings, option.field);
  if (option.kind == SsoOption::Kind::kList) return comma_list(array_of(settings, option.field));
  if (option.kind == SsoOption::Kind::kDuration)
    return spell_duration(parse_duration(text).value_or(Duration{0}));
  if (option.kind == SsoOption::Kind::kFile && !settings.contains(option.field))
    return is_true(settings, "has_client_secret") ? "set" : "none";
  if (text.empty() || text == "false") return "-";
  return option.kind == SsoOption::Kind::kFile ? "set" : text;
}

int print_sso(const Cluster& cluster, const HttpReply& reply) {
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value settings = json_of(reply);
  Rows rows;
  for (const SsoOption& option : kSsoOptions) {
    if (const std::string text = shown_setting(option, settings); text != "-")
      rows.emplace_back(name_of_setting(option), text);
  }
  rows.emplace_back("redirect URI", text_of(settings, "redirect_uri"));
  rows.emplace_back("logout URI", text_of(settings, "logout_uri"));
  print_rows(rows);
  flush_output();
  if (!settings.get("redirect_uri").is<std::string>())
    print_warning("nobody can log in until you name the dashboard with sso set --public-url https://HOST");
  return kOk;
}

// Returns what is wrong.
std::optional<std::string> put_sso_option(json::Writer& out, const SsoOption& option,
                                          const SsoGiven::Value& value) {
  out.key(option.field);
  if (option.kind == SsoOption::Kind::kList) {
    out.begin_array();
    for (const std::string& one : value.list) out.value(one);
    out.end();
  } else if (option.kind == SsoOption::Kind::kSwitch) {
    out.value(value.is_on);
  } else if (option.kind == SsoOption::Kind::kDuration) {
    const int64_t seconds = in_ms(parse_duration(value.text).value_or(Duration{0})) / 1000;
    if (seconds < limits::kProviderSessionSecondsMin || seconds > limits::kProviderSessionSecondsMax)
      return "--max-age takes a duration from 2m to 30d, such as 8h";
    out.value(seconds);
  } else if (option.kind == SsoOption::Kind::kFile) {
    const std::variant<std::string, int> content =
        read_text_file(value.text, limits::kProviderAuthoritiesBytesMax);
    if (const int* error = std::get_if<int>(&content))
      return std::string(option.flag) + " " + value.text + ": " + std::generic_category().message(*error);
    out.value(std::get<std::string>(content));
  } else {
    out.value(value.text);
  }
  return std::nullopt;
}

// A new client has a new secret. Returns what is wrong.
std::optional<std::string> put_client_secret(json::Writer& out, const SsoGiven& given) {
  if (given.has("client_secret")) return std::nullopt;
  if (given.has_no_secret) {
    out.field("client_secret", "");
    return std::nullopt;
  }
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread changes the environment
  const char* variable = std::getenv("PATRONUS_CLIENT_SECRET");
  const bool has_variable = variable != nullptr && *variable != '\0';
  if (!has_variable && !given.has("client_id") && !given.has("issuer")) return std::nullopt;
  const std::optional<std::string> secret =
      has_variable ? variable : read_at_terminal("the client's secret, or nothing if it has none");
  if (!secret)
    return "there is no terminal to type the client's secret at; use --client-secret-file or "
           "--no-client-secret";
  out.field("client_secret", *secret);
  return std::nullopt;
}

HttpReply patch(Cluster& cluster, std::string path, std::string body) {
  Question question;
  question.method = "PATCH";
  question.path = std::move(path);
  question.body = std::move(body);
  question.is_safe_to_repeat = true;
  return cluster.ask(question);
}

// The user has typed flags, and not the names of fields.
int explain_sso(const HttpReply& reply) {
  const picojson::value problem = json_of(reply);
  if (array_of(problem, "errors").empty()) return explain(reply);
  for (const picojson::value& error : array_of(problem, "errors")) {
    std::string name = text_of(error, "field");
    for (const SsoOption& option : kSsoOptions) name = name == option.field ? option.flag : name;
    print_error(name + " " + text_of(error, "reason"));
  }
  return kError;
}

// Rules that were made for one provider may admit strangers at another.
bool may_change_issuer(Cluster& cluster, const SsoGiven& given) {
  const picojson::value present = json_of(cluster.ask(get(kSsoPath)));
  const std::string& issuer = given.values.at("issuer").text;
  if (!present.contains("issuer") || text_of(present, "issuer") == issuer) return true;
  std::string rules;
  for (const SsoOption& option : kSsoOptions) {
    const bool admits = option.kind == SsoOption::Kind::kList || name_of_setting(option) == "admit-all";
    const std::string text = shown_setting(option, present);
    if (admits && !given.has(option.field) && text != "-")
      rules += (rules.empty() ? "" : "; ") + name_of_setting(option) + " " + text;
  }
  return rules.empty() ||
         may_go_on(cluster, "admit the accounts of " + issuer + " by the rules that were made for " +
                                text_of(present, "issuer") + " (" + rules + ")");
}

// The given rules replace the present ones.
bool may_stop_copying(Cluster& cluster, const std::vector<std::string>& kept) {
  const auto group_of = [](const std::string& rule) { return rule.substr(rule.rfind('=') + 1); };
  const picojson::value present = json_of(cluster.ask(get(kSsoPath)));
  picojson::array left;
  for (const picojson::value& rule : array_of(present, "copied_groups")) {
    if (std::ranges::count(kept, group_of(rule.to_str()), group_of) == 0)
      left.emplace_back(group_of(rule.to_str()));
  }
  return left.empty() ||
         may_go_on(cluster, "take the provider's users out of these groups: " + comma_list(left));
}

int set_sso(Cluster& cluster, const SsoGiven& given) {
  std::string body;
  json::Writer out(body);
  out.begin_object();
  std::optional<std::string> fault;
  for (const SsoOption& option : kSsoOptions) {
    if (!fault && given.has(option.field)) fault = put_sso_option(out, option, given.values.at(option.field));
  }
  if (!fault) fault = put_client_secret(out, given);
  out.finish();
  if (!fault && body == "{}" && given.public_url.empty()) fault = "say what to set; see sso set --help";
  if (fault) {
    print_error(*fault);
    return kUsage;
  }
  if (given.has("issuer") && !may_change_issuer(cluster, given)) return kUsage;
  if (given.has("copied_groups") && !may_stop_copying(cluster, given.values.at("copied_groups").list))
    return kUsage;
  if (body != "{}") {
    if (const HttpReply reply = patch(cluster, kSsoPath, std::move(body)); reply.status != 200)
      return explain_sso(reply);
  }
  for (const std::string& rule : given.values.at("copied_groups").list)
    tell_grants_of_group(cluster, rule.substr(rule.rfind('=') + 1));
  if (!given.public_url.empty()) {
    std::string url;
    json::Writer(url).begin_object().field("public_url", given.public_url).finish();
    if (const HttpReply reply = patch(cluster, "/api/v1/cluster/config", url); reply.status != 200)
      return explain(reply);
  }
  return print_sso(cluster, cluster.ask(get(kSsoPath)));
}

int unset_sso(Cluster& cluster, const std::vector<std::string>& names) {
  if (std::ranges::count(names, "copy-group") > 0 && !may_stop_copying(cluster, {})) return kUsage;
  std::string body;
  json::Writer out(body);
  out.begin_object();
  for (const SsoOption& option : kSsoOptions) {
    if (std::ranges::count(names, name_of_setting(option)) > 0) out.key(option.field).null();
  }
  out.finish();
  const HttpReply reply = patch(cluster, kSsoPath, std::move(body));
  return reply.status == 200 ? print_sso(cluster, reply) : explain_sso(reply);
}

// Each node has its own way to the provider. Nodes with the same result share a line.
int test_sso(Cluster& cluster) {
  const HttpReply status = cluster.ask(get("/api/v1/cluster/status"));
  if (status.status != 200) return explain(status);
  const picojson::value known = json_of(status);
  std::vector<std::string> queries;
  for (const picojson::value& node : array_of(known, "nodes")) {
    if (is_true(node, "healthy")) {
      queries.push_back("?node=" + text_of(node, "id"));
    } else {
      print_warning("node " + text_of(node, "id") + " is down, and not tested");
    }
  }
  if (queries.empty()) queries.emplace_back();
  picojson::array results;
  Table rows;
  bool is_ok = true;
  for (const std::string& query : queries) {
    Question question = get(std::string(kSsoPath) + "/test" + query);
    question.method = "POST";
    question.is_safe_to_repeat = true;
    const HttpReply reply = cluster.ask(question);
    if (reply.status != 200) return explain(reply);
    const picojson::value& result = results.emplace_back(json_of(reply));
    is_ok = is_ok && is_true(result, "ok");
    for (const picojson::value& check : array_of(result, "checks")) {
      const std::vector<std::string> row{text_of(check, "name"), text_of(check, "result"),
                                         text_of(check, "detail")};
      auto same = std::ranges::find_if(
          rows, [&](const auto& one) { return std::equal(row.begin(), row.end(), one.begin()); });
      if (same == rows.end()) same = rows.insert(same, {row[0], row[1], row[2], ""});
      same->back() += (same->back().empty() ? "" : ", ") + text_of(result, "node");
    }
  }
  if (cluster.format() == Format::kJson) {
    const picojson::object all{{"ok", picojson::value(is_ok)}, {"nodes", picojson::value(results)}};
    print_line(picojson::value(all).serialize());
  } else {
    Rows lines;
    for (const auto& row : rows) lines.emplace_back(row[1], row[0] + " (" + row[3] + "): " + row[2]);
    print_rows(lines);
  }
  return is_ok ? kOk : kError;
}

int remove_sso(Cluster& cluster) {
  if (!may_go_on(cluster, "remove the provider, so that its users can't log in again")) return kUsage;
  Question question = get(kSsoPath);
  question.method = "DELETE";
  question.is_safe_to_repeat = true;
  if (const HttpReply reply = cluster.ask(question); reply.status != 204) return explain(reply);
  print_done(cluster, "deleted",
             "no provider is set; its users stay, and their sessions last until their maximum age");
  return kOk;
}

}  // namespace

void add_sso_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<SsoGiven>();
  CLI::App* sso = app.add_subcommand("sso", "Login at an OpenID Connect provider; for administrators.");
  sso->require_subcommand(1);
  CLI::App* verb = sso->add_subcommand("set", "Sets the provider, or changes the settings that are given.");
  std::vector<std::string> names;
  for (const SsoOption& one : kSsoOptions) {
    names.push_back(name_of_setting(one));
    SsoGiven::Value& value = given->values[one.field];
    value.option = one.kind == SsoOption::Kind::kSwitch ? verb->add_flag(one.flag, value.is_on, one.help)
                   : one.kind == SsoOption::Kind::kList
                       ? verb->add_option(one.flag, value.list, one.help)->allow_extra_args(false)
                       : verb->add_option(one.flag, value.text, one.help);
  }
  verb->add_flag("--no-client-secret", given->has_no_secret, "for a public client");
  verb->add_option("--public-url", given->public_url, "where browsers find the dashboard; sets public_url");
  let_do(verb, connection, run, [given](Cluster& cluster) { return set_sso(cluster, *given); });
  verb = sso->add_subcommand("unset", "Gives settings their defaults.");
  verb->add_option("NAME", given->unset, "as in sso show")
      ->required()
      ->check(CLI::IsMember(names).description(""));
  let_do(verb, connection, run, [given](Cluster& cluster) { return unset_sso(cluster, given->unset); });
  let_do(sso->add_subcommand("show", "The settings, and the addresses to register at the provider."),
         connection, run, [](Cluster& cluster) { return print_sso(cluster, cluster.ask(get(kSsoPath))); });
  let_do(sso->add_subcommand("test", "Tries the provider from each node, and says what is wrong."),
         connection, run, test_sso);
  let_do(sso->add_subcommand("remove", "Removes the provider."), connection, run, remove_sso);
}

}  // namespace patronus::ctl
