// Brings the dashboard's tables up to date, within a round's transaction. All functions throw Failure.
#pragma once

#include <cstdint>

#include "io/programs/agents/postgres/schema.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl::postgres {

// Adds the records up to `revision` that the table lacks; with `replaces`, it also deletes all others.
// Returns whether a new record may concern the other tables.
[[nodiscard]] bool export_audit(Cluster& cluster, Schema& schema, uint64_t revision, bool replaces);
// Exports sites, endpoints, policies, paths and users. They have no history, so their current state is read.
void export_dashboard(Cluster& cluster, Schema& schema);

}  // namespace patronus::ctl::postgres
