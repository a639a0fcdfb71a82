// patronusctl snapshot restore --into-cluster: replaces the keys of a running cluster, or of some of its
// namespaces, with those in a snapshot.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/storage/directory/restore.h"
#include "io/storage/snapshot/limits.h"

namespace patronus::ctl {

// How long a node may take to answer a request that needs a snapshot.
inline constexpr Duration kSnapshotAnswer = limits::kSnapshotPatience + limits::kRequestTimeoutDefault;

// Has a node make a snapshot, and fetches and checks it. Throws Stop.
SnapshotSummary download_snapshot(Cluster& cluster, const std::string& path, const StateLook& look = {});

// Without namespaces and an application, everything is restored.
struct SelectionGiven {
  std::vector<std::string> namespaces = {};
  std::optional<std::string> app = {};
  std::optional<std::string> as = {};
  bool allow_empty = false;

  [[nodiscard]] bool is_given() const { return !namespaces.empty() || app; }
};

// Adds --namespace, --app, --as and --allow-empty to a verb that has --into-cluster.
void add_selection_options(const Verb& verb, SelectionGiven& given);

struct RestoreIntoCluster {
  std::string file;  // empty: `node` keeps the snapshot `snapshot_id` already
  bool keep_sessions = false;
  bool other_cluster = false;
  bool dry_run = false;
  bool yes = false;  // don't ask for confirmation
  SelectionGiven selection = {};
  std::string node = {};
  std::string snapshot_id = {};
};

// Checks the file by building the state from it, and uploads it to a node. Then shows what would change, asks
// for confirmation, and waits for the result. Returns the exit code.
[[nodiscard]] int restore_into_cluster(Cluster& cluster, const RestoreIntoCluster& given);

}  // namespace patronus::ctl
