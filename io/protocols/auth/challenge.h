// Challenges as clients get them. The text authenticates its id, its end and its purpose with the cluster
// secret, so a node that makes one writes nothing, and any node can check it. The log knows whether it was
// answered.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/accounts/login_state.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

[[nodiscard]] Challenge new_challenge(int64_t expires_lease_ms, Crypto& crypto);
// In base64url. `purpose` names the step that takes it, and whatever else it is bound to.
[[nodiscard]] std::string challenge_text(const Challenge& challenge, std::string_view purpose,
                                         Crypto& crypto);
// nullopt unless challenge_text() has made this text for this purpose, and it has not expired at `lease_ms`.
[[nodiscard]] std::optional<Challenge> read_challenge(std::string_view text, std::string_view purpose,
                                                      int64_t lease_ms, Crypto& crypto);

}  // namespace patronus::auth
