// Reports on which users and tokens can access which resources, and why.
#pragma once

#include <string>
#include <vector>

#include "io/contract/accounts/personal_tokens.h"
#include "io/contract/accounts/tokens.h"
#include "io/contract/accounts/users.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct AccessItem {
  BODY("AccessItem");
  std::string FIELD(holder_kind, one_of("everybody user token personal_token"));
  std::string FIELD(holder_id, kOrNull);
  std::string FIELD(holder, kOrNull, "The user's email address or the token's name.");
  std::string FIELD(application, kOrNull);
  std::string FIELD(resource_kind, one_of("path namespace cluster"));
  std::vector<std::string> FIELD(
      resources,
      "Namespaces, or hosts with a path. A path includes all subpaths that have no rule of their own.");
  std::string FIELD(access, one_of("open read write administer"));
  std::string FIELD(
      through, "Human-readable description of the role, group, grant or token that provides the access.");
  std::string FIELD(conditions, kOrNull,
                    "Human-readable summary of the required methods, networks and second factor.");
  Time FIELD(
      last_used_at, kOrNull,
      "When the user last accessed the web application (accurate to an hour), or when the token was last "
      "used anywhere. null if no use has been recorded.");
};

struct UserAccessReport {
  BODY();
  User FIELD(user);
  std::vector<AccessItem> FIELD(items, "Empty for a disabled user.");
  std::string FIELD(cursor, kOrNull);
  std::vector<PersonalToken> FIELD(personal_tokens, "Included on the first page only.");
  std::vector<ListedToken> FIELD(
      created_tokens,
      "API tokens created by the user, directly or through other tokens. Included on the first page "
      "only.");
};

constexpr Route<UserAccessReport> kGetUserAccess{"/api/v1/users/{id}/access"};
constexpr Route<Slice<AccessItem>> kGetApplicationAccess{"/api/v1/applications/{name}/access"};

}  // namespace patronus::contract
