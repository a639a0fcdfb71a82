// Who can reach what, and why.
#pragma once

#include <string>
#include <vector>

#include "io/contract/accounts/personal_tokens.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct AccessItem {
  std::string holder_kind = {};
  std::string holder_id = {};
  std::string holder = {};
  std::string application = {};
  std::string resource_kind = {};
  std::vector<std::string> resources = {};
  std::string access = {};
  std::string through = {};
  std::string conditions = {};
  Time last_used_at = {};

  Object table() {
    return {
        "AccessItem",
        {{"holder_kind", holder_kind, one_of("everybody user token personal_token")},
         {"holder_id", holder_id, kOrNull},
         {"holder", holder, kOrNull, "The user's email address or the token's name."},
         {"application", application, kOrNull},
         {"resource_kind", resource_kind, one_of("path namespace cluster")},
         {"resources", resources,
          "Namespaces, or hosts with a path. A path includes all subpaths that have no rule of their own."},
         {"access", access, one_of("open read write administer")},
         {"through", through,
          "Human-readable description of the role, group, grant or token that provides the access."},
         {"conditions", conditions, kOrNull,
          "Human-readable summary of the required methods, networks and second factor."},
         {"last_used_at", last_used_at, kOrNull,
          "When the user last accessed the web application (accurate to an hour), or when the token was last "
          "used anywhere. null if no use has been recorded."}}};
  }
};

struct UserAccessReport {
  User user = {};
  std::vector<AccessItem> items = {};
  std::string cursor = {};
  std::vector<PersonalToken> personal_tokens = {};
  std::vector<ListedToken> created_tokens = {};

  Object table() {
    return {{"user", user},
            {"items", items, "Empty for a disabled user."},
            {"cursor", cursor, kOrNull},
            {"personal_tokens", personal_tokens, "Included on the first page only."},
            {"created_tokens", created_tokens,
             "API tokens created by the user, directly or through other tokens. Included on the first page "
             "only."}};
  }
};

constexpr Route<UserAccessReport> kGetUserAccess{"/api/v1/users/{id}/access"};
constexpr Route<Slice<AccessItem>> kGetApplicationAccess{"/api/v1/applications/{name}/access"};

}  // namespace patronus::contract
