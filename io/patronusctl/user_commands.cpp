// patronusctl user: manages the users who may log in.
#include "io/patronusctl/commands.h"

#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "io/base/percent.h"
#include "io/json/writer.h"
#include "io/patronusctl/accounts.h"
#include "io/patronusctl/base/exit_codes.h"
#include "io/patronusctl/password_prompt.h"
#include "io/patronusctl/verbs.h"

namespace patronus::ctl {
namespace {

int list_users(Cluster& cluster) {
  return list_pages(cluster, "/api/v1/users", {"USER", "EMAIL", "NAME", "ROLE", "STATE", "GROUPS"},
                    [](const picojson::value& user) -> std::vector<std::string> {
                      return {text_of(user, "id"),
                              text_of(user, "email"),
                              text_of(user, "name"),
                              text_of(user, "role"),
                              text_of(user, "disabled") == "true" ? "disabled" : "active",
                              comma_list(array_of(user, "groups"))};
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

// Sends a change of a user, and says what it means.
int change_user(Cluster& cluster, const std::string& user, std::string body, const std::string& meaning) {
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

struct UserGiven {
  std::string user;
  std::string role;
  NewUser added;
};

// A verb about one user.
CLI::App* add_verb_on_user(CLI::App* group, const char* name, const char* description,
                           const std::shared_ptr<UserGiven>& given) {
  CLI::App* verb = group->add_subcommand(name, description);
  verb->add_option("USER", given->user, "the email address, or the id from user list")->required();
  return verb;
}

}  // namespace

void add_user_commands(CLI::App& app, const Connection& connection, std::function<int()>& run) {
  auto given = std::make_shared<UserGiven>();
  CLI::App* user = app.add_subcommand("user", "Who may log in; for administrators.");
  user->require_subcommand(1);
  let_do(user->add_subcommand("list", "All users."), connection, run, list_users);
  CLI::App* verb = user->add_subcommand("add", "Makes a user; the password as with login.");
  verb->add_option("EMAIL", given->added.email)->required();
  verb->add_option("--name", given->added.name, "[the email address]");
  verb->add_option("--role", given->added.role, "member, viewer, operator or admin")
      ->check(CLI::IsMember({"member", "viewer", "operator", "admin"}))
      ->capture_default_str();
  let_do(verb, connection, run, [given](Cluster& cluster) { return add_user(cluster, given->added); });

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
