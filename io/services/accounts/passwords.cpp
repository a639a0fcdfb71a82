// Requests that set passwords: of the first administrator, with the setup token; of a user who has lost it,
// with the cluster secret; and the user's own.
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/base/unicode.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/bearer.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/recovery_token.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/protocols/auth/secret.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

// The credentials after this word in Authorization.
std::optional<std::string> credentials(const http::Request& request, std::string_view scheme) {
  const std::string* header = request.header("authorization");
  const auto given = header == nullptr ? std::nullopt : auth::credentials_of(*header, scheme);
  return given ? std::optional<std::string>(*given) : std::nullopt;
}

// Refuses a wrong token that was derived from the cluster secret. `what` names it in the log. Wrong tokens
// are limited like wrong passwords; a right one is never held up, since nobody can guess it.
Step refuse_token(AccountService& node, const Call& call, const std::string& email, std::string_view what,
                  std::string detail, Now now) {
  const auth::Client client = node.client_of(call.request, call.remote);
  const Guess guess{email, client.limit_key};
  if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
  if (auto problem = node.logins.end_guess(node.control, guess, false, now)) return std::move(*problem);
  node.ports.log({NoticeKind::kLoginFailed, "wrong " + std::string(what) + " from " + client.address,
                  call.origin.request_id});
  return unauthorized(std::move(detail));
}

struct InitAdminBody {
  std::string email;
  std::string name;
  std::string password;
};
const Object kFirstAdmin{"", {{"email", kText}, {"name", kText}, {"password", kText}}};

