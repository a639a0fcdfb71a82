// Snapshot files in the directory snapshots/ of a data directory. The latest limits::kSnapshotsKept are kept.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

// Writes the content of the checkpoint store to a durable snapshot file, then deletes the oldest files above
// the limit. `stop` returns true to abort.
Result<SnapshotInfo> save_snapshot(CheckpointStore& checkpoint_store, const std::string& directory,
                                   const std::function<bool()>& stop);
// Latest first, without the temporary ones.
[[nodiscard]] std::vector<SnapshotInfo> list_snapshots(const std::string& directory);
// The directory snapshots/ of a data directory, and the path of one file in it.
[[nodiscard]] std::string snapshots_place(const std::string& directory);
[[nodiscard]] std::string snapshot_path(const std::string& directory, const std::string& id);
[[nodiscard]] std::optional<SnapshotInfo> find_snapshot(const std::string& directory, const std::string& id);
// Renames a synced file in snapshots/ to a snapshot's name, durably, then deletes the oldest files above the
// limit. A temporary snapshot only serves a restore or its preview: it has a separate limit, so it never
// replaces a snapshot that an operator has taken.
Result<> keep_snapshot(const std::string& directory, const std::string& path, const std::string& id,
                       bool is_temporary = false);
// Answers a query for the list or for a part of a file.
[[nodiscard]] SnapshotAnswer answer_query(const std::string& directory, const SnapshotQuery& query);

}  // namespace patronus
