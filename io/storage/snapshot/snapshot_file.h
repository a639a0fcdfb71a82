// The snapshot files that a node keeps for operators: their names, and the queries that read and write them.
// io/storage/snapshot/format.h describes their content.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/snapshot/snapshot.h"
#include "core/state/kv/key_ops.h"
#include "core/state/restore/restore_ops.h"
#include "core/state/rights/application.h"

namespace patronus {

// The name of a snapshot file: index and hash. So the same state has the same name on every node.
[[nodiscard]] std::string snapshot_id(const Snapshot& snapshot);
// The index in such a name; nullopt if it isn't one.
[[nodiscard]] std::optional<Index> index_in_snapshot_id(std::string_view id);
[[nodiscard]] inline bool is_snapshot_id(std::string_view id) { return index_in_snapshot_id(id).has_value(); }

struct SnapshotInfo {
  std::string id;
  Index index;
  uint64_t bytes = 0;
  WallTime made;

  friend bool operator==(const SnapshotInfo&, const SnapshotInfo&) = default;
};

// The keys of a snapshot that a restore into a running cluster leaves out.
struct KeysLeftOut {
  uint64_t orphaned = 0;  // whose lease has ended
  uint64_t misnamed = 0;  // whose names can't be created any more
  // How many of all these each namespace has; for the first kLeftOutNamespacesMax.
  std::map<std::string, uint64_t, std::less<>> namespaces;

  [[nodiscard]] uint64_t all() const { return orphaned + misnamed; }
  // A sentence for people; empty if there are none.
  [[nodiscard]] std::string text() const;

  friend bool operator==(const KeysLeftOut&, const KeysLeftOut&) = default;
};

// The running cluster, as far as it decides which keys a restore leaves out.
struct RestoreTarget {
  protocol::Version version = protocol::kPrevious;
  std::shared_ptr<const std::vector<LeaseId>> leases{};  // that live, in ascending order; null: unknown
  size_t quota = limits::kQuotaBytesMax;
  RestoreSelection selection = {};
  std::string application = {};                             // whose namespaces SnapshotContent names
  std::shared_ptr<const std::vector<std::string>> sites{};  // the ids, in ascending order; null: unknown
};

// What a restore into a running cluster must know about a snapshot.
struct SnapshotContent {
  Snapshot snapshot;
  ClusterId cluster;
  uint64_t keys = 0;
  uint64_t sites = 0;
  uint64_t policies = 0;
  uint64_t rows = 0;       // to stage for all of these
  uint64_t rows_hash = 0;  // of the staged rows (core/state/restore/staged_rows.h)
  int64_t wall_ms = 0;     // the cluster's wall time at the last entry
  KeysLeftOut left_out = {};
  // Only with a selection; by the snapshot's namespace.
  std::map<std::string, uint64_t, std::less<>> selected_keys = {};
  std::map<std::string, NamespaceSettings, std::less<>> selected_settings = {};
  uint64_t staged_bytes = 0;
  uint64_t cost = 0;   // of the staged rows, in the quota
  uint64_t quota = 0;  // of its cluster
  std::vector<std::string> application_namespaces = {};
  std::optional<Application> application = {};  // that the target names
  std::string key_events = {};                  // that application's notify-keyspace-events
  std::vector<std::string> with_grants = {};    // namespaces whose settings are staged without their grants
  // Sites that the running cluster lacks.
  uint64_t returning_sites = 0;
  std::vector<std::string> returning_site_names = {};  // the first kLeftOutNamespacesMax

  friend bool operator==(const SnapshotContent&, const SnapshotContent&) = default;
};

enum class SnapshotTask : uint8_t {
  kList,   // list the snapshots
  kPart,   // read the part at `offset`, at most kSnapshotPartBytes
  kCheck,  // check the content; takes several queries, the first one with `from_start`
  kRows,   // read the next piece of rows to stage; also takes several queries
  kKeep,   // write a part of an upload; it is complete once its content matches its name
};

struct SnapshotQuery {
  uint64_t ticket = 0;
  SnapshotTask task = SnapshotTask::kList;
  std::string id;
  uint64_t offset = 0;
  bool from_start = false;
  std::string bytes;
  RestoreTarget target{};     // for kCheck and kRows; the same for both
  bool is_temporary = false;  // for kKeep; see keep_snapshot()
};
// The answer to a query, or to a request for a new snapshot.
struct SnapshotAnswer {
  uint64_t ticket = 0;
  std::vector<SnapshotInfo> found;  // empty if there is no such snapshot
  std::string bytes;
  std::string failure;          // why the query failed
  std::string damage;           // what is wrong with the snapshot itself
  bool at_end = false;          // the file was read to its end, or is complete
  uint64_t rows = 0;            // number of rows in `bytes`
  uint64_t wanted = 0;          // for an upload: the offset of the next part
  bool is_out_of_step = false;  // the part did not begin there
  std::optional<SnapshotContent> content;
};

}  // namespace patronus
