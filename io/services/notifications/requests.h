// The request that delivers a message, in the format of each kind of target.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/base/web_request.h"
#include "io/protocols/auth/crypto.h"
#include "io/services/notifications/records.h"
#include "io/services/notifications/wording.h"

namespace patronus::notify {

// Standard Webhooks writes a signing key as this prefix followed by Base64. Text without the prefix is used
// as the key directly.
inline constexpr std::string_view kKeyPrefix = "whsec_";
inline constexpr const char* kTestCode = "test";
inline constexpr const char* kLockedTarget =
    "the URL was encrypted with a different cluster secret; remove the target and add it again";

// nullopt if this node can't decrypt the target's URL.
[[nodiscard]] std::optional<WebRequest> request_for(const Target& target, const Message& message,
                                                    auth::Crypto& crypto);
// Returns why the delivery failed, or an empty string if it succeeded.
[[nodiscard]] std::string failure_in(const WebAnswer& answer);

}  // namespace patronus::notify
