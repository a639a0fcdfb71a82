// Selects the login rules that apply to a request. The node doesn't know how the application parses a path:
// some treat "/%61dmin", "/ADMIN", "/admin;x", "/index.php/admin" and "/admin.json" all as "/admin". So a
// rule that widens access matches only its exact spelling, and a rule that restricts access matches every
// spelling that might mean its path.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/network.h"
#include "core/state/rights/application.h"

namespace patronus::api {

// The properties of a request that the conditions of rules test.
struct RequestFacts {
  // The request's method, plus any in override headers such as X-HTTP-Method-Override. Empty if unknown.
  std::vector<std::string> methods = {};
  std::optional<Network> client = {};
};

// An unknown address or method fails every condition on it.
[[nodiscard]] bool is_from_its_networks(const LoginRule& rule, const RequestFacts& facts);
[[nodiscard]] bool meets_conditions(const LoginRule& rule, const RequestFacts& facts);

struct PathRules {
  bool is_public = false;
  // Grouped by path. A request must satisfy at least one rule of each path. Public rules whose conditions the
  // request meets are not included. At a public path, these rules only decide whether the application
  // receives the user's identity.
  std::vector<const LoginRule*> required;
};

// `uri` is the path and query as the client sent them. If it doesn't begin with a slash, it may be any path.
[[nodiscard]] PathRules rules_for(const std::vector<LoginRule>& rules, std::string_view uri,
                                  const RequestFacts& facts = {});

// True if the application and the load balancer might resolve the path differently, as with "/x/../admin", or
// "/;x/admin" in Java. The load balancer could then require too low a role. Browsers never send such paths.
[[nodiscard]] bool is_ambiguous_path(std::string_view uri);

}  // namespace patronus::api
