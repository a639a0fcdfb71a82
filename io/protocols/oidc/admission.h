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
  std::optional<UserRole> role;    // nullopt: no group gives one
  bool is_email_doubtful = false;  // the person may have chosen it
  bool has_factor = false;         // this login has shown a second factor
};

// True if the ID token's claims don't suffice. Okta and others have the rest only at their userinfo endpoint.
[[nodiscard]] bool needs_userinfo(const Settings& settings, const Provider& provider, const Claims& claims);
// True if they have an address, and groups if those count.
[[nodiscard]] bool is_complete(const Settings& settings, const Claims& claims);
// Adds the claims that are missing. Returns false if `userinfo` is not about the same subject.
[[nodiscard]] bool add_userinfo(Claims& claims, const Claims& userinfo);

// Otherwise returns why not.
Result<Person> admit(const Settings& settings, const Provider& provider, const Claims& claims);

}  // namespace patronus::oidc
