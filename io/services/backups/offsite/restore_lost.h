// Restores a lost cluster from its off-site copies, into an empty data directory. The node there then
// bootstraps a new cluster.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "io/storage/archive/target.h"
#include "io/storage/directory/restore.h"

namespace patronus::backup {

struct RestoreLost {
  Source source;
  // Use these nodes' copies; empty for all, if the target can be listed.
  std::vector<NodeId> nodes;
  std::optional<int64_t> at_ms;  // latest if empty
  std::string directory;         // PATRONUS_DATA_DIR of the new node; must be empty
  NodeId founder;                // id of the new node; empty for the node whose copy is used
  std::string scratch;           // an empty directory with space for two databases and a snapshot
  std::string litestream = "litestream";
  // If a copy can't be read, fail, since it may be the latest one. Else the other copies are used. Damaged
  // copies are passed over in both cases.
  bool needs_all = false;
  Incarnation incarnation;                           // of the new data directory
  ClusterId cluster;                                 // id of the new cluster
  std::function<void(const std::string& line)> say;  // gets progress lines
  // As in RestoreOptions.
  std::function<Result<>()> before_writing;
};

struct RestoredLost {
  ClusterId lost;
  NodeId node;          // the node whose database was used
  Index index;          // last entry in the restored state
  int64_t wall_ms = 0;  // time of that entry
  // Index of the snapshot that was used. Empty if there was none; then the keys of all namespaces are lost.
  std::optional<Index> state;
  std::optional<int64_t> keys_ms;  // the keys are as of this time; at most wall_ms
  SnapshotSummary summary;
};
// Writes to the data directory only once everything is fetched, checked and combined. The error is one line.
Result<RestoredLost> restore_lost(const RestoreLost& wanted);

// A line for the operator if the keys are much older than the rest of what was restored.
[[nodiscard]] std::optional<std::string> old_keys_warning(int64_t keys_ms, int64_t rest_ms);

}  // namespace patronus::backup
