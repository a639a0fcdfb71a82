// Codes that people type: of an authenticator app (TOTP, RFC 6238), and recovery codes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

inline constexpr std::string_view kTotpLabel = "totp";
inline constexpr int64_t kTotpStepMs = 30'000;

// Converts a typed code to upper case, and removes the spaces and dashes that group its characters.
[[nodiscard]] std::string normal_code(std::string_view typed);
// RFC 4648 section 6, without padding.
[[nodiscard]] std::string base32(std::string_view bytes);

// The user's TOTP secret. It is derived with the cluster secret, so that neither the state nor a backup
// contains it.
[[nodiscard]] std::string totp_secret(const std::string& user_id, const std::string& seed, Crypto& crypto);
// The six-digit code for a time step. Uses HMAC-SHA1, because some apps support nothing else.
[[nodiscard]] std::string totp_code(std::string_view secret, uint64_t step);
// Returns the time step whose code is `typed`: the current step, the previous or the next. nullopt if none
// matches.
[[nodiscard]] std::optional<uint64_t> totp_step(std::string_view secret, std::string_view typed,
                                                int64_t wall_ms);
// The otpauth:// URI for the QR code. Authenticator apps show `site` and `account` to the user.
[[nodiscard]] std::string totp_uri(std::string_view secret, std::string_view site, std::string_view account);

// 80 random bits, as ABCD-EFGH-IJKL-MNOP.
[[nodiscard]] std::string new_recovery_code(Crypto& crypto);
// The hash under which a recovery code is stored.
[[nodiscard]] std::string recovery_code_hash(const std::string& user_id, std::string_view typed);

}  // namespace patronus::auth
