// patronusctl user: manages the users who may log in.
#include "io/programs/patronusctl/client/commands.h"

#include <string>
#include <vector>

#include "io/base/values/duration.h"
#include "io/contract/accounts/access_reports.h"
#include "io/contract/accounts/users.h"
#include "io/programs/patronusctl/accounts/access_commands.h"
#include "io/programs/patronusctl/accounts/accounts.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/password_prompt.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/protocols/auth/limits.h"

namespace patronus::ctl {
namespace {

struct UserGiven {
  std::string user;
  std::string name;
  std::string role = "viewer";
  std::string expires = "7d";
  std::string username;
  bool revokes_tokens = false;

  [[nodiscard]] const std::string& name_or_email() const { return name.empty() ? user : name; }
};

std::string state_of_user(const contract::User& user) {
  if (user.disabled) return "disabled";
  return user.invited_until.unix_ms != 0 ? "invited until " + shown(user.invited_until) : "active";
}

std::string login_of_user(const contract::User& user) {
  if (!user.provider.empty()) return "provider";
  if (user.lacks_factor) return "password, lacks a factor";
  return user.factors.empty() ? "password" : "password, " + shown(user.factors);
}

int list_users(Cluster& cluster) {
  return print_list(cluster, to(contract::kListUsers), [](const contract::User& user) {
    return Rows{{"USER", user.id},
                {"EMAIL", user.email},
                {"NAME", user.name},
                {"ROLE", user.role},
                {"STATE", state_of_user(user)},
                {"GROUPS", shown(user.groups)},
                {"LOGIN", login_of_user(user)},
                {"USERNAME", shown(user.username)}};
  });
}

int add_user(Cluster& cluster, const UserGiven& given) {
  const std::string password = read_new_password("password of the new user " + given.user);
  const auto user =
      call(cluster, to(contract::kCreateUser)
                        .with({given.user, given.name_or_email(), given.role, password, given.username}));
  return tell(cluster, user,
              "user " + given.user + " is " + given.role + ", with the id " + user->id +
                  (user->username.empty() ? "" : " and the username " + user->username));
}

// A new password doesn't lock out somebody who has added a passkey.
void warn_of_factors(const contract::User& user) {
  if (user.factors.empty()) return;
  flush_output();
  print_warning("the user keeps the factors " + shown(user.factors) +
                "; if somebody else may have had the account, also run user reset-factors");
}

int64_t seconds_of_link(const std::string& expires) {
  // A number alone would be read as seconds.
  const bool has_unit = expires.find_first_not_of("0123456789") != std::string::npos;
  const Duration life = has_unit ? parse_duration(expires).value_or(Duration{0}) : Duration{0};
  const int64_t seconds = in_ms(life) / 1000;
  if (seconds < 1 || seconds > limits::kInvitationSecondsMax)
    throw Stop{kUsage, "--expires takes a duration of up to 30d, such as 12h or 7d"};
  return seconds;
}

// Prints only the link to standard output.
int print_link(const Cluster& cluster, const Answer<contract::UserInvitation>& made) {
  if (made.status != 201)
    throw Stop{explain(made),
               problem_of(made).code == "email_taken" ? "user reset gives that user a new link" : ""};
  const bool has_url = !made->url.empty();
  tell(cluster, made, has_url ? made->url : cluster.endpoints().front() + "/#/invitation/" + made->token);
  if (cluster.format() == Format::kJson) return kOk;
  flush_output();
  print_error("send this link to " + made->user.email + "; it works once, until " + shown(made->expires_at));
  if (!has_url) print_error("if browsers use another address, name it with config set public_url");
  warn_of_factors(made->user);
  return kOk;
}

int invite_user(Cluster& cluster, const UserGiven& given) {
  const contract::Invitee user{given.user, given.name_or_email(), given.role, seconds_of_link(given.expires),
                               given.username};
  return print_link(cluster, attempt(cluster, to(contract::kInviteUser).with(user)));
}

int reset_user(Cluster& cluster, const UserGiven& given) {
  auto request = to(contract::kInviteAgain, user_id(cluster, given.user));
  if (!may_go_on(cluster, "withdraw the password and end the sessions of " + given.user)) return kUsage;
  return print_link(cluster, attempt(cluster, request.with({seconds_of_link(given.expires)})));
}

// Sends a change of a user, and says what it means.
int change_user(Cluster& cluster, const UserGiven& given, const contract::UserChange& change,
                const std::string& meaning) {
  const auto user =
      call(cluster, to(contract::kChangeUser, user_id(cluster, given.user)).with(change).repeatable());
  tell(cluster, user, "user " + user->email + " " + meaning);
  if (change.password) warn_of_factors(*user);
  return kOk;
}

int set_password(Cluster& cluster, const UserGiven& given) {
  const std::string password = read_new_password("new password of " + given.user);
  return change_user(cluster, given, {.password = password},
                     "has a new password; all their sessions have ended");
}

int set_role(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.role = given.role}, "is " + given.role + " now");
}

int set_username(Cluster& cluster, const UserGiven& given) {
  if (given.username.empty()) throw Stop{kUsage, "the username must not be empty"};
  return change_user(
      cluster, given, {.username = given.username},
      "has the username " + given.username + "; rename their accounts in your applications too");
}

