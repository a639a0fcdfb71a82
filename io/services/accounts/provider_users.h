// The end of a login at the provider: brings the user and the user's groups up to date, and opens a session.
#pragma once

#include "io/protocols/oidc/claims.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/provider.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

// Responds with `refusal`, after revoking the user's sessions and personal tokens: the provider no longer
// admits this user. `user` may be null.
[[nodiscard]] Step turn_away(const AccountService& node, const User* user, Problem refusal);

// `claims` must already be verified. Opening the session consumes `challenge`.
[[nodiscard]] Step enter_by_provider(AccountService& node, const Visitor& visitor, const ProviderCall& call,
                                     const oidc::Claims& claims, const Challenge& challenge);

}  // namespace patronus::api
