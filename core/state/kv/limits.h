// Limits of batches, leases and namespaces. They determine what an entry does.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

// From protocol::kLargeBatches on.
inline constexpr size_t kWideBatchOpsMax = 10'000;           // instead of kBatchOpsMax
inline constexpr size_t kDeletedResultBytesMax = 32 * kMiB;  // of the keys that a long deletion returns
inline constexpr size_t kDeletedResultKeyBytes = 128;        // what each counts besides key and value
// What a removed key takes of kLongStepWork. Unlike kChangedKeyWork, no release may change it.
inline constexpr size_t kDeletedKeyWork = 80;
// A lease with keys in more namespaces ends as in earlier versions, over several revisions.
inline constexpr size_t kLeaseNamespacesMax = 1'024;

// From protocol::kCountedMemory on.
inline constexpr size_t kNamespaceBytes = 640;  // what a namespace with keys counts besides them
// An application's waits and subscriptions may take as much as its quota, and at least this.
inline constexpr size_t kHeldBytesMin = 256 * kKiB;

}  // namespace patronus::limits
