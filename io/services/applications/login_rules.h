// Which of a host's login rules apply to a request. The node doesn't know how the application reads a path:
// "/%61dmin", "/ADMIN", "/admin;x", "/index.php/admin" and "/admin.json" are all "/admin" for some. So a rule
// that lets more people in counts only for its exact spelling, and a rule that lets fewer in counts for every
// spelling that may mean it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/network.h"
#include "core/state/rights/application.h"

namespace patronus::api {

// What the conditions of rules look at.
struct RequestFacts {
  // The request's own, and those that it asks the application to use instead. Empty: unknown.
  std::vector<std::string> methods = {};
  std::optional<Network> client = {};
};

// What is unknown meets no condition.
[[nodiscard]] bool is_from_its_networks(const LoginRule& rule, const RequestFacts& facts);
[[nodiscard]] bool meets_conditions(const LoginRule& rule, const RequestFacts& facts);

struct PathRules {
  bool is_public = false;
  // Those of one path follow each other, and a request must satisfy one of each path. None of them is a
  // public rule whose conditions it meets. At a public path they decide whether the application is told who
  // the user is.
  std::vector<const LoginRule*> required;
};

// `uri` is the path and query as the client sent them. If it doesn't begin with a slash, it may be any path.
[[nodiscard]] PathRules rules_for(const std::vector<LoginRule>& rules, std::string_view uri,
                                  const RequestFacts& facts = {});

// Whether the application may read the path as another one than the load balancer, which may have chosen the
// least role for it: "/x/../admin", or "/;x/admin" in Java. Browsers send no such paths.
[[nodiscard]] bool is_ambiguous_path(std::string_view uri);

}  // namespace patronus::api
