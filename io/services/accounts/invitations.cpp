// Invitations: an administrator makes a link, and with it a user chooses a password.
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/invitation.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

const Object kInvitation{
    "Invitation",
    {{"user", object(kUser)},
     {"token", kText, "Shown only here. The link is the dashboard's address with #/invitation/TOKEN."},
     {"url", or_null(kText), "The link, if the setting public_url says where the dashboard is."},
     {"expires_at", kTime}}};

struct InvitationBody {
  std::string email;
  std::string name;
  UserRole role = UserRole::kViewer;
  int64_t seconds = limits::kInvitationSeconds;
};
constexpr Schema kInvitationLife = integer(1, limits::kInvitationSecondsMax);
const Object kInvitee{"",
                      {{"email", kText},
                       {"name", kText},
                       {"role", kRole},
                       {"ttl_seconds", optional(kInvitationLife), "Seven days by default."}}};
const Object kNewLink{"", {{"ttl_seconds", optional(kInvitationLife), "Seven days by default."}}};

void read_invitation_life(json::Fields& in, InvitationBody& body) {
  body.seconds = in.optional_int("ttl_seconds", 1, limits::kInvitationSecondsMax).value_or(body.seconds);
}

// `op_with` makes the operation that stores the invitation. The response can't be kept for an
// Idempotency-Key, since the log must not have the token.
Step issue_invitation(AccountService& node, const Call& call, const std::string& user_id, int64_t seconds,
                      Now now, const auto& op_with) {
  if (node.state.version() < protocol::kInvitations) return write_problem(refused(Outcome::kTooOld));
  const int64_t expires_ms = node.cluster_stamp(now).wall_ms + seconds * 1000;
  auth::Invitation made = auth::make_invitation(user_id, expires_ms, node.crypto);
  return AccountWriter{call.caller}.write(
      op_with(std::move(made.stored)), UserRole::kAdmin,
      [&node, token = std::move(made.token), expires_ms](const WriteResult& result, Now) -> Step {
        if (result.outcome != Outcome::kOk) return account_problem(result);
        const User* user = node.state.accounts().user(result.id);
        if (user == nullptr) return no_such_user();
        const std::string& site = node.logins.settings().public_url;
        std::string body;
        json::Writer out(body);
        put_user(out.begin_object().key("user"), *user, node.state.registry());
        json::text_or_null(out.field("token", token), "url",
                           site.empty() ? "" : site + "/#/invitation/" + token);
        out.field("expires_at", rfc3339(expires_ms)).finish();
        return json_response(201, std::move(body));
      });
}

