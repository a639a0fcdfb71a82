// Authentication and authorization. A token names a session. This node's state says whether the session is
// still valid and what its user may do, if the state is recent enough to tell.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/node/node.h"
#include "io/api/operation.h"
#include "io/api/problem.h"
#include "io/auth/crypto.h"
#include "io/auth/token_cache.h"
#include "io/http/message.h"

namespace patronus::api {

struct Caller {
  std::string user;     // the id of a user, or of a program's token
  std::string session;  // empty for a program
  UserRole role = UserRole::kViewer;
  std::vector<std::string> namespaces =
      {};  // of a program: the only ones that it may use; empty: no such limit

  bool is_program() const { return session.empty(); }
};

// Neither a token nor a valid session cookie was sent.
struct Nobody {};
// This node's state is too old to tell: it must first apply the entries up to `revision`, or, if that is 0,
// all that are committed now.
struct NotYet {
  Index revision;
};

class Access {
 public:
  Access(const Node& node, auth::Crypto& crypto) : node_(node), crypto_(crypto) {}

  // The caller that the request's token identifies, or without a token its session cookie. `stale_will_do`:
  // don't ask how old this node's state is, since the node has just caught up, or since the request is to
  // find out why the node can't check tokens. `is_secure`: the request came over HTTPS.
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify(const http::Request& request,
                                                                       bool is_secure, Now now,
                                                                       bool stale_will_do);
  // The same for GET /auth/check: the caller of an application at `host`, by the application's cookie or a
  // token of this program. An empty host has no cookies.
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify_at_application(
      const http::Request& request, std::string_view host, Now now, bool stale_will_do);
  // Without a leader nobody can log in or renew a token. To find out why there is none, a session's refresh
  // token ("Session …") or the cluster secret's recovery_token() ("Recovery …") makes the caller a viewer.
  // Nullopt if the request has neither.
  [[nodiscard]] std::optional<std::variant<Nobody, Caller, NotYet, Problem>> identify_in_outage(
      const http::Request& request, Now now);
  // Why the caller may not use the route; nullopt if it may. `caller` is null if no token was sent.
  [[nodiscard]] static std::optional<Problem> obstacle(Need need, const Caller* caller);
  // Why a program's token doesn't permit this request, whatever its role; nullopt if it does.
  [[nodiscard]] static std::optional<Problem> out_of_scope(const Caller& caller, const Operation& operation,
                                                           const http::Request& request);
  // The same for a namespace that isn't in the request's path.
  [[nodiscard]] static std::optional<Problem> out_of_scope(const Caller& caller, std::string_view ns);
  // Whether a token that hasn't expired can be signed with this key. False if the key was replaced so long
  // ago that all its tokens have expired.
  [[nodiscard]] static bool may_still_verify(const SigningKey& key, int64_t wall_ms);
  // The answer of a node whose state is too old to check tokens. It must not say that a token is wrong.
  [[nodiscard]] static Problem cannot_vouch();
  [[nodiscard]] static Problem unauthorized(std::string detail);

 private:
  [[nodiscard]] static bool is_of_wrong_time(const auth::Claims& claims, int64_t wall_ms);
  [[nodiscard]] std::variant<const auth::Claims*, Problem> verified(std::string_view token, Now now);
  // Why a token is refused that this node's state doesn't know. A node whose state is old, for example
  // because it has just started, must not log the user out: the client is to ask another node.
  [[nodiscard]] Problem unknown(std::string detail, Now now) const;
  // By the Authorization header, which the request has.
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify_bearer(const http::Request& request,
                                                                              Now now, bool stale_will_do);
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify_browser(const http::Request& request,
                                                                               bool is_secure, Now now,
                                                                               bool stale_will_do);
  // The user of the first of these sessions that is valid.
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify_session(
      const std::vector<std::string>& ids, Now now, bool stale_will_do) const;
  [[nodiscard]] std::variant<Nobody, Caller, NotYet, Problem> identify_program(std::string_view token,
                                                                               Now now, bool stale_will_do);

  const Node& node_;
  auth::Crypto& crypto_;
  auth::TokenCache cache_;
  std::string active_key_;  // when the cache was last checked against it
};

[[nodiscard]] std::optional<UserRole> role_of(std::string_view text);

}  // namespace patronus::api
