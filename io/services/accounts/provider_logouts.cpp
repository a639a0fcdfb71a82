// Handles the provider's notification that a user has logged out or was removed (OpenID Connect Back-Channel
// Logout 1.0).
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/state/system_data.h"
#include "io/base/json/base64.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/oidc/tokens.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/service.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

// Empty if the form has none.
std::string logout_token_in(const std::string& form) {
  constexpr std::string_view kName = "&logout_token=";
  const std::string fields = "&" + std::string(trimmed(form)) + "&";
  const size_t name = fields.find(kName);
  if (name == std::string::npos) return {};
  const size_t value = name + kName.size();
  return percent_decoded(fields.substr(value, fields.find('&', value) - value)).value_or("");
}

std::optional<EndSessionsOp> next_to_end(const Accounts& accounts, const std::string& issuer,
                                         const oidc::Claims& claims) {
  const std::string subject = oidc::text_claim(claims, "sub");
  const std::string sid = oidc::text_claim(claims, "sid");
  const std::string mark = mark_of_provider_session(sid);
  // A provider may send `sid` only at logout. Sessions from such a provider have the mark of an empty `sid`.
  const std::string unmarked = subject.empty() ? mark : mark_of_provider_session("");
  for (const User* user : subject.empty() ? accounts.users_after("", accounts.user_count())
                                          : std::vector{accounts.user_of_provider(issuer, subject)}) {
    if (user == nullptr || !user->login.provider || user->login.provider->issuer != issuer) continue;
    if (sid.empty()) return EndSessionsOp{user->id, "", ""};
    for (const Session& session : accounts.sessions_of(user->id)) {
      if (mark_in(session.id) == mark || mark_in(session.id) == unmarked)
        return EndSessionsOp{user->id, session.id, ""};
    }
  }
  return std::nullopt;
}

struct ProviderLogout {
  std::string issuer;
  oidc::Claims claims;
  std::string key;  // in kUsedCodes
  int64_t remembered_ms = 0;
};

// The key is a hash of the token without its signature, because one signature can have several valid
// encodings.
ProviderLogout logout_of(const ProviderCall& call, std::string_view token, oidc::Claims claims,
                         int64_t wall_ms) {
  const int64_t left_ms = oidc::logout_ms_left(claims, wall_ms);
  return {call.provider().issuer, std::move(claims),
          "logout." + json::base64url_encode(auth::sha256(token.substr(0, token.rfind('.')))), left_ms};
}

// Records the logout token as used. Call it only after all sessions have ended, so that the provider can
// retry a failed request.
Step remember_logout(const ProviderLogout& logout) {
  BatchOp op{std::string(kUsedCodes),
             {},
             {{StepKind::kPut, logout.key, Blob(), "", logout.remembered_ms}},
             std::nullopt};
  return Write{write_by_node(std::move(op)),
               [](const WriteResult&, Now) -> Step { return json_response(200, "{}"); }};
}

// Searches again after each write, because a session may have confirmed a device login in the meantime.
Step end_provider_sessions(AccountService& node, const ProviderLogout& logout) {
  // A repeated token must not end the sessions that have begun since.
  if (node.state.get(kUsedCodes, logout.key)) return json_response(200, "{}");
  std::optional<EndSessionsOp> end = next_to_end(node.state.accounts(), logout.issuer, logout.claims);
  if (!end) return remember_logout(logout);
  const bool ends_all = end->id.empty();
  return AccountWriter{}.write(
      std::move(*end), UserRole::kViewer, [&node, logout, ends_all](const WriteResult& result, Now) -> Step {
        if (result.outcome != Outcome::kOk && result.outcome != Outcome::kNotFound)
          return account_problem(result);
        return ends_all ? remember_logout(logout) : end_provider_sessions(node, logout);
      });
}

Step take_logout(AccountService& node, const ProviderCall& call, const Visitor& from,
                 const std::string& token, bool may_read_keys, Now now) {
  const oidc::CheckedToken checked = oidc::check_logout_token(
      token, {call.provider(), call.setup.settings.client_id, node.cluster_stamp(now).wall_ms});
  const auto* error = checked.if_error();
  if (checked.ok())
    return end_provider_sessions(node, logout_of(call, token, *checked, node.cluster_stamp(now).wall_ms));
  // Anybody can send a token that makes this node ask the provider and write to its log.
  const Guess guess{"logout", from.client.limit_key};
  if (may_read_keys) {
    if (auto problem = node.logins.begin_guess(guess, now)) return std::move(*problem);
    if (auto problem = node.logins.end_guess(node.control, guess, false, now)) return std::move(*problem);
  }
  if (error->lacks_key && may_read_keys) {
    return know_provider(
        node, call, true, now,
        [&node, from, token](const ProviderCall& again, Now then) {
          return take_logout(node, again, from, token, false, then);
        },
        provider_failed);
  }
  const std::string why = "the logout token " + error->reason;
  node.ports.log(
      {NoticeKind::kLoginFailed, "logout from " + from.client.address + " failed: " + why, from.request_id});
  return Problem::bad_request("invalid_logout", why);
}

Step log_out_by_provider(AccountService& node, Call& request, Now now) {
  ProviderCall call = TRY(begin_provider_call(node, now));
  return know_provider(
      node, std::move(call), false, now,
      [&node, from = visitor_of(node, request), token = logout_token_in(request.request.body)](
          const ProviderCall& known, Now then) { return take_logout(node, known, from, token, true, then); },
      provider_failed);
}

const Object kLogoutForm{"", {{"logout_token", kText}}};
const Object kLoggedOut{"", {}};

const Operation kProviderLogoutOperations[] = {
    {.method = http::Method::kPost,
     .path = kLogoutPath,
     .id = "ssoLogout",
     .summary = "Revoke the sessions identified by the provider's logout token",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .body = {object(kLogoutForm), "application/x-www-form-urlencoded"},
     .results = {{200, "The sessions were revoked.", {}, object(kLoggedOut)}},
     .errors = {400, 409},
     .handler = log_out_by_provider},
};

}  // namespace

std::span<const Operation> provider_logout_operations() { return kProviderLogoutOperations; }

}  // namespace patronus::api