Step init_admin(AccountService& node, Call& call, Now now) {
  std::variant<InitAdminBody, Problem> read = read_body<InitAdminBody>(
      call.request, limits::kAccountBodyBytesMax, [&](json::Fields& in, InitAdminBody& body) {
        body.email = required_email(in, node.state.accounts());
        body.name = required_name(in);
        body.password = new_password(in, "password", {body.email, body.name});
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& body = std::get<InitAdminBody>(read);
  if (node.state.accounts().user_count() > 0) {
    WriteResult done;
    done.outcome = Outcome::kInitDone;
    return account_problem(done);
  }
  const std::optional<std::string> token = credentials(call.request, "setup");
  if (!token || !node.logins.is_setup_token(*token)) {
    return refuse_token(node, call, body.email, "setup token",
                        "this needs the setup token that the nodes print while there is no user: "
                        "Authorization: Setup <token>",
                        now);
  }
  CreateUserOp op{auth::new_id(node.crypto), body.email, body.name, UserRole::kAdmin, {}, true};
  return hash_password(std::move(body.password), node.client_of(call.request, call.remote).limit_key,
                       [&node, op = std::move(op)](std::string&& stored, Now) mutable {
                         op.password = std::move(stored);
                         return AccountWriter{}.write(std::move(op), UserRole::kAdmin,
                                                      [&node](const WriteResult& result, Now) {
                                                        return user_result(node, 201, result);
                                                      });
                       });
}

// Without a password, the request only asks about the user.
struct RecoverUserBody {
  std::string email;
  std::optional<std::string> password;  // not checked yet
  std::optional<int64_t> mod_revision;  // of the user; given if the password is
};
const Object kLostPassword{
    "", {{"email", kText}, {"password", optional(kText)}, {"mod_revision", optional(integer(1))}}};

std::variant<RecoverUserBody, Problem> read_recover_user(const http::Request& request) {
  return read_body<RecoverUserBody>(
      request, limits::kAccountBodyBytesMax, [](json::Fields& in, RecoverUserBody& body) {
        body.email = in.required_string("email", {.bytes_max = limits::kEmailBytesMax});
        body.password = in.optional_string("password", {.bytes_max = limits::kAccountBodyBytesMax});
        body.mod_revision = in.optional_int("mod_revision", 1);
        if (in.errors().empty() && body.password.has_value() != body.mod_revision.has_value()) {
          in.error(body.password ? "mod_revision" : "password", "is missing: both or none are given",
                   json::FieldFault::kMissing);
        }
      });
}

// What is wrong with a user's new password; nullopt if it can be set.
std::optional<Problem> refuse_recovered(const User& user, const RecoverUserBody& wanted) {
  if (auto problem = refuse_provider_user(user)) return problem;
  if (user.disabled)
    return Problem::conflict("user_disabled", "the user is disabled; recover another administrator");
  // The log checks this again. Here it spares the work of hashing a password.
  if (Index{static_cast<uint64_t>(*wanted.mod_revision)} != user.mod_revision) {
    WriteResult changed;
    changed.outcome = Outcome::kPreconditionFailed;
    return account_problem(changed);
  }
  return refuse_password(*wanted.password, user);
}

// The token covers the body, and the body names the user's revision, which the new password changes. So a
// captured request is useless. Without a valid token nobody learns which users exist.
Step recover_user(AccountService& node, Call& call, Now now) {
  std::variant<RecoverUserBody, Problem> read = read_recover_user(call.request);
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& wanted = std::get<RecoverUserBody>(read);
  const std::optional<std::string> token = credentials(call.request, "recovery");
  const std::string cluster = node.gateway.cluster_id().hex();
  const bool is_right = token && auth::is_authentic(*token, node.crypto, [&](auth::Crypto& one) {
                          return auth::user_recovery_token(cluster, call.request.body, one);
                        });
  if (!is_right && !MUTANT(kRecoverWithoutSecret)) {
    return refuse_token(node, call, normal_email(wanted.email), "recovery token",
                        "this needs a token for exactly this request, which patronusctl user recover derives "
                        "from the cluster secret: Authorization: Recovery <token>",
                        now);
  }
  const User* user = user_with_email(node.state.accounts(), wanted.email);
  if (user == nullptr) return no_such_user();
  if (!wanted.password) return user_response(200, *user, node.state.registry());
  if (auto problem = refuse_recovered(*user, wanted)) return std::move(*problem);
  UpdateUserOp op;
  op.id = user->id;
  op.expected = user->mod_revision;
  op.drops_factors = user->login.factors.any();
  const auth::Client client = node.client_of(call.request, call.remote);
  const Notice notice{
      NoticeKind::kOperator,
      "the password of " + user->email + " was replaced with the cluster secret, from " + client.address,
      call.origin.request_id};
  const auto changed = [&node, notice](const WriteResult& result, Now) {
    if (result.outcome == Outcome::kOk) node.ports.log(notice);
    return user_result(node, 200, result);
  };
  return hash_password(std::move(*wanted.password), client.limit_key,
                       [op = std::move(op), changed](std::string&& stored, Now) mutable {
                         op.password = std::move(stored);
                         return AccountWriter{}.write(std::move(op), UserRole::kAdmin, changed);
                       });
}

struct ChangePasswordBody {
  std::string current_password;
  std::string new_password;
};
const Object kPasswordChange{"", {{"current_password", kText}, {"new_password", kText}}};

Step change_result(const WriteResult& result) {
  return result.outcome == Outcome::kOk ? Step(ended_response(result.number)) : account_problem(result);
}

// What a change of a password needs once the current one is checked.
struct PasswordChange {
  Guess guess;
  AccountWriter writer;
  SetPasswordOp op;
  std::string next;
  Notice refusal;
};

Step current_checked(AccountService& node, PasswordChange change, bool matches, Now now) {
  const User* user = node.state.accounts().user(change.op.user_id);
  const bool is_right = matches && user != nullptr && !user->disabled;
  if (auto refusal = node.logins.end_guess(node.control, change.guess, is_right, now))
    return std::move(*refusal);
  if (!matches) {
    node.ports.log(change.refusal);
    return Problem::invalid("wrong_password", "the current password is wrong");
  }
  std::string next = std::move(change.next);
  const std::string client = change.guess.client;
  return hash_password(
      std::move(next), client, [change = std::move(change)](std::string&& stored, Now) mutable {
        change.op.password = std::move(stored);
        return change.writer.write(std::move(change.op), UserRole::kViewer,
                                   [](const WriteResult& result, Now) { return change_result(result); });
      });
}

Step change_password(AccountService& node, Call& call, Now now) {
  const User* user = node.state.accounts().user(call.caller->user);
  if (auto problem = refuse_provider_user(*user)) return std::move(*problem);
  std::variant<ChangePasswordBody, Problem> read = read_body<ChangePasswordBody>(
      call.request, limits::kAccountBodyBytesMax, [&](json::Fields& in, ChangePasswordBody& body) {
        body.current_password =
            in.required_string("current_password", {.bytes_max = limits::kAccountBodyBytesMax});
        body.new_password = new_password(in, "new_password", {user->email, user->name});
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& body = std::get<ChangePasswordBody>(read);
  std::variant<AccountWriter, Problem> writer = account_writer(node, call);
  if (auto* wrong = std::get_if<Problem>(&writer)) return std::move(*wrong);
  const auto& idempotency = std::get<AccountWriter>(writer).idempotency;
  // A repeated request with the same key: return the first answer, since the current password has changed.
  if (idempotency) {
    if (const std::optional<WriteResult> kept = node.state.stored_response(*idempotency))
      return change_result(*kept);
  }
  const auth::Client client = node.client_of(call.request, call.remote);
  PasswordChange change{
      {normal_email(user->email), client.limit_key},
      std::get<AccountWriter>(std::move(writer)),
      {user->id, {}, user->password_version, call.caller->session},
      std::move(body.new_password),
      {NoticeKind::kLoginFailed,
       "password change of " + user->email + " from " + client.address + " failed: wrong current password",
       call.origin.request_id}};
  if (auto too_many = node.logins.begin_guess(change.guess, now)) return std::move(*too_many);
  const Guess guess = change.guess;
  return verify_password(node, std::move(body.current_password), user, guess, client,
                         [&node, change = std::move(change)](bool matches, Now then) {
                           return current_checked(node, change, matches, then);
                         });
}

const Operation kPasswordOperations[] = {
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/init-admin",
     .id = "initAdmin",
     .summary = "Creates the first administrator; needs the setup token",
     .description = "Needs Authorization: Setup TOKEN. Nodes print the token while there is no user.",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kFirstAdmin)},
     .results = {{201, "Created.", object(kUser)}},
     .errors = {401, 409},
     .handler = init_admin},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/recover",
     .id = "recoverUser",
     .summary = "Sets a new password for a user; needs the cluster secret",
     .description =
         "Needs Authorization: Recovery TOKEN. `patronusctl user recover` derives the token from the "
         "cluster secret and this body. Without a password, the request only returns the user. With "
         "one, it also needs the user's current mod_revision, removes the user's second factors, and ends "
         "all "
         "sessions of the user.",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kLostPassword)},
     .results = {{200, "The user.", object(kUser)}},
     .errors = {401, 404, 409, 412},
     .handler = recover_user},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/change-password",
     .id = "changePassword",
     .summary = "Changes the caller's password, and ends the caller's other sessions",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .headers = {kIdempotencyKey},
     .body = {object(kPasswordChange)},
     .results = {{200, "How many sessions ended.", object(kEndedSessions)}},
     .errors = {409},
     .handler = change_password},
};

}  // namespace

std::span<const Operation> password_operations() { return kPasswordOperations; }

}  // namespace patronus::api
