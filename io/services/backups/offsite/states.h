// Snapshots of the whole state at the targets, beside Litestream's copies. They also contain the keys of
// namespaces, which the dashboard's database doesn't have. <target>/<cluster id>/<node id>/state/ has one an
// hour, and recent/ in it has the latest ones. GCS isn't supported.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "io/storage/archive/objects.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::backup {

struct StateWish {
  std::string data_directory;  // of a running node; its checkpoint store is read
  ClusterId cluster;
  Index from;         // wait for a checkpoint that contains this index
  std::string known;  // hash of the keys; if it hasn't changed, no snapshot is written
};
struct StateWritten {
  SnapshotInfo info;
  std::string keys;         // hash of all namespaces' keys
  bool is_written = false;  // false if the keys were known; `info` then has only the index
};
// Writes the last checkpoint, which may be 30 s old, to a snapshot file and checks it. Call this in a
// separate process (see CheckpointStore::open_to_read). Empty if the checkpoint store is empty or belongs to
// another cluster. The error is one line.
[[nodiscard]] std::variant<std::optional<StateWritten>, std::string> write_state(const StateWish& wish,
                                                                                 const std::string& file);

// The folder for the snapshot, and how many are kept there.
struct StatePlace {
  bool is_recent = false;
  size_t kept = 1;
};
// Stores the snapshot unless the target has it already, and deletes the oldest ones above the limit. Returns
// the error, or nullopt.
[[nodiscard]] std::optional<std::string> put_state(Objects& objects, const ClusterId& cluster,
                                                   const NodeId& node, const SnapshotInfo& state,
                                                   const std::string& file, const StatePlace& place);

struct StateObject {
  std::string name;  // relative to the target
  Index index;
};
// The node's snapshots, latest first.
[[nodiscard]] std::variant<std::vector<StateObject>, std::string> list_states(Objects& objects,
                                                                              const ClusterId& cluster,
                                                                              const NodeId& node);

}  // namespace patronus::backup
