#include "io/node/operations/access.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/text.h"
#include "io/node/operations/operations.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/bearer.h"
#include "io/protocols/auth/tokens/personal_token_text.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "io/protocols/http/syntax.h"

namespace patronus::api {
namespace {

Who who_of(Identification&& found) {
  if (auto* caller = std::get_if<Caller>(&found)) return std::move(*caller);
  if (const auto* not_yet = std::get_if<NotYet>(&found)) return *not_yet;
  if (auto* wrong = std::get_if<WrongCredentials>(&found)) return refused_login(std::move(*wrong));
  if (std::holds_alternative<CannotVouch>(found)) return cannot_vouch();
  return Nobody{};
}

// By the Authorization header, which the request has.
Who identify_bearer(Gateway& gateway, const http::Request& request, Now now, bool stale_will_do) {
  const std::string* header = request.header("authorization");
  const bool twice =
      std::count_if(request.headers.begin(), request.headers.end(), [](const http::Header& one) {
        return one.name == std::string_view("authorization");
      }) > 1;
  if (twice) return Problem::bad_request("bad_header", "Authorization is specified more than once");
  // Clients of etcd send the token alone.
  const Result<auth::BearerToken> bearer =
      auth::is_api_token(*header) ? auth::BearerToken{*header} : auth::read_bearer(*header);
  if (!bearer.ok()) return unauthorized(bearer.message());
  return who_of(gateway.identify(shown::Token{bearer->text}, now, stale_will_do));
}

Problem lacks_role(UserRole needed, const Caller& caller) {
  return Problem::forbidden("forbidden", "this operation requires the " + std::string(role_text(needed)) +
                                             " role; your role is " + std::string(role_text(caller.role)));
}

Problem only_for_its_namespaces(const Gateway& gateway, const Caller& caller) {
  std::string names;
  const auto add = [&](const std::string& one) { names += (names.empty() ? "" : ", ") + one; };
  if (const ApiToken* token = gateway.store().api_token(caller.user)) {
    std::ranges::for_each(token->namespaces, add);
    if (!token->redis_namespace.empty()) add(token->redis_namespace + " and its Redis databases");
    if (!token->etcd_namespace.empty()) add(token->etcd_namespace);
  }
  return Problem::forbidden("forbidden",
                            "this token is restricted to keys and locks in these namespaces: " + names);
}

std::string_view namespace_in_path(const Operation& operation, const http::Request& request) {
  return operation.names_namespace && operation.need != Need::kAdmin
             ? request.path_param("namespace", operation.path)
             : std::string_view();
}

}  // namespace

std::optional<UserRole> role_of(std::string_view text) {
  for (const UserRole role : {UserRole::kMember, UserRole::kViewer, UserRole::kOperator, UserRole::kAdmin}) {
    if (role_text(role) == text) return role;
  }
  return std::nullopt;
}

UserRole role_of(Need need) {
  if (need == Need::kAdmin) return UserRole::kAdmin;
  return need == Need::kOperator ? UserRole::kOperator
         : need == Need::kViewer ? UserRole::kViewer
                                 : UserRole::kMember;
}

Problem cannot_vouch() {
  return Problem::unavailable(
      "cannot_vouch",
      "this node cannot verify the session: it has been out of contact with a majority of the nodes for too "
      "long, or its state has diverged from the majority");
}

Problem unauthorized(std::string detail) {
  return Problem::unauthenticated("unauthorized", std::move(detail));
}

Problem refused_login(WrongCredentials&& credentials) {
  Problem problem = unauthorized(credentials.reason);
  problem.credentials = std::make_shared<const WrongCredentials>(std::move(credentials));
  return problem;
}

Who without_factor(const Operation& operation, bool stale_will_do) {
  if (operation.need == Need::kAnybody) return Nobody{};
  // The user may have added one at another node a moment ago.
  if (!stale_will_do) return NotYet{};
  return Problem::forbidden("second_factor_missing",
                            "your role requires a second factor; log in to the dashboard and add one");
}

Who identify(Gateway& gateway, auth::Crypto& crypto, const http::Request& request, bool is_secure, Now now,
             bool stale_will_do) {
  if (request.header("authorization") != nullptr)
    return identify_bearer(gateway, request, now, stale_will_do);
  const std::vector<std::string> ids = auth::session_cookies_of(request, is_secure, crypto);
  if (ids.empty()) return Nobody{};
  if (!is_read(request.method) && !auth::is_of_own_page(request)) {
    return Problem::forbidden("cross_origin",
                              "write requests require an access token or must come from the same origin");
  }
  return who_of(gateway.identify(shown::Sessions{ids}, now, stale_will_do));
}

Who identify_at_application(Gateway& gateway, auth::Crypto& crypto, const http::Request& request,
                            std::string_view host, Now now, bool stale_will_do) {
  if (const std::optional<std::string> secret = auth::personal_token_of(request))
    return who_of(
        gateway.identify(shown::PersonalToken{auth::personal_token_id(*secret, crypto)}, now, stale_will_do));
  if (auth::has_own_token(request)) return identify_bearer(gateway, request, now, stale_will_do);
  if (host.empty()) return Nobody{};
  const std::vector<std::string> ids = auth::application_sessions_of(request, host, crypto);
  return who_of(gateway.identify(shown::Sessions{ids}, now, stale_will_do));
}

Who identify_rpc(Gateway& gateway, std::string_view token, const Remote& remote, Now now,
                 bool stale_will_do) {
  if (token.empty() && remote.key.empty()) return Nobody{};
  if (token.empty())
    return who_of(gateway.identify(shown::Certificate{remote.token, remote.key}, now, stale_will_do));
  // Most clients send the token alone.
  const Result<auth::BearerToken> bearer =
      token.find(' ') == std::string_view::npos ? auth::BearerToken{token} : auth::read_bearer(token);
  if (!bearer.ok()) return unauthorized(bearer.message());
  return who_of(gateway.identify(shown::Token{bearer->text}, now, stale_will_do));
}

std::optional<Who> identify_in_outage(Gateway& gateway, const http::Request& request, Now now) {
  const std::string* header = request.header("authorization");
  if (header == nullptr) return std::nullopt;
  if (const auto given = auth::credentials_of(*header, "recovery"))
    return who_of(gateway.identify(shown::RecoveryToken{*given}, now, true));
  if (const auto given = auth::credentials_of(*header, "session"))
    return who_of(gateway.identify(shown::RefreshToken{*given}, now, true));
  return std::nullopt;
}

std::string_view namespace_in(const Gateway& gateway, const Caller& caller, const Operation& operation,
                              const http::Request& request) {
  return operation.in_etcd_namespace ? gateway.etcd_namespace(caller) : namespace_in_path(operation, request);
}

bool depends_on_grants(const Operation& operation, const http::Request& request) {
  return operation.programs == Programs::kByAnyNamespace || operation.in_etcd_namespace ||
         !namespace_in_path(operation, request).empty();
}

std::optional<Problem> rights_problem(const Gateway& gateway, const Caller* caller,
                                      const Operation& operation, const http::Request& request) {
  if (caller == nullptr && operation.need < Need::kMember) return std::nullopt;
  if (caller == nullptr)
    return unauthorized("authentication required: send the header Authorization: Bearer <access_token>");
  const Action action = operation.need >= Need::kOperator ? Action::kWrite : Action::kRead;
  if (const std::string_view ns = namespace_in(gateway, *caller, operation, request); !ns.empty())
    return namespace_problem(gateway, *caller, action, ns);
  if (operation.programs == Programs::kByAnyNamespace && gateway.authorize_anywhere(*caller, action))
    return std::nullopt;
  if (!includes(caller->role, role_of(operation.need))) return lacks_role(role_of(operation.need), *caller);
  if (operation.programs == Programs::kNone && caller->is_program()) {
    return Problem::forbidden("forbidden", "API tokens have no password or sessions; log in as a user");
  }
  if (operation.programs == Programs::kByNamespace && caller->is_confined)
    return only_for_its_namespaces(gateway, *caller);
  return std::nullopt;
}

std::optional<Problem> namespace_problem(const Gateway& gateway, const Caller& caller, Action action,
                                         std::string_view ns) {
  switch (gateway.authorize(caller, action, ns)) {
    case Permission::kGiven:
      return std::nullopt;
    case Permission::kNeedsRole:
      return lacks_role(action == Action::kWrite ? UserRole::kOperator : UserRole::kViewer, caller);
    case Permission::kOutsideToken:
      return only_for_its_namespaces(gateway, caller);
    case Permission::kPrivate:
      break;
  }
  return Problem::forbidden("forbidden",
                            "namespace " + std::string(ns) + " is private, and you do not have " +
                                (action == Action::kWrite ? "write" : "read") +
                                " access; an administrator can grant it with patronusctl namespace grant "
                                "NAMESPACE, or create a token for this namespace");
}

bool is_application_host(const LiveSettings& settings, const Registry& registry, std::string_view host) {
  return std::ranges::contains(settings.application_hosts, host) || !registry.application_at(host).empty();
}

std::string application_host(const LiveSettings& settings, const Registry& registry,
                             const http::Request& request) {
  const std::vector<std::string_view> given = request.all("x-forwarded-host");
  if (given.size() != 1) return {};
  std::string host = ascii_lower(given.front());
  if (host.ends_with(":443")) host.resize(host.size() - 4);
  return is_application_host(settings, registry, host) ? host : std::string();
}

}  // namespace patronus::api
