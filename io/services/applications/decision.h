// Decides whether a request to a web application may pass. Used both for new requests (check.cpp) and for
// open connections (recheck.cpp).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"
#include "io/node/operations/problem.h"
#include "io/services/applications/login_rules.h"

namespace patronus::api {

// A client's request, as the load balancer describes it.
struct Visit {
  std::string host;      // as in a URL; empty if the load balancer didn't send it
  std::string_view uri;  // empty if the load balancer didn't send it
  RequestFacts facts = {};
  std::optional<LoginRule> own_rule = {};  // an additional rule from the load balancer's configuration
};

struct Decision {
  bool is_public = false;
  // Why the caller is refused, or treated as anonymous at a public path. Without a caller, it is set only if
  // logging in would not help.
  std::optional<Problem> denial = {};
};

// `caller` is null if nobody is logged in.
[[nodiscard]] Decision decide(const StateView& store, const Visit& visit, const Caller* caller);

// Builds a rule from the load balancer's parameters ?role= and ?group=, each null if absent. nullopt if both
// are absent.
Checked<std::optional<LoginRule>> rule_of_balancer(const std::string* role, const std::string* group);

// Whether this user or token has the rule's role, and is in one of its groups.
[[nodiscard]] bool is_admitted(const StateView& store, const LoginRule& rule, std::string_view id,
                               UserRole role);
// True if the token was created for this application, and not for a deleted one with the same name.
[[nodiscard]] bool is_for_application(const PersonalToken& token, const Registry& registry,
                                      std::string_view name);
// True if the token may access this host. A member token without a host list dates from release 0.2.0, and
// can't access applications that were added after the upgrade.
[[nodiscard]] bool is_for_host(const StateView& store, const ApiToken& token, const std::string& host);

}  // namespace patronus::api
