// Whether a request to an application may pass. The check of a new request and that of an open connection
// share it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/node/gateway/caller.h"
#include "io/node/operations/problem.h"
#include "io/services/applications/login_rules.h"

namespace patronus::api {

struct Visit {
  std::string host;      // as in a URL; empty if the load balancer names none
  std::string_view uri;  // empty if it names none
  RequestFacts facts = {};
  std::optional<LoginRule> own_rule = {};  // of the load balancer
};

struct Decision {
  bool is_public = false;
  // Why the caller doesn't count. It is nullopt without a caller, unless no login could help.
  std::optional<Problem> obstacle = {};
};

// `caller` is null if nobody is logged in.
[[nodiscard]] Decision decide(const StateView& store, const Visit& visit, const Caller* caller);

// The rule that a load balancer gives by a role and a group, which are null if they are missing.
Checked<std::optional<LoginRule>> rule_of_balancer(const std::string* role, const std::string* group);

// Whether this user or token has the rule's role, and is in one of its groups.
[[nodiscard]] bool is_admitted(const StateView& store, const LoginRule& rule, std::string_view id,
                               UserRole role);
// Whether the token was made for the present application of this name.
[[nodiscard]] bool is_for_application(const PersonalToken& token, const Registry& registry,
                                      std::string_view name);
// A member's token without hosts is from release 0.2.0, and opens no application that was added after the
// upgrade.
[[nodiscard]] bool is_for_host(const StateView& store, const ApiToken& token, const std::string& host);

}  // namespace patronus::api
