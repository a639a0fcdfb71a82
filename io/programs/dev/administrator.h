// Gives a development node its administrator and its token, through the HTTP API like any other client.
#pragma once

#include <string>

#include "core/base/result.h"
#include "io/base/values/address.h"

namespace patronus::dev {

inline constexpr const char* kAdminEmail = "admin@example.org";
inline constexpr const char* kTokenUser = "dev";  // the token's name, which is the user name for Redis

// The credentials that the node accepts. With the data of an earlier start, the user may have changed or
// revoked them.
struct Credentials {
  std::string password;  // empty if it was changed
  std::string token;     // empty if it was revoked, and the password to create another one was changed too
};

// The node must be ready. Creates what is missing, and keeps `stored_token` if it is valid. The password is
// derived from the cluster secret, so it is the same at each start. The error is one line.
Result<Credentials> set_up_administrator(const Address& node, const std::string& cluster_secret,
                                         const std::string& stored_token);

// Deletes the token that an earlier start with --no-password may have left. It grants no access, but would
// appear in the list of tokens.
void revoke_no_password_token(const Address& node, const std::string& token);

}  // namespace patronus::dev
