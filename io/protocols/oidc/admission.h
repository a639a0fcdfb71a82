// Decides by the provider's claims whether a person may log in, and with which role.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/state/rights/role.h"
#include "io/protocols/oidc/claims.h"
#include "io/protocols/oidc/provider.h"
#include "io/protocols/oidc/settings.h"

namespace patronus::oidc {

struct Person {
  std::string email;
  std::string name;
  Texts groups;
  std::optional<UserRole> role;    // nullopt if none of the groups grants a role
  bool is_email_doubtful = false;  // the address is unverified, so the person may have chosen it freely
  bool has_factor = false;         // the person used a second factor at this login
};

// True if the ID token's claims don't suffice. Okta and others have the rest only at their userinfo endpoint.
[[nodiscard]] bool needs_userinfo(const Settings& settings, const Provider& provider, const Claims& claims);
// True if the claims have an email address, and also groups if the settings use groups.
[[nodiscard]] bool is_complete(const Settings& settings, const Claims& claims);
// Adds the claims of `userinfo` that `claims` lacks. Returns false if `userinfo` is about another subject.
[[nodiscard]] bool add_userinfo(Claims& claims, const Claims& userinfo);

// Returns the person if the settings allow the login, and otherwise an error with the reason.
Result<Person> admit(const Settings& settings, const Provider& provider, const Claims& claims);

}  // namespace patronus::oidc
