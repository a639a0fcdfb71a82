// Finds the credentials in an HTTP request for the gateway, and turns the gateway's refusals into problems.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "io/contract/settings/live_settings.h"
#include "io/node/gateway/caller.h"
#include "io/node/gateway/credentials.h"
#include "io/node/gateway/gateway.h"
#include "io/node/operations/operation.h"
#include "io/node/operations/problem.h"
#include "io/node/ports.h"
#include "io/protocols/auth/crypto.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

using Who = std::variant<Nobody, Caller, NotYet, Problem>;

// By the request's token, or without a token its session cookie. `is_secure`: the request came over HTTPS.
// `stale_will_do`: as in Gateway::identify().
[[nodiscard]] Who identify(Gateway& gateway, auth::Crypto& crypto, const http::Request& request,
                           bool is_secure, Now now, bool stale_will_do);
// The same for GET /auth/check: the caller of an application at `host`, by the application's cookie or a
// token of this program. An empty host has no cookies.
[[nodiscard]] Who identify_at_application(Gateway& gateway, auth::Crypto& crypto,
                                          const http::Request& request, std::string_view host, Now now,
                                          bool stale_will_do);
// For a call of gRPC: by its token, or without one by the certificate of its connection.
[[nodiscard]] Who identify_rpc(Gateway& gateway, std::string_view token, const Remote& remote, Now now,
                               bool stale_will_do);
// By a session's refresh token ("Session …") or the cluster secret's recovery_token() ("Recovery …"). Nullopt
// if the request has neither.
[[nodiscard]] std::optional<Who> identify_in_outage(Gateway& gateway, const http::Request& request, Now now);

// The namespace that the operation reads or writes; empty if it has none, or needs an administrator.
[[nodiscard]] std::string_view namespace_in(const Gateway& gateway, const Caller& caller,
                                            const Operation& operation, const http::Request& request);
// Why the caller may not make this request; nullopt if it may. `caller` is null if no token was sent.
[[nodiscard]] std::optional<Problem> rights_problem(const Gateway& gateway, const Caller* caller,
                                                    const Operation& operation, const http::Request& request);
// True if that depends on grants, which another node may have given a moment ago.
[[nodiscard]] bool depends_on_grants(const Operation& operation, const http::Request& request);
// Nullopt if the caller may.
[[nodiscard]] std::optional<Problem> namespace_problem(const Gateway& gateway, const Caller& caller,
                                                       Action action, std::string_view ns);

// The answer of a node whose state is too old to check tokens. It must not say that a token is wrong.
[[nodiscard]] Problem cannot_vouch();
[[nodiscard]] Problem unauthorized(std::string detail);
// The same, and the dispatcher counts it for the token's application.
[[nodiscard]] Problem refused_login(WrongCredentials&& credentials);
// Who a caller is that lacks a second factor, for an operation that doesn't precede it.
[[nodiscard]] Who without_factor(const Operation& operation, bool stale_will_do);

// The operation needs at least Need::kMember.
[[nodiscard]] UserRole role_of(Need need);
[[nodiscard]] std::optional<UserRole> role_of(std::string_view text);

// Whether users may log in at this host: it is an application's, or in the setting app_hosts.
[[nodiscard]] bool is_application_host(const LiveSettings& settings, const Registry& registry,
                                       std::string_view host);
// The host of the application that the request is for, as its load balancer says. Empty if it is missing,
// repeated or no application's.
[[nodiscard]] std::string application_host(const LiveSettings& settings, const Registry& registry,
                                           const http::Request& request);

}  // namespace patronus::api
