// patronusctl user: manages the users who may log in.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "io/base/json/writer.h"
#include "io/base/percent.h"
#include "io/base/values/duration.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/limits.h"

namespace patronus::ctl {
namespace {

std::string state_of_user(const picojson::value& user) {
  if (is_true(user, "disabled")) return "disabled";
  const bool is_invited = user.contains("invited_until") && !user.get("invited_until").is<picojson::null>();
  return is_invited ? "invited until " + text_of(user, "invited_until") : "active";
}

std::string login_of_user(const picojson::value& user) {
  if (text_of(user, "provider") != "-") return "provider";
  if (is_true(user, "lacks_factor")) return "password, lacks a factor";
  return array_of(user, "factors").empty() ? "password"
                                           : "password, " + comma_list(array_of(user, "factors"));
}

int list_users(Cluster& cluster) {
  return list_pages(cluster, "/api/v1/users", {"USER", "EMAIL", "NAME", "ROLE", "STATE", "GROUPS", "LOGIN"},
                    [](const picojson::value& user) -> std::vector<std::string> {
                      return {text_of(user, "id"),   text_of(user, "email"),
                              text_of(user, "name"), text_of(user, "role"),
                              state_of_user(user),   comma_list(array_of(user, "groups")),
                              login_of_user(user)};
                    });
}

struct NewUser {
  std::string email;
  std::string name;
  std::string role = "viewer";
};

int add_user(Cluster& cluster, const NewUser& user) {
  std::variant<Typed, std::string> typed = read_new_password("password of the new user " + user.email);
  if (const auto* fault = std::get_if<std::string>(&typed)) {
    print_error(*fault);
    return kUsage;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/users";
  question.body.emplace();
  json::Writer(*question.body)
      .begin_object()
      .field("email", user.email)
      .field("name", user.name.empty() ? user.email : user.name)
      .field("role", user.role)
      .field("password", std::get<Typed>(typed).password)
      .finish();
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 201) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line("user " + user.email + " is " + user.role + ", with the id " + text_of(json_of(reply), "id"));
  }
  return kOk;
}

// A new password doesn't lock out somebody who has added a passkey.
void warn_of_factors(const picojson::value& user) {
  if (array_of(user, "factors").empty()) return;
  flush_output();
  print_warning("the user keeps the factors " + comma_list(array_of(user, "factors")) +
                "; if somebody else may have had the account, also run user reset-factors");
}

// Prints only the link to standard output. `invitee` is null if the user exists.
int ask_for_link(Cluster& cluster, std::string path, const NewUser* invitee, const std::string& expires) {
  // A number alone would be read as seconds.
  const bool has_unit = expires.find_first_not_of("0123456789") != std::string::npos;
  const Duration life = has_unit ? parse_duration(expires).value_or(Duration{0}) : Duration{0};
  const int64_t seconds = in_ms(life) / 1000;
  if (seconds < 1 || seconds > limits::kInvitationSecondsMax) {
    print_error("--expires takes a duration of up to 30d, such as 12h or 7d");
    return kUsage;
  }
  Question question;
  question.method = "POST";
  question.path = std::move(path);
  json::Writer out(question.body.emplace());
  out.begin_object().field("ttl_seconds", seconds);
  if (invitee != nullptr) {
    out.field("email", invitee->email).field("role", invitee->role);
    out.field("name", invitee->name.empty() ? invitee->email : invitee->name);
  }
  out.finish();
  const HttpReply reply = cluster.ask(question);
  const picojson::value made = json_of(reply);
  if (reply.status != 201) {
    const int code = explain(reply);
    if (text_of(made, "code") == "email_taken") print_error("user reset gives that user a new link");
    return code;
  }
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const bool has_url = made.get("url").is<std::string>();
  print_line(has_url ? text_of(made, "url")
                     : cluster.endpoints().front() + "/#/invitation/" + text_of(made, "token"));
  flush_output();
  print_error("send this link to " + text_of(made.get("user"), "email") + "; it works once, until " +
              text_of(made, "expires_at"));
  if (!has_url) print_error("if browsers use another address, name it with config set public_url");
  warn_of_factors(made.get("user"));
  return kOk;
}

int reset_user(Cluster& cluster, const std::string& user, const std::string& expires) {
  const std::variant<std::string, int> id = id_of_user(cluster, user);
  if (const int* code = std::get_if<int>(&id)) return *code;
  if (!may_go_on(cluster, "withdraw the password and end the sessions of " + user)) return kUsage;
  return ask_for_link(cluster, "/api/v1/users/" + percent_encoded(std::get<std::string>(id)) + "/invitation",
                      nullptr, expires);
}

// Sends a change of a user, and says what it means.
int change_user(Cluster& cluster, const std::string& user, std::string body, const std::string& meaning) {
  const bool sets_password = body.starts_with(R"({"password")");
  const std::variant<std::string, int> id = id_of_user(cluster, user);
  if (const int* code = std::get_if<int>(&id)) return *code;
  Question question;
  question.method = "PUT";
  question.path = "/api/v1/users/" + percent_encoded(std::get<std::string>(id));
  question.body = std::move(body);
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line("user " + text_of(json_of(reply), "email") + " " + meaning);
  }
  if (sets_password) warn_of_factors(json_of(reply));
  return kOk;
}

