// Which of a host's login rules apply to a request. The node doesn't know how the application reads a path:
// "/%61dmin", "/ADMIN", "/admin;x" and "/admin.json" are all "/admin" for some. So a rule that lets more
// people in counts only for its exact spelling, and a rule that lets fewer in counts for every spelling that
// may mean it.
#pragma once

#include <string_view>
#include <vector>

#include "core/state/rights/application.h"

namespace patronus::api {

struct PathRules {
  bool is_public = false;
  // None of them is public, and a user must satisfy all. At a public path they decide whether the application
  // is told who the user is.
  std::vector<const LoginRule*> required;
};

// `uri` is the path and query as the client sent them. If it doesn't begin with a slash, it may be any path.
[[nodiscard]] PathRules rules_for(const std::vector<LoginRule>& rules, std::string_view uri);

// Whether the application may read the path as another one than the load balancer, which may have chosen the
// least role for it: "/x/../admin", or "/;x/admin" in Java. Browsers send no such paths.
[[nodiscard]] bool is_ambiguous_path(std::string_view uri);

}  // namespace patronus::api
