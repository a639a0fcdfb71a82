// Which OpenID Connect provider users log in at, and whom of its users the cluster admits. Requests,
// responses and the state have them as the same JSON. The client's secret is kept apart.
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
  std::string scopes;  // empty: those that the other settings need
  std::string email_claim = "email";
  std::string groups_claim = "groups";
  Texts admin_groups;
  Texts operator_groups;
  Texts viewer_groups;
  Texts member_groups;
  Texts copied_groups;  // "GROUP", or "GROUP=NAME" if it has another name here
  Texts domains;
  bool admit_all = false;
  UserRole default_role = UserRole::kMember;  // of those whom no group gives one
  bool accept_unverified_email = false;
  bool secret_in_body = false;  // client_secret_post, although the provider offers client_secret_basic
  int64_t max_age_seconds = limits::kProviderSessionSeconds;
  std::string ca;  // PEM
  std::string proxy;

  [[nodiscard]] bool has_role_groups() const;
  [[nodiscard]] bool uses_groups() const { return has_role_groups() || !copied_groups.empty(); }
  [[nodiscard]] std::string shown_name() const;
};

// The highest role first.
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

// Changes those that `in` has; null gives the default. Then checks them together.
void read_settings(json::Fields& in, Settings& settings);
// Of the JSON in the state, which was checked when it was written.
[[nodiscard]] Settings stored_settings(std::string_view json);
// Into an open object.
void write_settings(json::Writer& out, const Settings& settings);

// Like normal_email(), for an address or a domain of the provider, where no other letter may pass for one of
// ASCII. Empty if it has stray spaces, since the provider may have another account without them.
[[nodiscard]] std::string provider_address(std::string_view text);

// HTTPS, or HTTP on loopback; without user and fragment.
[[nodiscard]] bool is_safe_url(std::string_view url);

}  // namespace patronus::oidc
