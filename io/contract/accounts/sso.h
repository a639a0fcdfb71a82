// Logins at an OpenID Connect provider, and their settings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/sessions.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::contract {

// In a request, an omitted setting is unchanged (outer nullopt), and null resets it to its default (inner
// nullopt).
using SsoText = std::optional<std::optional<std::string>>;
using SsoList = std::optional<std::optional<std::vector<std::string>>>;
using SsoSwitch = std::optional<std::optional<bool>>;
using SsoSeconds = std::optional<std::optional<int64_t>>;
inline constexpr Schema kSsoList = optional(at_most(limits::kProviderListMax));

// The replicated state stores the same JSON, so the node reads and writes these fields with
// io/protocols/oidc/settings.h.
struct SsoFields {
  BODY();
  SsoText FIELD(issuer, kOptional);
  SsoText FIELD(client_id, kOptional);
  SsoText FIELD(name, kOptional, "The name shown on the login page.");
  SsoText FIELD(scopes, kOptional,
                "If empty, defaults to openid, email and profile, plus groups if groups are used and the "
                "provider supports that scope.");
  SsoText FIELD(email_claim, kOptional, "The claim that contains the user's email address, such as upn.");
  SsoText FIELD(groups_claim, kOptional);
  SsoList FIELD(admin_groups, kSsoList,
                "Provider groups that grant this role. The highest matching role applies.");
  SsoList FIELD(operator_groups, kSsoList);
  SsoList FIELD(viewer_groups, kSsoList);
  SsoList FIELD(member_groups, kSsoList);
  SsoList FIELD(copied_groups, kSsoList,
                "GROUP or GROUP=NAME. At each login, the user is added to or removed from the corresponding "
                "local group.");
  SsoList FIELD(domains, kSsoList, "Allow accounts that the provider has verified for one of these domains.");
  SsoSwitch FIELD(admit_all, kOptional);
  SsoText FIELD(default_role, optional(kRole), "The initial role for users whose groups grant no role.");
  SsoSwitch FIELD(accept_unverified_email, kOptional);
  SsoSwitch FIELD(secret_in_body, kOptional,
                  "Use client_secret_post even if the provider supports client_secret_basic.");
  SsoSeconds FIELD(max_age_seconds,
                   optional(integer(limits::kProviderSessionSecondsMin, limits::kProviderSessionSecondsMax)),
                   "Maximum session lifetime.");
  SsoText FIELD(ca, kOptional,
                "PEM-encoded CA certificates for the provider. If set, no other CAs are trusted.");
  SsoText FIELD(proxy, kOptional);
};

struct SsoSettings : SsoFields {
  BODY("SsoSettings", extends<SsoFields>());
  bool FIELD(has_client_secret);
  std::string FIELD(redirect_uri, kOrNull, "Register this URI and logout_uri with the provider.");
  std::string FIELD(logout_uri, kOrNull);
  Index FIELD(mod_revision);
};

struct SsoChange : SsoFields {
  BODY("", extends<SsoFields>());
  SsoText FIELD(client_secret, kOptional, "Empty if the client has no secret.");
};

struct ProviderCheck {
  BODY();
  std::string FIELD(name);
  std::string FIELD(result, one_of("ok warning failed"));
  std::string FIELD(detail);
};

struct SsoTest {
  BODY();
  std::string FIELD(node);
  bool FIELD(ok, "True if no check failed.");
  std::vector<ProviderCheck> FIELD(checks);
};

struct ProviderAnswer {
  BODY();
  std::string FIELD(state, "Pass all fields exactly as the provider sent them to the callback.");
  std::string FIELD(code, kOptional);
  std::string FIELD(iss, kOptional);
  std::string FIELD(error, kOptional);
  std::optional<std::string> FIELD(error_description, kOptional);
};

constexpr Route<SsoSettings> kGetSso{"/api/v1/auth/sso"};
constexpr Route<SsoSettings, SsoChange> kChangeSso{kGetSso.path, Method::kPatch};
constexpr Route<> kRemoveSso{kGetSso.path, Method::kDelete};
constexpr Route<SsoTest> kTestSso{"/api/v1/auth/sso/test", Method::kPost};
constexpr Route<Redirection> kBeginSsoLogin{"/api/v1/auth/sso/begin", Method::kPost};
constexpr Route<Tokens, ProviderAnswer> kLogInBySso{"/api/v1/auth/sso/login", Method::kPost};

}  // namespace patronus::contract
