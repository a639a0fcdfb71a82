// Reads the snapshots of the whole state that releases up to 0.4.0 stored beside Litestream's copies. They
// contain the keys of namespaces, which the dashboard's database doesn't have. They are in
// <target>/<cluster id>/<node id>/state/, and in recent/ below it:
//
//   ID.snapshot              a snapshot in one object
//   ID/000000, ID/000001, …  the parts of a larger snapshot
//   ID.parts                 their number. The snapshot is complete only if this exists
//   latest                   a LatestState; only in state/ itself
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/offsite/limits.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

struct StateObject {
  std::string name;  // relative to the target
  Index index;
};

// The node's complete snapshots, latest first.
Result<std::vector<StateObject>> list_states(Objects& objects, const ClusterId& cluster, const NodeId& node);

// Writes the snapshot to a local file. The error is kCorrupt if the target responds, but a part is missing.
Result<> get_state(Objects& objects, const StateObject& state, const std::string& to_file);

// Unchanged keys weren't copied again, so the time in a snapshot doesn't tell how old its keys are. This
// record says until when the node had the same keys as its last copy.
struct LatestState {
  std::string name;  // as in StateObject
  std::string keys;  // hash of all namespaces' keys
  int64_t keys_ms = 0;
};
// Without a name if the record is missing, damaged or can't be read.
[[nodiscard]] LatestState read_latest(Objects& objects, const ClusterId& cluster, const NodeId& node);

}  // namespace patronus::backup
