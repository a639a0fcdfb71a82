// patronusctl snapshot restore --into-cluster: replaces the keys of a running cluster with those in a
// snapshot.
#pragma once

#include <string>

#include "io/base/limits.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/storage/snapshot/limits.h"

namespace patronus::ctl {

// How long a node may take to answer a request that needs a snapshot.
inline constexpr Duration kSnapshotAnswer = limits::kSnapshotPatience + limits::kRequestTimeoutDefault;

struct RestoreIntoCluster {
  std::string file;
  bool keep_sessions = false;
  bool other_cluster = false;
  bool dry_run = false;
  bool yes = false;  // don't ask for confirmation
};

// Checks the file by building the state from it, uploads it to a node, shows what would change, asks for
// confirmation, and waits for the result. Returns the exit code.
[[nodiscard]] int restore_into_cluster(Cluster& cluster, const RestoreIntoCluster& given);

}  // namespace patronus::ctl
