// The cluster as one node sees it.
#pragma once

#include <vector>

#include "io/services/cluster/service.h"
#include "io/services/cluster/status/node_status.h"

namespace patronus::api {

// What this node says about its own health to the others (node_reports.h).
[[nodiscard]] contract::NodeReport own_report(const ClusterService& node, Now now);
// That, and what the others have said lately.
[[nodiscard]] ReportsById all_reports(const ClusterService& node, Now now);
// The same, and for each replica that this node doesn't hear, the part of its report that the leader passes
// on.
[[nodiscard]] ReportsById reports_with_replicas(const ClusterService& node, Now now);
// Adds up what the clients of these nodes have experienced, and marks the nodes whose disks slow them down.
contract::ClientExperience gather_experience(const ClusterService& node, std::vector<NodeView>& nodes,
                                             Now now);
// The members and then the replicas, with what only their reports tell.
[[nodiscard]] std::vector<NodeView> all_nodes(const ClusterService& node, const Status& status, Now now);
// The complete status, without what only leads to advice and takes long to find.
[[nodiscard]] contract::ClusterStatus status_without_advice(const ClusterService& node, Now now);

}  // namespace patronus::api
