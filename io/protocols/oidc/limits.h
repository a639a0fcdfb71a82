// Limits of logins at an OpenID Connect provider.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/base/limits.h"

namespace patronus::limits {

// Settings.
inline constexpr size_t kProviderTextBytesMax = 255;  // a client's id, a group, a claim's name
inline constexpr size_t kProviderListMax = 32;
inline constexpr size_t kProviderAuthoritiesBytesMax = 16 * kKiB;
inline constexpr size_t kClientSecretBytesMax = 2 * kKiB;
inline constexpr int64_t kProviderSessionSeconds = int64_t{12} * 3'600;
inline constexpr int64_t kProviderSessionSecondsMin = 120;
inline constexpr int64_t kProviderSessionSecondsMax = int64_t{30} * 86'400;

// What the provider sends.
inline constexpr size_t kProviderUrlBytesMax = 2 * kKiB;
inline constexpr size_t kProviderKeysMax = 32;
inline constexpr size_t kProviderQuoteBytesMax = 300;  // of the provider's text that an error message quotes
inline constexpr int64_t kProviderClockSeconds = 120;  // allowed clock skew
inline constexpr int64_t kLogoutTokenSeconds = 600;    // lifetime of a logout token that has no exp claim

inline constexpr Duration kProviderTimeout = 8s;       // for all requests of one step of a login
inline constexpr Duration kProviderKnownFor = 10min;   // how long the provider's metadata and keys are cached
inline constexpr Duration kProviderLoginLife = 30min;  // from leaving for the provider to returning

}  // namespace patronus::limits