int set_password(Cluster& cluster, const std::string& user) {
  std::variant<Typed, std::string> typed = read_new_password("new password of " + user);
  if (const auto* fault = std::get_if<std::string>(&typed)) {
    print_error(*fault);
    return kUsage;
  }
  std::string body;
  json::Writer(body).begin_object().field("password", std::get<Typed>(typed).password).finish();
  return change_user(cluster, user, std::move(body), "has a new password; all their sessions have ended");
}

int set_role(Cluster& cluster, const std::string& user, const std::string& role) {
  std::string body;
  json::Writer(body).begin_object().field("role", role).finish();
  return change_user(cluster, user, std::move(body), "is " + role + " now");
}

int set_disabled(Cluster& cluster, const std::string& user, bool disabled) {
  std::string body;
  json::Writer(body).begin_object().field("disabled", disabled).finish();
  return change_user(cluster, user, std::move(body),
                     disabled ? "is disabled, and all their sessions have ended" : "may log in again");
}

int remove_user(Cluster& cluster, const std::string& user) {
  const std::variant<std::string, int> id = id_of_user(cluster, user);
  if (const int* code = std::get_if<int>(&id)) return *code;
  if (!may_go_on(cluster, "delete user " + user)) return kUsage;
  Question question;
  question.method = "DELETE";
  question.path = "/api/v1/users/" + percent_encoded(std::get<std::string>(id));
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 204) return explain(reply);
  print_done(cluster, "deleted", "user " + user + " is gone, and all their sessions");
  return kOk;
}

int reset_factors(Cluster& cluster, const std::string& user) {
  const std::variant<std::string, int> id = id_of_user(cluster, user);
  if (const int* code = std::get_if<int>(&id)) return *code;
  if (!may_go_on(cluster, "remove the second factors and end the sessions of " + user)) return kUsage;
  Question question;
  question.method = "DELETE";
  question.path = "/api/v1/users/" + percent_encoded(std::get<std::string>(id)) + "/factors";
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_line("user " + text_of(json_of(reply), "email") +
               " has no second factor; all their sessions have ended");
  }
  return kOk;
}

struct UserGiven {
  std::string user;
  std::string role;
  NewUser added;
  std::string expires = "7d";
};

CLI::App* add_verb_for_new_user(CLI::App* group, const char* name, const char* description, NewUser& user) {
  CLI::App* verb = group->add_subcommand(name, description);
  verb->add_option("EMAIL", user.email)->required();
  verb->add_option("--name", user.name, "[the email address]");
  verb->add_option("--role", user.role, "member, viewer, operator or admin")
      ->check(CLI::IsMember({"member", "viewer", "operator", "admin"}))
      ->capture_default_str();
  return verb;
}

// A verb about one user.
CLI::App* add_verb_on_user(CLI::App* group, const char* name, const char* description,
                           const std::shared_ptr<UserGiven>& given) {
  CLI::App* verb = group->add_subcommand(name, description);
  verb->add_option("USER", given->user, "the email address, or the id from user list")->required();
  return verb;
}

}  // namespace

void add_user_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<UserGiven>();
  CLI::App* user = app.add_subcommand("user", "Who may log in; for administrators.");
  user->require_subcommand(1);
  let_do(user->add_subcommand("list", "All users."), connection, run, list_users);
  CLI::App* verb =
      add_verb_for_new_user(user, "add", "Makes a user; the password as with login.", given->added);
  let_do(verb, connection, run, [given](Cluster& cluster) { return add_user(cluster, given->added); });
  verb = add_verb_for_new_user(
      user, "invite", "Makes a user, and prints a link with which they choose a password.", given->added);
  verb->add_option("--expires", given->expires, "how long the link works")->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) {
    return ask_for_link(cluster, "/api/v1/users/invitations", &given->added, given->expires);
  });
  verb = add_verb_on_user(
      user, "reset", "Replaces a user's password or link by a new link, and ends their sessions.", given);
  verb->add_option("--expires", given->expires, "how long the link works")->capture_default_str();
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return reset_user(cluster, given->user, given->expires); });
  verb = add_verb_on_user(
      user, "reset-factors",
      "Removes a user's passkeys, authenticator app and recovery codes, and ends their sessions.", given);
  let_do(verb, connection, run, [given](Cluster& cluster) { return reset_factors(cluster, given->user); });

  verb = add_verb_on_user(user, "password",
                          "Sets a user's password, typed as with login, and ends their sessions.", given);
  let_do(verb, connection, run, [given](Cluster& cluster) { return set_password(cluster, given->user); });
  verb = add_verb_on_user(user, "role", "Gives a user another role, at once and in all sessions.", given);
  verb->add_option("ROLE", given->role, "member, viewer, operator or admin")
      ->required()
      ->check(CLI::IsMember({"member", "viewer", "operator", "admin"}));
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return set_role(cluster, given->user, given->role); });
  verb = add_verb_on_user(user, "disable", "Ends a user's sessions and refuses new ones.", given);
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return set_disabled(cluster, given->user, true); });
  verb = add_verb_on_user(user, "enable", "Lets a disabled user log in again.", given);
  let_do(verb, connection, run,
         [given](Cluster& cluster) { return set_disabled(cluster, given->user, false); });
  verb = add_verb_on_user(user, "remove", "Deletes a user and ends their sessions.", given);
  let_do(verb, connection, run, [given](Cluster& cluster) { return remove_user(cluster, given->user); });
}

}  // namespace patronus::ctl
