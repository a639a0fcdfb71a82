// The cluster as one node sees it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "io/base/json/writer.h"
#include "io/node/operations/schemas.h"
#include "io/services/cluster/node_status.h"
#include "io/services/cluster/service.h"

namespace patronus::api {

inline const Object kContradiction{
    "",
    {{"first", kInteger, "The first revision that differs."},
     {"last", kInteger, "The last one that this node has committed."},
     {"own_last", kInteger, "The last one that the responding node has committed."},
     {"recorded", kBoolean, "A majority with the responding node's log has recorded it."}}};
inline const Object kNode{
    "Node",
    {{"id", kText},
     {"address", kText},
     {"role", one_of("leader follower candidate nonmember expected replica")},
     {"voter", kBoolean},
     {"standing", one_of("voter learner joining leaving expected replica")},
     {"healthy", kBoolean},
     {"last_contact_ms", or_null(kInteger)},
     {"applied_index", kInteger},
     {"lag_entries", kInteger},
     {"version", kText},
     {"draining", kBoolean},
     {"diverged", optional(kBoolean), "Its state differs from the majority's. Missing otherwise."},
     {"contradicts", optional(object(kContradiction)),
      "Its log contradicts that of the responding node. Missing otherwise."},
     {"zone", or_null(kText)},
     {"weight", kInteger, "Its share of the clients, 0 to 100."},
     {"canary", optional(kBoolean),
      "It leaves leadership to others while the upgrade is held. Missing otherwise."},
     {"log_room", one_of("none low unknown plenty")},
     {"if_lost", one_of("continues no_spare stops"),
      "What happens if this node fails now: writes continue and another node may fail; they continue, but no "
      "other node may fail; or they stop."}}};
// Leaves the object open.
void put_node(json::Writer& out, const NodeView& node);

// What this node says about its own health to the others (node_reports.h).
[[nodiscard]] std::string own_report(const ClusterService& node, Now now);
// That, and what the others have said lately.
[[nodiscard]] std::map<NodeId, picojson::value> all_reports(const ClusterService& node, Now now);
// The same, and for each replica that this node doesn't hear, the part of its report that the leader passes
// on.
[[nodiscard]] std::map<NodeId, picojson::value> reports_with_replicas(const ClusterService& node, Now now);
// The members and then the replicas, with what only their reports tell.
[[nodiscard]] std::vector<NodeView> all_nodes(const ClusterService& node, const Status& status, Now now);

}  // namespace patronus::api
