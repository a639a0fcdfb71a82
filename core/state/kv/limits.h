// Limits of batches and leases from protocol::kLargeBatches on. They determine what an entry does.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kWideBatchOpsMax = 10'000;           // instead of kBatchOpsMax
inline constexpr size_t kDeletedResultBytesMax = 32 * kMiB;  // of the keys that a long deletion returns
inline constexpr size_t kDeletedResultKeyBytes = 128;        // what each counts besides key and value
// What a removed key takes of kLongStepWork. Unlike kChangedKeyWork, no release may change it.
inline constexpr size_t kDeletedKeyWork = 80;
// A lease with keys in more namespaces ends as in earlier versions, over several revisions.
inline constexpr size_t kLeaseNamespacesMax = 1'024;

}  // namespace patronus::limits
