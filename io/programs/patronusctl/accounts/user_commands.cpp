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
  if (user.lacks_factor) return "password, second factor missing";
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
  const std::string password = read_new_password("password for new user " + given.user);
  const auto user =
      call(cluster, to(contract::kCreateUser)
                        .with({given.user, given.name_or_email(), given.role, password, given.username}));
  return tell(cluster, user,
              "created user " + given.user + " with role " + given.role + ", ID " + user->id +
                  (user->username.empty() ? "" : " and username " + user->username));
}

// A new password doesn't lock out somebody who has added a passkey.
void warn_of_factors(const contract::User& user) {
  if (user.factors.empty()) return;
  flush_output();
  print_warning("the user's second factors remain active: " + shown(user.factors) +
                "; if the account may have been compromised, also run user reset-factors");
}

int64_t seconds_of_link(const std::string& expires) {
  // A number alone would be read as seconds.
  const bool has_unit = expires.find_first_not_of("0123456789") != std::string::npos;
  const Duration life = has_unit ? parse_duration(expires).value_or(Duration{0}) : Duration{0};
  const int64_t seconds = in_ms(life) / 1000;
  if (seconds < 1 || seconds > limits::kInvitationSecondsMax)
    throw Stop{kUsage, "--expires must be a duration of up to 30d, such as 12h or 7d"};
  return seconds;
}

// Prints only the link to standard output.
int print_link(const Cluster& cluster, const Answer<contract::UserInvitation>& made) {
  if (made.status != 201)
    throw Stop{explain(made), problem_of(made).code == "email_taken"
                                  ? "to create a new link for that user, run user reset"
                                  : ""};
  const bool has_url = !made->url.empty();
  tell(cluster, made, has_url ? made->url : cluster.endpoints().front() + "/#/invitation/" + made->token);
  if (cluster.format() == Format::kJson) return kOk;
  flush_output();
  print_error("send this link to " + made->user.email + "; it can be used once and expires at " +
              shown(made->expires_at));
  if (!has_url)
    print_error("if the dashboard is served at a different address, set it with config set public_url");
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
  if (!may_go_on(cluster, "invalidate the password and revoke all sessions for " + given.user)) return kUsage;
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
  const std::string password = read_new_password("new password for " + given.user);
  return change_user(cluster, given, {.password = password},
                     "has a new password; all their sessions were revoked");
}

int set_role(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.role = given.role}, "now has the " + given.role + " role");
}

int set_username(Cluster& cluster, const UserGiven& given) {
  if (given.username.empty()) throw Stop{kUsage, "the username must not be empty"};
  return change_user(
      cluster, given, {.username = given.username},
      "now has the username " + given.username + "; rename their accounts in your applications too");
}

int show_access(Cluster& cluster, const UserGiven& given) { return show_user_access(cluster, given.user); }

int disable_user(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.disabled = true}, "was disabled, and all their sessions were revoked");
}

int enable_user(Cluster& cluster, const UserGiven& given) {
  return change_user(cluster, given, {.disabled = false}, "was enabled and can log in again");
}

struct RemovedUser {
  bool deleted = true;
  std::vector<contract::ListedToken> created_tokens = {};
  bool tokens_revoked = false;

  contract::Object table() {
    return {{"deleted", deleted}, {"created_tokens", created_tokens}, {"tokens_revoked", tokens_revoked}};
  }
};

int remove_user(Cluster& cluster, const UserGiven& given) {
  const std::string id = user_id(cluster, given.user);
  const auto access = call(cluster, to(contract::kGetUserAccess, id).query("limit", "1"));
  const RemovedUser removed{.created_tokens = access->created_tokens, .tokens_revoked = given.revokes_tokens};
  std::vector<std::string> tokens;
  tokens.reserve(removed.created_tokens.size());
  for (const contract::ListedToken& one : removed.created_tokens)
    tokens.push_back(one.name + " (" + one.id + ")");
  const bool revokes = given.revokes_tokens && !tokens.empty();
  if (!may_go_on(cluster, "delete user " + given.user +
                              (revokes ? " and revoke the API tokens " + shown(tokens) : "")))
    return kUsage;
  HttpReply reply = call(
      cluster,
      to(contract::kDeleteUser, id).query("revoke_tokens", given.revokes_tokens ? "1" : "").repeatable());
  reply.body = contract::to_json(removed);
  tell(cluster, reply, "deleted user " + given.user + " and revoked all their sessions");
  flush_output();
  if (revokes) print_error("revoked the API tokens created by this user: " + shown(tokens));
  if (!revokes && !tokens.empty()) {
    print_warning("the API tokens created by this user are still valid: " + shown(tokens) +
                  "; if the user may know a token's secret, replace it with app rotate or token revoke");
  }
  return kOk;
}

int reset_factors(Cluster& cluster, const UserGiven& given) {
  const std::string id = user_id(cluster, given.user);
  if (!may_go_on(cluster, "remove the second factors and revoke all sessions for " + given.user))
    return kUsage;
  const auto user = call(cluster, to(contract::kRemoveFactors, id));
  return tell(cluster, user, "removed the second factors and revoked all sessions for " + user->email);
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
      {"--username", given.username, "username passed to applications [derived from the email address]"},
      role("--role").with_default()};
  const Option who("USER", given.user, "email address, or ID from user list");
  const Option expires = Option("--expires", given.expires, "link lifetime").with_default();
  const Verb user = top.group("user", "Manage user accounts (administrators only).");
  user.add("list", "List all users.", list_users);
  user.add("add", "Create a user. Prompts for the password unless PATRONUS_PASSWORD is set.",
           {add_user, given}, new_user);
  user.add("invite", "Create a user and print an invitation link for setting a password.",
           {invite_user, given}, new_user)
      .with({expires});
  user.add("reset",
           "Replace a user's password or invitation link with a new link, and revoke their sessions.",
           {reset_user, given}, {who, expires});
  user.add("reset-factors",
           "Remove a user's passkeys, authenticator app and recovery codes, and revoke their sessions.",
           {reset_factors, given}, {who});
  user.add("password",
           "Set a user's password and revoke their sessions. Prompts for the password unless "
           "PATRONUS_PASSWORD is set.",
           {set_password, given}, {who});
  user.add("role", "Change a user's role. Takes effect immediately in all sessions.", {set_role, given},
           {who, role("ROLE")});
  user.add("username",
           "Change the username passed to applications. The old username cannot be assigned to another user.",
           {set_username, given}, {who, {"USERNAME", given.username}});
  user.add("access", "Show a user's permissions, the roles or groups that grant them, and the user's tokens.",
           {show_access, given}, {who});
  user.add("disable", "Block a user from logging in, and revoke their sessions and personal tokens.",
           {disable_user, given}, {who});
  user.add("enable", "Re-enable a disabled user.", {enable_user, given}, {who});
  user.add("remove",
           "Delete a user and revoke their sessions, personal tokens and invitations. Lists the API tokens "
           "they created.",
           {remove_user, given},
           {who,
            {"--revoke-tokens", given.revokes_tokens,
             "also revoke those API tokens, including tokens for applications the user added"}});
}

}  // namespace patronus::ctl
