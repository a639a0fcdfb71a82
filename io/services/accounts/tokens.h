// Tokens of programs. A program sends its token like an access token. It is valid until it expires or is
// revoked, on every node.
#pragma once

#include <string>

#include "core/state/accounts/api_token.h"
#include "io/contract/accounts/tokens.h"
#include "io/node/operations/call.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

// GET /auth/me of a program.
[[nodiscard]] Step own_token(const AccountService& node, const Caller& caller);
// Why an administrator should replace or confirm the token, as the rest of a sentence; empty if there is no
// need.
[[nodiscard]] std::string confirmation_reason(const StateView& store, const std::string& id,
                                              const ApiToken& token);
// The token exists.
[[nodiscard]] contract::ListedToken listed_token(const View& node, const std::string& id);
[[nodiscard]] contract::Token token_body(const std::string& id, const ApiToken& token);

}  // namespace patronus::api
