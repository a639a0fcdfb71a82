// Snapshot files for transfer between nodes. A data directory has up to three: `made`, which this node wrote
// for others; `incoming`, which it is fetching; and `arrived`, which is complete and becomes the checkpoint
// store at the next start. Use each from one thread at a time.
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/snapshot/snapshot.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/load_state.h"

namespace patronus {

struct TransferPaths {
  std::string made;
  std::string incoming;
  std::string arrived;
};
[[nodiscard]] TransferPaths transfer_paths(const std::string& directory);

// Writes the content of the checkpoint store to a snapshot file and checks it against the state's hash, since
// a node that starts from the copy has nothing to compare it with. The file replaces the previous one once it
// is complete. It isn't synced, since it can be written again. `stop` returns true to abort. The error is
// kCorrupt if the checkpoint store is damaged, else kFailed.
Result<Snapshot> write_transfer_copy(CheckpointStore& checkpoint_store, const std::string& path,
                                     const std::function<bool()>& stop);

// Writes a state as a durable snapshot file. `rows` passes all rows to its argument, in ascending order.
using RowSink = std::function<void(std::string_view key, std::string_view value)>;
Result<> write_state(const std::string& path, const CheckpointEnd& end,
                     const std::function<void(const RowSink&)>& rows);

// Runs before a node starts. Deletes transfer files that a former process made or fetched incompletely. If a
// complete snapshot has arrived, checks all of it and replaces the checkpoint store atomically. A snapshot
// that is damaged, from another cluster, not newer than the checkpoint store, or too large for the disk is
// deleted, and `complain` gets the reason.
// Returns true if it was unusable, so that fetching it again at once wouldn't help. The error is a disk's, as
// one line for the operator.
// `must`: the node has no other data to start from. Then an unusable snapshot is an error, and the file
// stays.
Result<bool> install_arrived(const std::string& directory, Incarnation incarnation, const ClusterId& cluster,
                             bool must, size_t map_bytes, const LoadProgress& progress,
                             const std::function<void(const std::string&)>& complain);

}  // namespace patronus
