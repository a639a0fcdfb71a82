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
inline constexpr size_t kProviderQuoteBytesMax = 300;  // of its text in a message
inline constexpr int64_t kProviderClockSeconds = 120;  // by which its clock may differ
inline constexpr int64_t kLogoutTokenSeconds = 600;    // for one without exp

inline constexpr Duration kProviderTimeout = 8s;       // for all requests of one step of a login
inline constexpr Duration kProviderKnownFor = 10min;   // then its metadata and keys are read again
inline constexpr Duration kProviderLoginLife = 30min;  // from leaving for the provider to returning

}  // namespace patronus::limits
