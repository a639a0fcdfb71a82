// Brings the table `keys` to one revision of the cluster, within a round's transaction.
#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "io/programs/agents/postgres/schema.h"
#include "io/programs/agents/postgres/source.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl::postgres {

// Applies the changes between the stored revision and the marker's. A namespace that is new, or whose history
// is too short, is copied in full at the marker's revision. Deletes the rows of namespaces that aren't in
// `namespaces`. Returns the number of full copies. Throws Failure.
size_t export_keys(Cluster& cluster, Schema& schema, const ExportState& stored,
                   const std::set<std::string>& namespaces, const Marker& marker);

}  // namespace patronus::ctl::postgres
