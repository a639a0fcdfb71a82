// Login challenges in the form that clients get. A MAC with the cluster secret covers the challenge's ID,
// expiry and purpose. So a node stores nothing when it creates a challenge, and any node can verify it. The
// replicated state records which challenges were used.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/accounts/login_state.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

[[nodiscard]] Challenge new_challenge(int64_t expires_lease_ms, Crypto& crypto);
// Encodes the challenge in base64url. `purpose` names the login step that accepts it, and anything else it is
// bound to.
[[nodiscard]] std::string challenge_text(const Challenge& challenge, std::string_view purpose,
                                         Crypto& crypto);
// nullopt unless challenge_text() has made this text for this purpose, and it has not expired at `lease_ms`.
[[nodiscard]] std::optional<Challenge> read_challenge(std::string_view text, std::string_view purpose,
                                                      int64_t lease_ms, Crypto& crypto);

}  // namespace patronus::auth
