// Logins at an OpenID Connect provider, and their settings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/sessions.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::contract {

// A setting that is missing stays as it is, and null gives the default.
using SsoText = std::optional<std::optional<std::string>>;
using SsoList = std::optional<std::optional<std::vector<std::string>>>;
using SsoSwitch = std::optional<std::optional<bool>>;
using SsoSeconds = std::optional<std::optional<int64_t>>;
inline constexpr Schema kSsoList = optional(at_most(limits::kProviderListMax));

// The state has the same JSON, so the node reads and writes these with io/protocols/oidc/settings.h.
struct SsoFields {
  SsoText issuer = {};
  SsoText client_id = {};
  SsoText name = {};
  SsoText scopes = {};
  SsoText email_claim = {};
  SsoText groups_claim = {};
  SsoList admin_groups = {};
  SsoList operator_groups = {};
  SsoList viewer_groups = {};
  SsoList member_groups = {};
  SsoList copied_groups = {};
  SsoList domains = {};
  SsoSwitch admit_all = {};
  SsoText default_role = {};
  SsoSwitch accept_unverified_email = {};
  SsoSwitch secret_in_body = {};
  SsoSeconds max_age_seconds = {};
  SsoText ca = {};
  SsoText proxy = {};

  Object table() {
    return {{"issuer", issuer, kOptional},
            {"client_id", client_id, kOptional},
            {"name", name, kOptional, "The name shown on the login page."},
            {"scopes", scopes, kOptional,
             "If empty, defaults to openid, email and profile, plus groups if groups are used and the "
             "provider supports that scope."},
            {"email_claim", email_claim, kOptional,
             "The claim that contains the user's email address, such as upn."},
            {"groups_claim", groups_claim, kOptional},
            {"admin_groups", admin_groups, kSsoList,
             "Provider groups that grant this role. The highest matching role applies."},
            {"operator_groups", operator_groups, kSsoList},
            {"viewer_groups", viewer_groups, kSsoList},
            {"member_groups", member_groups, kSsoList},
            {"copied_groups", copied_groups, kSsoList,
             "GROUP or GROUP=NAME. At each login, the user is added to or removed from the corresponding "
             "local group."},
            {"domains", domains, kSsoList,
             "Allow accounts that the provider has verified for one of these domains."},
            {"admit_all", admit_all, kOptional},
            {"default_role", default_role, optional(kRole),
             "The initial role for users whose groups grant no role."},
            {"accept_unverified_email", accept_unverified_email, kOptional},
            {"secret_in_body", secret_in_body, kOptional,
             "Use client_secret_post even if the provider supports client_secret_basic."},
            {"max_age_seconds", max_age_seconds,
             optional(integer(limits::kProviderSessionSecondsMin, limits::kProviderSessionSecondsMax)),
             "Maximum session lifetime."},
            {"ca", ca, kOptional,
             "PEM-encoded CA certificates for the provider. If set, no other CAs are trusted."},
            {"proxy", proxy, kOptional}};
  }
};

struct SsoSettings : SsoFields {
  bool has_client_secret = false;
  std::string redirect_uri = {};
  std::string logout_uri = {};
  Index mod_revision = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"SsoSettings",
            {{"has_client_secret", has_client_secret},
             {"redirect_uri", redirect_uri, kOrNull, "Register this URI and logout_uri with the provider."},
             {"logout_uri", logout_uri, kOrNull},
             {"mod_revision", mod_revision}},
            &table_of<SsoFields>()};
  }
};

struct SsoChange : SsoFields {
  SsoText client_secret = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"client_secret", client_secret, kOptional, "Empty if the client has no secret."}},
            &table_of<SsoFields>()};
  }
};

struct ProviderCheck {
  std::string name = {};
  std::string result = {};
  std::string detail = {};

  Object table() {
    return {{"name", name}, {"result", result, one_of("ok warning failed")}, {"detail", detail}};
  }
};

struct SsoTest {
  std::string node = {};
  bool ok = false;
  std::vector<ProviderCheck> checks = {};

  Object table() { return {{"node", node}, {"ok", ok, "True if no check failed."}, {"checks", checks}}; }
};

struct ProviderAnswer {
  std::string state = {};
  std::string code = {};
  std::string iss = {};
  std::string error = {};
  std::optional<std::string> error_description = {};

  Object table() {
    return {{"state", state, "Pass all fields exactly as the provider sent them to the callback."},
            {"code", code, kOptional},
            {"iss", iss, kOptional},
            {"error", error, kOptional},
            {"error_description", error_description, kOptional}};
  }
};

constexpr Route<SsoSettings> kGetSso{"/api/v1/auth/sso"};
constexpr Route<SsoSettings, SsoChange> kChangeSso{kGetSso.path, Method::kPatch};
constexpr Route<> kRemoveSso{kGetSso.path, Method::kDelete};
constexpr Route<SsoTest> kTestSso{"/api/v1/auth/sso/test", Method::kPost};
constexpr Route<Redirection> kBeginSsoLogin{"/api/v1/auth/sso/begin", Method::kPost};
constexpr Route<Tokens, ProviderAnswer> kLogInBySso{"/api/v1/auth/sso/login", Method::kPost};

}  // namespace patronus::contract
