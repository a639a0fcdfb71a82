// The verbs of patronusctl backup that use the archive of a running cluster: set, unset, log, and restore
// --into-cluster.
#pragma once

#include <string>

#include "io/programs/patronusctl/backups/archive_source.h"
#include "io/programs/patronusctl/backups/restore_command.h"

namespace patronus::ctl {

void add_archive_commands(const Verb& backup);

// For a command that may have changed what a kit needs.
void warn_of_outdated_kit(Cluster& cluster);

// Without `source.from`, a node replays its archive at the target with this name, or at the best one.
// `restore` has no snapshot yet. Returns the exit code.
[[nodiscard]] int restore_archive_into_cluster(Cluster& cluster, const SourceGiven& source,
                                               const std::string& target, const archive::Point& point,
                                               RestoreIntoCluster restore);

}  // namespace patronus::ctl
