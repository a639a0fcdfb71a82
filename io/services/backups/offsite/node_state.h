// Reads the last checkpoint of a running node, which may be 30 s old. Call these in a separate process (see
// CheckpointStore::open_to_read). Errors are one line.
#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/raft/entry.h"

namespace patronus::backup {

struct NodeState {
  Index index;
  int64_t wall_ms = 0;  // time of that entry
  std::string keys;     // KeysHash; empty if it wasn't computed
  std::string id;       // of the snapshot; empty if none was written
};

// Reads no rows. If `from` isn't 0, waits for a checkpoint that contains this index. Empty if the checkpoint
// store is empty or belongs to another cluster.
Result<std::optional<NodeState>> last_checkpoint(const std::string& data_directory, const ClusterId& cluster,
                                                 Index from = {});

// The hash of the keys in the checkpoint; empty if they can't be read.
[[nodiscard]] std::string keys_of_checkpoint(const std::string& data_directory);

// Writes the checkpoint to a snapshot file, and checks the file.
Result<NodeState> write_state(const std::string& data_directory, const ClusterId& cluster,
                              const std::string& file);

}  // namespace patronus::backup
