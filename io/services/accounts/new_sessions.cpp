#include "io/services/accounts/new_sessions.h"

#include <chrono>
#include <cstdlib>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/base64.h"
#include "io/contract/limits.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "io/services/accounts/service.h"

namespace patronus::api {
namespace {

constexpr int64_t kTokenSeconds =
    std::chrono::duration_cast<std::chrono::seconds>(limits::kAccessTokenLife).count();

// The length of the mark, which replaces characters 1 to 8 of a session id. 79 bits of the id stay random,
// which is enough because the id is not a secret.
constexpr size_t kMarkChars = 8;

// Text that a client sent about itself, truncated and reduced to printable ASCII.
std::string printable_prefix(const std::string* text, size_t bytes_max) {
  std::string printable;
  if (text == nullptr) return printable;
  for (const char c : *text) {
    if (printable.size() == bytes_max) break;
    if (c >= 0x20 && c < 0x7f) printable += c;
  }
  return printable;
}

}  // namespace

Visitor visitor_of(const AccountService& node, const Call& call) {
  return {node.client_of(call.request, call.remote),
          printable_prefix(call.request.header("user-agent"), limits::kSessionAgentBytesMax),
          call.origin.request_id, call.remote.secure};
}

std::optional<Problem> refuse_other_pages(const http::Request& request) {
  const bool is_of_a_page =
      request.header("sec-fetch-site") != nullptr || request.header("origin") != nullptr;
  if (!is_of_a_page || auth::is_of_own_page(request)) return std::nullopt;
  return Problem::forbidden("cross_origin", "cross-origin browser requests are not allowed");
}

std::optional<Problem> refuse_login(AccountService& node, const http::Request& request) {
  if (auto problem = refuse_other_pages(request)) return problem;
  if (node.logins.signer() != nullptr) return std::nullopt;
  return Problem::unavailable("no_signing_key", "this node does not have a token signing key yet");
}

std::optional<Problem> refuse_old_login(const AccountService& node, const Caller& caller, Now now) {
  const StateView& store = node.state;
  if (caller.is_program()) return std::nullopt;
  const int64_t age_ms =
      node.cluster_stamp(now).wall_ms - store.accounts().session_view(caller.session)->created_wall_ms;
  if (std::abs(age_ms) <= in_ms(limits::kFreshLogin)) return std::nullopt;
  return Problem::forbidden("fresh_login_required",
                            "this action requires a login within the last ten minutes; log in again");
}

Problem session_ended() { return unauthorized("the session is no longer valid; log in again"); }

// Don't log an unknown address: people sometimes type a password into the wrong field.
Problem login_failed(AccountService& node, const Visitor& visitor, const User* user, const std::string& why,
                     std::string detail) {
  const std::string who = user == nullptr ? "login" : "login for " + user->email;
  node.ports.log({NoticeKind::kLoginFailed, who + " from " + visitor.client.address + " failed: " + why,
                  visitor.request_id});
  return Problem::unauthenticated("login_failed", std::move(detail));
}

OpenSessionOp session_for(AccountService& node, const Visitor& visitor, const User& user, LoginProof proof) {
  const LiveSettings& settings = node.logins.settings();
  return {auth::new_id(node.crypto),
          user.id,
          user.password_version,
          in_ms(settings.session_idle),
          in_ms(settings.session_life),
          visitor.client.address.substr(0, limits::kSessionAddressBytesMax),
          visitor.agent,
          std::move(proof)};
}

Step open_session(AccountService& node, const Visitor& visitor, OpenSessionOp&& op, std::string refusal) {
  auto then = [&node, visitor, user = op.user_id, refusal = std::move(refusal)](const WriteResult& result,
                                                                                Now now) -> Step {
    if (result.outcome == Outcome::kUnauthorized)
      return login_failed(node, visitor, node.state.accounts().user(user), refusal, refusal);
    if (result.outcome != Outcome::kOk) return account_problem(result);
    return tokens_response(node, result.id, result.number, visitor.is_secure, now);
  };
  return AccountWriter{}.write(std::move(op), UserRole::kViewer, std::move(then));
}

Step tokens_response(AccountService& node, const std::string& session_id, uint64_t generation, bool is_secure,
                     Now now) {
  const Accounts& accounts = node.state.accounts();
  const std::optional<Session> session = accounts.session(session_id);
  const User* user = session ? accounts.user(session->user_id) : nullptr;
  const auth::KeyRing::Signer* signer = node.logins.signer();
  if (user == nullptr || signer == nullptr) return session_ended();
  const int64_t issued = node.cluster_stamp(now).wall_ms / 1000;
  const auth::Claims claims{node.gateway.cluster_id().hex(), user->id, session->id, issued,
                            issued + kTokenSeconds, std::string(role_text(user->role)),
                            // A node that checks the token must know the session and the signing key.
                            static_cast<int64_t>(node.state.applied().value)};
  const std::string token = auth::sign_token(claims, signer->kid, signer->private_key, node.crypto);
  http::Response response = respond_with(contract::Tokens{.user = user_body(*user, node.state),
                                                          .access_token = token,
                                                          .token_type = "Bearer",
                                                          .expires_in = kTokenSeconds,
                                                          .session_id = session->id});
  set_cookies(response, is_secure, auth::make_session_cookie(session->id, node.crypto),
              auth::make_refresh_token({session->id, generation}, node.crypto),
              node.logins.settings().session_life);
  return response;
}

void set_cookies(http::Response& response, bool is_secure, const std::string& session,
                 const std::string& refresh, Duration lifetime) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(lifetime);
  const auth::Cookie of_session{std::string(auth::kSessionCookie), session, "/", seconds, is_secure, true};
  const auth::Cookie of_refresh{"patronus_refresh", refresh, "/api/v1/auth", seconds, is_secure};
  const auto set = [&](const auth::Cookie& cookie) {
    response.headers.push_back({"Set-Cookie", auth::set_cookie(cookie)});
  };
  set(of_session);
  if (is_secure) set({std::string(auth::kHostSessionCookie), session, "/", seconds, true, true});
  set(of_refresh);
}

std::string mark_of_provider_session(std::string_view sid) {
  return json::base64url_encode(auth::sha256(sid)).substr(0, kMarkChars);
}

std::string mark_in(const std::string& session_id) { return session_id.substr(1, kMarkChars); }

void set_mark(std::string& session_id, const std::string& mark) { session_id.replace(1, kMarkChars, mark); }

}  // namespace patronus::api
