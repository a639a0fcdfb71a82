// Snapshots of the whole state at the targets, beside Litestream's copies. They also contain the keys of
// namespaces, which the dashboard's database doesn't have. <target>/<cluster id>/<node id>/state/ has one an
// hour, and recent/ in it has the latest ones:
//
//   ID.snapshot              a snapshot that fits in one part, or a snapshot of an earlier release
//   ID/000000, ID/000001, …  the parts of a larger snapshot
//   ID.parts                 their number. It is written last, so the snapshot is complete if it exists
//   latest                   a LatestState; only in state/ itself
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/services/backups/offsite/limits.h"
#include "io/storage/archive/objects.h"

namespace patronus::backup {

struct StateObject {
  std::string name;  // relative to the target
  Index index;
};

// The folder for the snapshot, and how many are kept there.
struct StatePlace {
  bool is_recent = false;
  size_t kept = 1;
  size_t part_bytes = limits::kBackupStatePartBytes;
};
// Stores the snapshot with this id unless the target has it already. Deletes the oldest ones above the limit,
// and the parts of interrupted uploads. Holds one part in memory.
Result<StateObject> put_state(Objects& objects, const ClusterId& cluster, const NodeId& node,
                              const std::string& id, const std::string& file, const StatePlace& place);

// The node's complete snapshots, latest first.
Result<std::vector<StateObject>> list_states(Objects& objects, const ClusterId& cluster, const NodeId& node);

// Writes the snapshot to a local file. The error is kCorrupt if the target responds, but a part is missing.
Result<> get_state(Objects& objects, const StateObject& state, const std::string& to_file);
// Passes the snapshot to `take` in pieces, and ends at its first error. A snapshot in one object goes through
// `scratch_file`, since that of an earlier release may be too large for memory.
using TakePiece = std::function<Result<>(std::string_view piece)>;
Result<> read_state(Objects& objects, const StateObject& state, const std::string& scratch_file,
                    const TakePiece& take);
// Passes a local file to `take` in pieces of `piece_bytes`; the last piece may be shorter.
Result<> read_in_pieces(const std::string& file, size_t piece_bytes, const TakePiece& take);

// Unchanged keys aren't copied again, so the time in a snapshot doesn't tell how old its keys are. This
// record says until when the node had the same keys as its last copy.
struct LatestState {
  std::string name;  // as in StateObject
  std::string keys;  // hash of all namespaces' keys
  int64_t keys_ms = 0;
};
Result<> write_latest(Objects& objects, const ClusterId& cluster, const NodeId& node,
                      const LatestState& latest);
// Without a name if the record is missing, damaged or can't be read.
[[nodiscard]] LatestState read_latest(Objects& objects, const ClusterId& cluster, const NodeId& node);

}  // namespace patronus::backup
