// Limits of the etcd API.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kEtcdKeysMax = 100'000;             // that a read of leases or candidates looks at
inline constexpr size_t kEtcdMessagesMax = 64;              // in the request of a stream
inline constexpr size_t kEtcdFieldsMax = 32'768;            // of a message of protobuf
inline constexpr size_t kEtcdFragmentBytes = 1'536 * kKiB;  // of events, if a watch wants fragments
inline constexpr Duration kEtcdWaitCheck =
    1s;  // between checks that the node of a waiting client isn't cut off
inline constexpr int64_t kEtcdOwnLeaseSeconds = 60;        // for a lock or campaign without a lease
inline constexpr size_t kEtcdResponseBytesMax = 4 * kMiB;  // a larger one is written in pieces
inline constexpr size_t kEtcdPieceBytes = 256 * kKiB;      // of one that is put together before it is sent
// A read of a range goes on in a later turn after this. One that needs no second turn needs no history.
inline constexpr uint64_t kEtcdRangeWork = kEtcdKeysMax * kLookedKeyWork;
inline constexpr Duration kEtcdReadPatience = 60s;   // for all turns before a response begins
inline constexpr size_t kEtcdSortedAtOnce = 32'768;  // keys that one pass over a range finds and sorts

}  // namespace patronus::limits
