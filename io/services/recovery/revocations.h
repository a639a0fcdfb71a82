// A restore to an earlier time must not bring back what was revoked since. The state at the end of the
// archive shows what that is. Credentials that were created since are not taken from it.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/recovery/access_rows.h"

namespace patronus::recovery {

// kSuspect is for a restore after a break-in, when a later password or secret may be the intruder's. Then
// neither the earlier nor the later one is accepted.
enum class LaterState : uint8_t { kTrusted, kSuspect };

// Changes `rows`, and returns a line for each revocation.
Result<std::vector<std::string>> apply_revocations(AccessRows& rows, const AccessRows& later,
                                                   const Secrets& secrets, LaterState trust);

// The stored form of a password that nothing matches: an invitation that has expired.
[[nodiscard]] std::string no_password(const User& user, auth::Crypto& crypto);

}  // namespace patronus::recovery
