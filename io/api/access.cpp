#include "io/api/access.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "io/api/operations.h"
#include "io/auth/api_token_text.h"
#include "io/auth/application_login.h"
#include "io/auth/bearer.h"
#include "io/auth/jwt.h"
#include "io/auth/recovery_token.h"
#include "io/auth/refresh_token.h"
#include "io/auth/secret.h"
#include "io/auth/session_cookie.h"

namespace patronus::api {

std::optional<UserRole> role_of(std::string_view text) {
  for (const UserRole role : {UserRole::kViewer, UserRole::kOperator, UserRole::kAdmin}) {
    if (role_text(role) == text) return role;
  }
  return std::nullopt;
}

Problem Access::cannot_vouch() {
  return Problem::unavailable("cannot_vouch",
                              "this node can't judge a session: it has not heard from a quorum for too long, "
                              "or its state differs from the majority's");
}

bool Access::may_still_verify(const SigningKey& key, int64_t wall_ms) {
  if (key.retired_wall_ms == 0) return true;
  return wall_ms - key.retired_wall_ms <= in_ms(2 * limits::kAccessTokenLife);
}

Problem Access::unauthorized(std::string detail) {
  return Problem::unauthenticated("unauthorized", std::move(detail));
}

Problem Access::unknown(std::string detail, Now now) const {
  return node_.vouches(now) ? unauthorized(std::move(detail)) : cannot_vouch();
}

// True if the token expires later than any token issued now, allowing for clock differences between nodes.
bool Access::is_of_wrong_time(const auth::Claims& claims, int64_t wall_ms) {
  if (MUTANT(kTakeTokensOfWrongTime)) return false;
  return claims.exp > (wall_ms + in_ms(limits::kAccessTokenLife) + limits::kWallOffsetMaxMs) / 1000;
}

std::variant<const auth::Claims*, Problem> Access::verified(std::string_view token, Now now) {
  // Once a key is replaced, check its tokens again.
  const SigningKey* active = node_.store().accounts().active_key();
  if (active != nullptr && active->id != active_key_) {
    cache_.forget_kid(active_key_);
    active_key_ = active->id;
  }
  if (const auth::Claims* claims = cache_.find(token)) return claims;
  std::variant<auth::ParsedToken, std::string> parsed = auth::parse_token(token);
  if (auto* reason = std::get_if<std::string>(&parsed)) return unauthorized(std::move(*reason));
  const auto& one = std::get<auth::ParsedToken>(parsed);
  // A node without a cluster can't tell which cluster a token belongs to.
  const ClusterId& cluster = node_.raft().hard_state().cluster_id;
  if (!cluster) return cannot_vouch();
  // Sessions survive when a lost cluster is continued as a new one, so accept tokens of the former clusters
  // too.
  const std::deque<ClusterId>& former = node_.store().members().former();
  const bool is_known = one.claims.iss == cluster.hex() ||
                        std::any_of(former.begin(), former.end(),
                                    [&](const ClusterId& lost) { return one.claims.iss == lost.hex(); });
  if (!is_known) return unknown("the token is another cluster's; log in", now);
  const SigningKey* key = node_.store().accounts().key(one.kid);
  if (key == nullptr) {
    // The key may be new and not replicated to this node yet. The token's revision is not verified, so don't
    // wait for it: let the client try another node.
    if (Index{static_cast<uint64_t>(one.claims.rev)} > node_.store().applied()) return cannot_vouch();
    return unknown("the token is signed with a key that is not in use; log in again", now);
  }
  if (!auth::verify_token(one, key->public_key, crypto_))
    return unauthorized("the token's signature is wrong");
  // Nodes may have signed with the former key until they learned of the new one, but not longer: a stolen key
  // that was replaced must not create valid tokens.
  const int64_t last_exp_ms =
      key->retired_wall_ms + in_ms(limits::kAccessTokenLife) + in_ms(2 * node_.raft().election_timeout());
  if (key->retired_wall_ms != 0 && one.claims.exp * 1000 > last_exp_ms)
    return unauthorized("the token is signed with a key that was replaced before; log in again");
  cache_.put(token, one.kid, one.claims);
  return cache_.find(token);
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify(const http::Request& request, bool is_secure,
                                                               Now now, bool stale_will_do) {
  return request.header("authorization") == nullptr ? identify_browser(request, is_secure, now, stale_will_do)
                                                    : identify_bearer(request, now, stale_will_do);
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify_bearer(const http::Request& request, Now now,
                                                                      bool stale_will_do) {
  const std::string* header = request.header("authorization");
  const bool twice = std::count_if(request.headers.begin(), request.headers.end(),
                                   [](const http::Header& one) { return one.name == "authorization"; }) > 1;
  if (twice) return Problem::bad_request("bad_header", "Authorization is given twice");
  // Clients of etcd send the token alone.
  const std::variant<auth::BearerToken, std::string> bearer =
      auth::is_api_token(*header) ? auth::BearerToken{*header} : auth::read_bearer(*header);
  if (const auto* reason = std::get_if<std::string>(&bearer)) return unauthorized(*reason);
  // Keys and sessions are in the state, so no token can be checked if the state is too old.
  // A leader confirms within a round trip how recent the state is.
  if (!stale_will_do && !node_.vouches(now)) {
    if (!node_.expects_leader(now)) return cannot_vouch();
    return NotYet{};
  }
  const std::string_view text = std::get<auth::BearerToken>(bearer).text;
  if (auth::is_api_token(text)) return identify_program(text, now, stale_will_do);
  const std::variant<const auth::Claims*, Problem> token = verified(text, now);
  if (const auto* problem = std::get_if<Problem>(&token)) return *problem;
  const auth::Claims& claims = *std::get<const auth::Claims*>(token);
  // Check this first: entries that this node hasn't applied yet may have corrected the cluster's time.
  const Index needs{static_cast<uint64_t>(claims.rev)};
  if (needs > node_.store().applied()) return NotYet{needs};
  const Stamp time = node_.cluster_stamp(now);
  if (auth::has_expired(claims, WallTime{time.wall_ms}))
    return unauthorized("the token has expired; refresh it");
  // Otherwise a token issued while the cluster's time was wrong would stay valid for too long. A node that
  // has not heard from the leader recently can't tell.
  if (is_of_wrong_time(claims, time.wall_ms) && node_.vouches(now))
    return unauthorized("the token was issued before the cluster's time was corrected; refresh it");
  const std::optional<SessionView> session = node_.store().accounts().session_view(claims.sid);
  const User* user = session ? node_.store().accounts().user(session->user_id) : nullptr;
  const bool over = session && is_over(*session, time);
  if (user == nullptr || user->disabled || user->id != claims.sub || over)
    return unknown("the session has ended; log in again", now);
  return Caller{user->id, std::string(session->id), user->role};
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify_browser(const http::Request& request,
                                                                       bool is_secure, Now now,
                                                                       bool stale_will_do) {
  const std::vector<std::string> ids = auth::session_cookies_of(request, is_secure, crypto_);
  if (ids.empty()) return Nobody{};
  if (!is_read(request.method) && !auth::is_of_own_page(request)) {
    return Problem::forbidden("cross_origin",
                              "a change needs an access token, or must come from a page of this server");
  }
  return identify_session(ids, now, stale_will_do);
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify_at_application(const http::Request& request,
                                                                              std::string_view host, Now now,
                                                                              bool stale_will_do) {
  if (auth::has_own_token(request)) return identify_bearer(request, now, stale_will_do);
  if (host.empty()) return Nobody{};
  return identify_session(auth::application_sessions_of(request, host, crypto_), now, stale_will_do);
}

std::optional<std::variant<Nobody, Caller, NotYet, Problem>> Access::identify_in_outage(
    const http::Request& request, Now now) {
  const std::string* header = request.header("authorization");
  if (header == nullptr) return std::nullopt;
  if (const auto given = auth::credentials_of(*header, "recovery")) {
    const ClusterId& cluster = node_.raft().hard_state().cluster_id;
    if (!cluster) return cannot_vouch();
    if (!auth::equal_secret(*given, auth::recovery_token(cluster.hex(), crypto_)))
      return unauthorized("this was not made with the cluster's secret");
    return Caller{"cluster-secret", "", UserRole::kViewer};
  }
  const auto given = auth::credentials_of(*header, "session");
  if (!given) return std::nullopt;
  const std::optional<auth::RefreshToken> token = auth::read_refresh_token(*given, crypto_);
  if (!token) return unauthorized("this is no refresh token of this cluster; log in");
  const Accounts& accounts = node_.store().accounts();
  const std::optional<SessionView> session = accounts.session_view(token->sid);
  const User* user = session ? accounts.user(session->user_id) : nullptr;
  // The response to the last refresh may have been lost with the leader.
  if (user == nullptr || user->disabled || is_over(*session, node_.cluster_stamp(now)) ||
      token->generation + 1 < session->generation)
    return unknown("the session has ended; log in again", now);
  return Caller{user->id, token->sid, UserRole::kViewer};
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify_session(const std::vector<std::string>& ids,
                                                                       Now now, bool stale_will_do) const {
  if (ids.empty()) return Nobody{};
  if (!stale_will_do && !node_.vouches(now)) {
    if (!node_.expects_leader(now)) return cannot_vouch();
    return NotYet{};
  }
  const Accounts& accounts = node_.store().accounts();
  for (const std::string& id : ids) {
    const std::optional<SessionView> session = accounts.session_view(id);
    const User* user = session ? accounts.user(session->user_id) : nullptr;
    if (user != nullptr && !user->disabled && !is_over(*session, node_.cluster_stamp(now)))
      return Caller{user->id, std::string(session->id), user->role};
  }
  // The user may have logged in at another node a moment ago.
  if (!stale_will_do) return NotYet{};
  if (!node_.vouches(now)) return cannot_vouch();
  return Nobody{};
}

std::variant<Nobody, Caller, NotYet, Problem> Access::identify_program(std::string_view token, Now now,
                                                                       bool stale_will_do) {
  const std::string id = auth::api_token_id(token, crypto_);
  const std::optional<ApiToken> known = node_.store().api_token(id);
  if (known && !has_expired(*known, node_.cluster_stamp(now)))
    return Caller{id, "", known->role, known->namespaces};
  // Another node may have created it a moment ago.
  if (!known && !stale_will_do) return NotYet{};
  return unknown(known ? "the token has expired; an administrator can create another"
                       : "the token is unknown or was revoked",
                 now);
}

std::optional<Problem> Access::out_of_scope(const Caller& caller, const Operation& operation,
                                            const http::Request& request) {
  if (!caller.is_program() || operation.programs == Programs::kAll) return std::nullopt;
  if (operation.programs == Programs::kNone) {
    return Problem::forbidden("forbidden",
                              "a program's token has no password and no sessions; log in as a user");
  }
  if (!operation.ns.empty()) return out_of_scope(caller, operation.ns);
  const bool has_namespace = operation.path.find("/{namespace}") != std::string_view::npos;
  return out_of_scope(caller, has_namespace ? std::string_view(request.segments[3]) : std::string_view());
}

std::optional<Problem> Access::out_of_scope(const Caller& caller, std::string_view ns) {
  const auto& allowed = caller.namespaces;
  if (allowed.empty() || std::find(allowed.begin(), allowed.end(), ns) != allowed.end()) return std::nullopt;
  std::string names;
  for (const std::string& one : allowed) names += (names.empty() ? "" : ", ") + one;
  return Problem::forbidden("forbidden", "this token is only for keys and locks in the namespaces " + names);
}

std::optional<Problem> Access::obstacle(Need need, const Caller* caller) {
  if (need < Need::kViewer) return std::nullopt;
  if (caller == nullptr) return unauthorized("this needs a token: Authorization: Bearer <access_token>");
  const UserRole role = need == Need::kAdmin      ? UserRole::kAdmin
                        : need == Need::kOperator ? UserRole::kOperator
                                                  : UserRole::kViewer;
  if (caller->role >= role) return std::nullopt;
  return Problem::forbidden("forbidden", "this needs the role " + std::string(role_text(role)) +
                                             "; you have " + std::string(role_text(caller->role)));
}

}  // namespace patronus::api
