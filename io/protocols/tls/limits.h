// Limits of TLS.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kTlsChainBytesMax = 64 * kKiB;  // the peer's certificates
inline constexpr int kTlsChainDepthMax = 4;             // CAs between a certificate and its root
inline constexpr size_t kTlsComplaintsMax = 64;         // different problems that are logged in a minute

}  // namespace patronus::limits