int show_access(Cluster& cluster, const UserGiven& given) { return show_user_access(cluster, given.user); }

int disable_user(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.disabled = true}, "is disabled, and all their sessions have ended");
}

int enable_user(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.disabled = false}, "may log in again");
}

struct RemovedUser {
  bool deleted = true;
  std::vector<contract::ListedToken> created_tokens = {};
  bool tokens_revoked = false;

  contract::Object table() {
    return {{"deleted", deleted}, {"created_tokens", created_tokens}, {"tokens_revoked", tokens_revoked}};
  }
};

std::vector<contract::ListedToken> tokens_created_by(Cluster& cluster, const std::string& id) {
  const auto report = attempt(cluster, to(contract::kGetUserAccess, id).query("limit", "1"));
  if (is_success(report)) return report->created_tokens;
  // Earlier releases have no such report.
  std::vector<contract::ListedToken> tokens = items_of(cluster, to(contract::kListTokens));
  std::erase_if(tokens, [&](const contract::ListedToken& one) { return one.created_by != id; });
  return tokens;
}

int remove_user(Cluster& cluster, const UserGiven& given) {
  const std::string id = user_id(cluster, given.user);
  const RemovedUser removed{.created_tokens = tokens_created_by(cluster, id),
                            .tokens_revoked = given.revokes_tokens};
  std::vector<std::string> tokens;
  tokens.reserve(removed.created_tokens.size());
  for (const contract::ListedToken& one : removed.created_tokens)
    tokens.push_back(one.name + " (" + one.id + ")");
  const bool revokes = given.revokes_tokens && !tokens.empty();
  if (!may_go_on(cluster, "delete user " + given.user +
                              (revokes ? ", and revoke the API tokens " + shown(tokens) : "")))
    return kUsage;
  HttpReply reply = call(
      cluster,
      to(contract::kDeleteUser, id).query("revoke_tokens", given.revokes_tokens ? "1" : "").repeatable());
  reply.body = contract::to_json(removed);
  tell(cluster, reply, "user " + given.user + " is gone, and all their sessions");
  flush_output();
  if (revokes) print_error("revoked the API tokens that they had created: " + shown(tokens));
  if (!revokes && !tokens.empty()) {
    print_warning("the API tokens that they have created still work: " + shown(tokens) +
                  "; replace those whose secret they may know, with app rotate or token revoke");
  }
  return kOk;
}

int reset_factors(Cluster& cluster, const UserGiven& given) {
  const std::string id = user_id(cluster, given.user);
  if (!may_go_on(cluster, "remove the second factors and end the sessions of " + given.user)) return kUsage;
  const auto user = call(cluster, to(contract::kRemoveFactors, id));
  return tell(cluster, user, "user " + user->email + " has no second factor; all their sessions have ended");
}

}  // namespace

void add_user_commands(const Verb& top) {
  auto& given = top.keep<UserGiven>();
  const auto role = [&](std::string_view name) {
    return Option(name, given.role, "member, viewer, operator or admin").one_of(contract::kRole.choices);
  };
  const Options new_user{
      {"EMAIL", given.user},
      {"--name", given.name, "the user's name [the email address]"},
      {"--username", given.username, "the name that applications get [derived from the email address]"},
      role("--role").with_default()};
  const Option who("USER", given.user, "the email address, or the id from user list");
  const Option expires = Option("--expires", given.expires, "how long the link works").with_default();
  const Verb user = top.group("user", "User accounts; for administrators.");
  user.add("list", "All users.", list_users);
  user.add("add", "Creates a user. The password is read from PATRONUS_PASSWORD, or you are asked for it.",
           {add_user, given}, new_user);
  user.add("invite", "Creates a user, and prints a link with which they choose a password.",
           {invite_user, given}, new_user)
      .with({expires});
  user.add("reset", "Replaces a user's password or link by a new link, and ends their sessions.",
           {reset_user, given}, {who, expires});
  user.add("reset-factors",
           "Removes a user's passkeys, authenticator app and recovery codes, and ends their sessions.",
           {reset_factors, given}, {who});
  user.add("password",
           "Sets a user's password and ends their sessions. The password is read from PATRONUS_PASSWORD, or "
           "you are asked for it.",
           {set_password, given}, {who});
  user.add("role", "Gives a user another role, at once and in all sessions.", {set_role, given},
           {who, role("ROLE")});
  user.add("username",
           "Changes the name by which applications know a user. Nobody else can get the earlier one.",
           {set_username, given}, {who, {"USERNAME", given.username}});
  user.add("access", "Shows what a user can reach, through which role or group, and the user's tokens.",
           {show_access, given}, {who});
  user.add("disable", "Ends a user's sessions and personal tokens, and refuses new logins.",
           {disable_user, given}, {who});
  user.add("enable", "Lets a disabled user log in again.", {enable_user, given}, {who});
  user.add("remove",
           "Deletes a user, and ends their sessions, personal tokens and invitations. It lists the API "
           "tokens that they have created.",
           {remove_user, given},
           {who,
            {"--revoke-tokens", given.revokes_tokens,
             "also revoke those API tokens, including those of applications that they have added"}});
}

}  // namespace patronus::ctl
