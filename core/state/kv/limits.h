// Limits of batches, leases and namespaces. They affect the result of applying a log entry, so all nodes must
// agree on them.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

// From protocol::kLargeBatches on.
inline constexpr size_t kWideBatchOpsMax = 10'000;           // instead of kBatchOpsMax
inline constexpr size_t kDeletedResultBytesMax = 32 * kMiB;  // of the keys that a long deletion returns
inline constexpr size_t kDeletedResultKeyBytes = 128;        // overhead of each returned key
// The share of kLongStepWork that one removed key uses. Unlike kChangedKeyWork, it must never change.
inline constexpr size_t kDeletedKeyWork = 80;
// A lease with keys in more namespaces than this ends gradually, over several revisions.
inline constexpr size_t kLeaseNamespacesMax = 1'024;

// From protocol::kCountedMemory on.
inline constexpr size_t kNamespaceBytes = 640;  // quota overhead of each namespace that has keys
// An application's blocked clients and subscriptions may use as many bytes as its quota, but at least this
// many.
inline constexpr size_t kHeldBytesMin = 256 * kKiB;

}  // namespace patronus::limits
