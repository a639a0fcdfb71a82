// Opens real data directories as production does.
#pragma once

#include <string>

#include "core/base/result.h"
#include "core/wal/recovery.h"
#include "io/storage/directory/data_directory.h"

namespace patronus::sim {

// Opens a data directory as a node does at its start. `fresh` is the incarnation of a new one. The string
// says why a node can't start from it.
Result<OpenedData> open_directory(const std::string& directory, Incarnation fresh, bool has_peers);

// Writes to the log that the node has joined this cluster. The directory must be closed.
void join_cluster(const std::string& directory, const wal::Recovered& log, const ClusterId& cluster);

}  // namespace patronus::sim
