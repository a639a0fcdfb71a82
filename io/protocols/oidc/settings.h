// Single sign-on settings: the OpenID Connect provider, and which of its users may log in. Requests,
// responses and the replicated state use the same JSON for them. The client secret is stored separately.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/rights/role.h"
#include "io/base/json/fields.h"
#include "io/base/json/writer.h"
#include "io/protocols/oidc/limits.h"

namespace patronus::oidc {

using Texts = std::vector<std::string>;

struct Settings {
  std::string issuer;
  std::string client_id;
  std::string name;    // on the login page; empty: the issuer's host
  std::string scopes;  // empty: the scopes that the other settings need
  std::string email_claim = "email";
  std::string groups_claim = "groups";
  Texts admin_groups;
  Texts operator_groups;
  Texts viewer_groups;
  Texts member_groups;
  Texts copied_groups;  // "GROUP", or "GROUP=NAME" if it has another name here
  Texts domains;
  bool admit_all = false;
  UserRole default_role = UserRole::kMember;  // for a new user whose groups grant no role
  bool accept_unverified_email = false;
  bool secret_in_body = false;  // client_secret_post, although the provider offers client_secret_basic
  int64_t max_age_seconds = limits::kProviderSessionSeconds;
  std::string ca;  // PEM
  std::string proxy;

  [[nodiscard]] bool has_role_groups() const;
  [[nodiscard]] bool uses_groups() const { return has_role_groups() || !copied_groups.empty(); }
  [[nodiscard]] std::string shown_name() const;
};

// Maps a role to the setting that lists its groups. kRoleGroups has the highest role first.
struct RoleGroups {
  std::string_view field;
  UserRole role;
  Texts Settings::* groups;
};
inline constexpr std::array<RoleGroups, 4> kRoleGroups{
    {{"admin_groups", UserRole::kAdmin, &Settings::admin_groups},
     {"operator_groups", UserRole::kOperator, &Settings::operator_groups},
     {"viewer_groups", UserRole::kViewer, &Settings::viewer_groups},
     {"member_groups", UserRole::kMember, &Settings::member_groups}}};

struct CopiedGroup {
  std::string of_provider;
  std::string here;
};
[[nodiscard]] CopiedGroup copied_group(std::string_view setting);

// Updates the settings that are present in `in`; null resets a setting to its default. Then validates all
// settings, and adds errors to `in`.
void read_settings(json::Fields& in, Settings& settings);
// Parses the JSON from the replicated state, which was validated when it was written.
[[nodiscard]] Settings stored_settings(std::string_view json);
// Adds the settings as fields to an open JSON object.
void write_settings(json::Writer& out, const Settings& settings);

// Like normal_email(), for an address or domain from the provider, but never turns another letter into an
// ASCII one. Returns "" if the text has invisible spaces, since the address without them may belong to
// another account.
[[nodiscard]] std::string provider_address(std::string_view text);

// True for an HTTPS URL, or an HTTP URL on loopback, that has no user name and no fragment.
[[nodiscard]] bool is_safe_url(std::string_view url);

}  // namespace patronus::oidc