Step invite_user(AccountService& node, Call& call, Now now) {
  std::variant<InvitationBody, Problem> read = read_body<InvitationBody>(
      call.request, limits::kAccountBodyBytesMax, [&](json::Fields& in, InvitationBody& body) {
        body.email = required_email(in, node.state.accounts());
        body.name = required_name(in);
        body.role = role_in(in, in.required_string("role", {.bytes_min = 1, .bytes_max = 16}));
        read_invitation_life(in, body);
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  const auto& body = std::get<InvitationBody>(read);
  const std::string id = auth::new_id(node.crypto);
  return issue_invitation(node, call, id, body.seconds, now, [&](std::string&& stored) {
    return CreateUserOp{id, body.email, body.name, body.role, std::move(stored), false};
  });
}

Step invite_again(AccountService& node, Call& call, Now now) {
  std::variant<InvitationBody, Problem> read = InvitationBody{};
  if (!call.request.body.empty())
    read = read_body<InvitationBody>(call.request, limits::kAccountBodyBytesMax, read_invitation_life);
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  const std::string& id = call.request.segments[3];
  const User* user = node.state.accounts().user(id);
  if (user == nullptr) return no_such_user();
  // If the response were lost, the caller would have neither a password nor the link.
  if (id == call.caller->user)
    return Problem::conflict("own_account", "this is your own account; change your password instead");
  if (std::optional<Problem> problem = refuse_provider_user(*user)) return std::move(*problem);
  if (user->disabled)
    return Problem::conflict("user_disabled", "the user is disabled; enable the user first");
  if (std::optional<Problem> problem = refuse_last_admin(node.state.accounts(), *user))
    return std::move(*problem);
  return issue_invitation(node, call, id, std::get<InvitationBody>(read).seconds, now,
                          [&](std::string&& stored) {
                            UpdateUserOp op;
                            op.id = id;
                            op.password = std::move(stored);
                            return op;
                          });
}

struct AcceptanceBody {
  std::string token;
  std::optional<std::string> password;  // not checked yet
};
const Object kAcceptance{"", {{"token", kText}, {"password", optional(kText)}}};

Problem invitation_is_void() {
  return unauthorized(
      "this link is incomplete, was used, or was withdrawn; if you have no password, ask an administrator "
      "for "
      "a new link");
}

// Wrong tokens aren't counted like wrong passwords: they cost one hash, and nobody can guess one.
Step accept_invitation(AccountService& node, Call& call, Now now) {
  std::variant<AcceptanceBody, Problem> read = read_body<AcceptanceBody>(
      call.request, limits::kAccountBodyBytesMax, [](json::Fields& in, AcceptanceBody& body) {
        const std::string typed = in.required_string("token", {.bytes_max = limits::kTokenBytesMax});
        body.token = trimmed(typed);
        body.password = in.optional_string("password", {.bytes_max = limits::kAccountBodyBytesMax});
      });
  if (auto* wrong = std::get_if<Problem>(&read)) return std::move(*wrong);
  auto& [token, password] = std::get<AcceptanceBody>(read);
  const User* user = node.state.accounts().user(auth::invited_user(token));
  if (user == nullptr || user->disabled || !auth::is_invitation_of(token, user->password, node.crypto))
    return invitation_is_void();
  if (auth::invitation_end(user->password) <= node.cluster_stamp(now).wall_ms)
    return unauthorized("this link has expired; ask an administrator for a new one");
  if (!password) return user_response(200, *user, node.state.registry());
  if (std::optional<Problem> problem = refuse_password(*password, *user)) return std::move(*problem);
  const auto done = [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kPreconditionFailed || result.outcome == Outcome::kUnauthorized)
      return invitation_is_void();
    return user_result(node, 200, result);
  };
  return hash_password(std::move(*password), node.client_of(call.request, call.remote).limit_key,
                       [op = SetPasswordOp{user->id, {}, user->password_version, {}}, done](
                           std::string&& stored, Now) mutable {
                         op.password = std::move(stored);
                         return AccountWriter{}.write(std::move(op), UserRole::kViewer, done);
                       });
}

const Operation kInvitationOperations[] = {
    {.method = http::Method::kPost,
     .path = "/api/v1/users/invitations",
     .id = "inviteUser",
     .summary = "Creates a user who chooses a password with a link",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kInvitee)},
     .results = {{201, "Created.", object(kInvitation)}},
     .errors = {404, 409},
     .handler = invite_user},
    {.method = http::Method::kPost,
     .path = "/api/v1/users/{id}/invitation",
     .id = "inviteAgain",
     .summary = "Replaces a user's password or link by a new link, and ends the user's sessions",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {.schema = object(kNewLink), .is_optional = true},
     .results = {{201, "Created.", object(kInvitation)}},
     .errors = {404, 409},
     .handler = invite_again},
    {.method = http::Method::kPost,
     .path = "/api/v1/auth/invitation",
     .id = "acceptInvitation",
     .summary = "Sets the password of an invited user, once",
     .description = "Without a password, the request only returns the user.",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .body = {object(kAcceptance)},
     .results = {{200, "The user, who can log in with the password.", object(kUser)}},
     .errors = {401},
     .handler = accept_invitation},
};

}  // namespace

std::span<const Operation> invitation_operations() { return kInvitationOperations; }

}  // namespace patronus::api
