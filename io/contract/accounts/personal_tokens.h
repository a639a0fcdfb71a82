// Tokens with which a user's own programs, such as git, pass the login of web applications.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/accounts/limits.h"
#include "core/state/rights/limits.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct PersonalToken {
  BODY("PersonalToken");
  std::string FIELD(id);
  std::string FIELD(name);
  std::vector<std::string> FIELD(applications,
                                 "Applications that accept the token. Removed applications are omitted.");
  bool FIELD(second_factor, "Whether the token satisfies rules that require a second factor.");
  Time FIELD(created_at);
  Time FIELD(expires_at);
  Time FIELD(last_used_at, kOrNull, "Accurate to an hour.");
};

struct CreatedPersonalToken : PersonalToken {
  BODY("", extends<PersonalToken>());
  std::string FIELD(token, "Use with Authorization: Bearer, or as the password for Basic authentication.");
};

struct NewPersonalToken {
  BODY();
  std::string FIELD(name, text(1, limits::kApiTokenNameBytesMax));
  std::vector<std::string> FIELD(applications,
                                 list_of(text(1, limits::kAddressBytesMax),
                                         limits::kPersonalTokenApplicationsMax),
                                 "Application names or hosts.");
  std::optional<int64_t> FIELD(ttl_seconds, optional(integer(1, limits::kPersonalTokenSecondsMax)),
                               "Defaults to 30 days, which is also the maximum for single sign-on users.");
};

struct OpenApplication {
  BODY();
  std::string FIELD(name);
  std::string FIELD(host, "The application's first host.");
};

struct PersonalTokens {
  BODY();
  std::vector<PersonalToken> FIELD(items);
  std::vector<OpenApplication> FIELD(applications, "The web applications that the user can access.");
};

constexpr Route<PersonalTokens> kListPersonalTokens{"/api/v1/auth/personal-tokens"};
constexpr Route<CreatedPersonalToken, NewPersonalToken> kCreatePersonalToken{kListPersonalTokens.path,
                                                                             Method::kPost};
constexpr Route<> kRevokePersonalToken{"/api/v1/auth/personal-tokens/{id}", Method::kDelete};

}  // namespace patronus::contract
