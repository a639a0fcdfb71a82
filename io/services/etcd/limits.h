// Limits of the etcd API.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kEtcdKeysMax = 100'000;             // that one read looks at
inline constexpr size_t kEtcdMessagesMax = 64;              // in the request of a stream
inline constexpr size_t kEtcdFieldsMax = 1'024;             // of a message of protobuf
inline constexpr size_t kEtcdFragmentBytes = 1'536 * kKiB;  // of events, if a watch wants fragments
inline constexpr Duration kEtcdWaitCheck =
    1s;  // between checks that the node of a waiting client isn't cut off
inline constexpr int64_t kEtcdOwnLeaseSeconds = 60;        // for a lock or campaign without a lease
inline constexpr size_t kEtcdResponseBytesMax = 4 * kMiB;  // a larger one is written in pieces,
inline constexpr size_t kEtcdKeysPerTurn = 10'000;         // each of which looks at so many keys

}  // namespace patronus::limits
