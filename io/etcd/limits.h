// Limits of the etcd API.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kEtcdKeysMax = 100'000;            // that one read looks at
inline constexpr size_t kEtcdMessagesMax = 64;             // in the request of a stream
inline constexpr size_t kEtcdResponseBytesMax = 4 * kMiB;  // a larger one is written in pieces,
inline constexpr size_t kEtcdKeysPerTurn = 10'000;         // each of which looks at so many keys

}  // namespace patronus::limits
