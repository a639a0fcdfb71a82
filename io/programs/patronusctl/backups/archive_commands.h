// The verbs of patronusctl backup that use the archive of a running cluster: set, unset, log, and restore
// --into-cluster.
#pragma once

#include "io/programs/patronusctl/backups/restore_command.h"
#include "io/programs/patronusctl/backups/restore_pipeline.h"

namespace patronus::ctl {

void add_archive_commands(const Verb& backup);

// For a command that may have changed what a kit needs.
void warn_of_outdated_kit(Cluster& cluster);

// Without `request.from`, a node replays its own archive.
// `restore` has no snapshot yet. Returns the exit code.
[[nodiscard]] int restore_archive_into_cluster(Cluster& cluster, const RestoreRequest& request,
                                               RestoreIntoCluster restore);

}  // namespace patronus::ctl
