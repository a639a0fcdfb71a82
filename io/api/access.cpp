#include "io/api/access.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "io/api/operations.h"
#include "io/auth/api_token_text.h"
#include "io/auth/application_login.h"
#include "io/auth/bearer.h"
#include "io/auth/session_cookie.h"

namespace patronus::api {
namespace {

Who who_of(Identification&& found) {
  if (auto* caller = std::get_if<Caller>(&found)) return std::move(*caller);
  if (const auto* not_yet = std::get_if<NotYet>(&found)) return *not_yet;
  if (auto* wrong = std::get_if<WrongCredentials>(&found)) return unauthorized(std::move(wrong->reason));
  if (std::holds_alternative<CannotVouch>(found)) return cannot_vouch();
  return Nobody{};
}

// By the Authorization header, which the request has.
Who identify_bearer(Gateway& gateway, const http::Request& request, Now now, bool stale_will_do) {
  const std::string* header = request.header("authorization");
  const bool twice = std::count_if(request.headers.begin(), request.headers.end(),
                                   [](const http::Header& one) { return one.name == "authorization"; }) > 1;
  if (twice) return Problem::bad_request("bad_header", "Authorization is given twice");
  // Clients of etcd send the token alone.
  const std::variant<auth::BearerToken, std::string> bearer =
      auth::is_api_token(*header) ? auth::BearerToken{*header} : auth::read_bearer(*header);
  if (const auto* reason = std::get_if<std::string>(&bearer)) return unauthorized(*reason);
  return who_of(gateway.identify(shown::Token{std::get<auth::BearerToken>(bearer).text}, now, stale_will_do));
}

Problem lacks_role(UserRole needed, const Caller& caller) {
  return Problem::forbidden("forbidden", "this needs the role " + std::string(role_text(needed)) +
                                             "; you have " + std::string(role_text(caller.role)));
}

Problem only_for_its_namespaces(const Caller& caller) {
  std::string names;
  for (const std::string& one : caller.namespaces) names += (names.empty() ? "" : ", ") + one;
  return Problem::forbidden("forbidden", "this token is only for keys and locks in the namespaces " + names);
}

}  // namespace

std::optional<UserRole> role_of(std::string_view text) {
  for (const UserRole role : {UserRole::kViewer, UserRole::kOperator, UserRole::kAdmin}) {
    if (role_text(role) == text) return role;
  }
  return std::nullopt;
}

Problem cannot_vouch() {
  return Problem::unavailable("cannot_vouch",
                              "this node can't judge a session: it has not heard from a quorum for too long, "
                              "or its state differs from the majority's");
}

Problem unauthorized(std::string detail) {
  return Problem::unauthenticated("unauthorized", std::move(detail));
}

Who identify(Gateway& gateway, auth::Crypto& crypto, const http::Request& request, bool is_secure, Now now,
             bool stale_will_do) {
  if (request.header("authorization") != nullptr)
    return identify_bearer(gateway, request, now, stale_will_do);
  const std::vector<std::string> ids = auth::session_cookies_of(request, is_secure, crypto);
  if (ids.empty()) return Nobody{};
  if (!is_read(request.method) && !auth::is_of_own_page(request)) {
    return Problem::forbidden("cross_origin",
                              "a change needs an access token, or must come from a page of this server");
  }
  return who_of(gateway.identify(shown::Sessions{ids}, now, stale_will_do));
}

Who identify_at_application(Gateway& gateway, auth::Crypto& crypto, const http::Request& request,
                            std::string_view host, Now now, bool stale_will_do) {
  if (auth::has_own_token(request)) return identify_bearer(gateway, request, now, stale_will_do);
  if (host.empty()) return Nobody{};
  const std::vector<std::string> ids = auth::application_sessions_of(request, host, crypto);
  return who_of(gateway.identify(shown::Sessions{ids}, now, stale_will_do));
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

std::optional<Problem> role_problem(Need need, const Caller* caller) {
  if (need < Need::kViewer) return std::nullopt;
  if (caller == nullptr) return unauthorized("this needs a token: Authorization: Bearer <access_token>");
  const UserRole role = need == Need::kAdmin      ? UserRole::kAdmin
                        : need == Need::kOperator ? UserRole::kOperator
                                                  : UserRole::kViewer;
  if (caller->role >= role) return std::nullopt;
  return lacks_role(role, *caller);
}

std::optional<Problem> scope_problem(const Gateway& gateway, const Caller& caller, const Operation& operation,
                                     const http::Request& request) {
  if (operation.programs == Programs::kAll) return std::nullopt;
  if (operation.programs == Programs::kNone) {
    if (!caller.is_program()) return std::nullopt;
    return Problem::forbidden("forbidden",
                              "a program's token has no password and no sessions; log in as a user");
  }
  const bool is_in_path = operation.path.find("/{namespace}") != std::string_view::npos;
  if (!is_in_path && operation.ns.empty())
    return caller.is_confined() ? std::optional(only_for_its_namespaces(caller)) : std::nullopt;
  const std::string_view ns = is_in_path ? std::string_view(request.segments[3]) : operation.ns;
  const auto action = operation.need >= Need::kOperator ? Gateway::Action::kWrite : Gateway::Action::kRead;
  return verdict_problem(gateway.authorize(caller, action, ns), caller);
}

std::optional<Problem> verdict_problem(Gateway::Verdict verdict, const Caller& caller) {
  switch (verdict) {
    case Gateway::Verdict::kGranted:
      return std::nullopt;
    case Gateway::Verdict::kLacksRole:
      return lacks_role(UserRole::kOperator, caller);
    case Gateway::Verdict::kOutOfScope:
      break;
  }
  return only_for_its_namespaces(caller);
}

}  // namespace patronus::api
