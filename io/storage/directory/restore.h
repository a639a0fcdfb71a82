// Checks snapshot files, and creates a data directory from one, as the first node of a new cluster.
#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/snapshot/snapshot.h"
#include "io/storage/directory/restore_merge.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

class Store;

struct SnapshotSummary {
  Snapshot snapshot;
  ClusterId cluster;
  Term term;
  uint64_t keys = 0;
  uint64_t users = 0;
  uint64_t sessions = 0;
  uint64_t sites = 0;
  uint64_t policies = 0;
  int64_t wall_ms = 0;  // time of the last entry in the snapshot, in the cluster's clock
};

// Reads the whole file and builds the state from it, as a restore does. The error is one line for the
// operator. `look` may be empty; it gets the state.
using StateLook = std::function<void(const Store&)>;
Result<SnapshotSummary> check_snapshot(const std::string& file, const StateLook& look = {});

// Revisions of the new cluster begin that much above the backup's: more than a cluster writes in half a day.
inline constexpr uint64_t kRevisionsSkipped = 1'000'000'000;

struct RestoreOptions {
  std::string file = {};
  std::string directory = {};    // must be empty, not exist, or have an interrupted restore
  bool keep_sessions = false;    // else all end: a snapshot may contain sessions that were revoked later
  Incarnation incarnation = {};  // of the new data directory
  ClusterId cluster = {};        // the new cluster's id
  // Called before the data directory is written, when it is locked and empty. An error ends the restore. May
  // be empty. If it is set, the note stays after an error too, so that the node tries again.
  std::function<Result<>()> before_writing = {};
  // Changes the rows of a snapshot, and keeps their order. May be empty.
  std::function<void(StateRows&)> edit = {};
  Index seen_revision = {};  // that clients have seen, if it is later than the snapshot's
  bool is_copy = false;      // the new cluster doesn't continue the original, which may still run
};
// Creates the data directory. If this is interrupted, a note stays there (bootstrap_note.h): the node doesn't
// start, and the restore can be repeated.
Result<SnapshotSummary> restore_snapshot(const RestoreOptions& options);

// The same from rows, instead of `options.file`.
Result<SnapshotSummary> restore_state(StateContent&& state, const RestoreOptions& options);

// Deletes what an interrupted restore has left in the directory, and the note. Does nothing if there is no
// note.
Result<> drop_interrupted_restore(const std::string& directory);

// Writes the snapshot file `to_file` from the rows of a dashboard database and, if `snapshot_file` is set,
// from that snapshot (restore_merge.h). A snapshot that is newer than the database is used alone. `node` is
// the database's.
Result<> write_merged_snapshot(DatabaseContent&& database, const std::string& snapshot_file,
                               const NodeId& node, const std::string& to_file);

}  // namespace patronus
