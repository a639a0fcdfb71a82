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
  std::string id = {};
  std::string name = {};
  std::vector<std::string> applications = {};
  bool second_factor = false;
  Time created_at = {};
  Time expires_at = {};
  Time last_used_at = {};

  Object table() {
    return {
        "PersonalToken",
        {{"id", id},
         {"name", name},
         {"applications", applications,
          "Applications that accept the token. Removed applications are omitted."},
         {"second_factor", second_factor, "Whether the token satisfies rules that require a second factor."},
         {"created_at", created_at},
         {"expires_at", expires_at},
         {"last_used_at", last_used_at, kOrNull, "Accurate to an hour."}}};
  }
};

struct CreatedPersonalToken : PersonalToken {
  std::string token = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {
        "",
        {{"token", token, "Use with Authorization: Bearer, or as the password for Basic authentication."}},
        &table_of<PersonalToken>()};
  }
};

struct NewPersonalToken {
  std::string name = {};
  std::vector<std::string> applications = {};
  std::optional<int64_t> ttl_seconds = {};

  Object table() {
    return {{"name", name, text(1, limits::kApiTokenNameBytesMax)},
            {"applications", applications,
             list_of(text(1, limits::kAddressBytesMax), limits::kPersonalTokenApplicationsMax),
             "Application names or hosts."},
            {"ttl_seconds", ttl_seconds, optional(integer(1, limits::kPersonalTokenSecondsMax)),
             "Defaults to 30 days, which is also the maximum for single sign-on users."}};
  }
};

struct OpenApplication {
  std::string name = {};
  std::string host = {};

  Object table() { return {{"name", name}, {"host", host, "The application's first host."}}; }
};

struct PersonalTokens {
  std::vector<PersonalToken> items = {};
  std::vector<OpenApplication> applications = {};

  Object table() {
    return {{"items", items},
            {"applications", applications, "The web applications that the user can access."}};
  }
};

constexpr Route<PersonalTokens> kListPersonalTokens{"/api/v1/auth/personal-tokens"};
constexpr Route<CreatedPersonalToken, NewPersonalToken> kCreatePersonalToken{kListPersonalTokens.path,
                                                                             Method::kPost};
constexpr Route<> kRevokePersonalToken{"/api/v1/auth/personal-tokens/{id}", Method::kDelete};

}  // namespace patronus::contract
