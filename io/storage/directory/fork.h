// Turns copies of a cluster's data directories into a cluster of their own, such as for staging.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/storage/directory/restore.h"

namespace patronus {

// Rewrites the data directory for the first node of a new cluster. Keys, users and tables are kept.
// Everything that depends on the cluster secret is deleted: sessions, signing keys, API tokens, and the node
// CA. The new cluster doesn't know the original's id, so neither accepts the other's nodes. If this is
// interrupted, the node doesn't start, and the directory must be copied again. The error is one line for the
// operator.
Result<SnapshotSummary> fork_directory(RestoreOptions options);

// Empties another copy, and lets its node join only the cluster with this id.
Result<> join_fork(const std::string& directory, const ClusterId& cluster);

}  // namespace patronus
