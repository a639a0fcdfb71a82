// Configurations of the programs around the nodes, for the current nodes of a cluster.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {

struct ListedNode {
  std::string id;
  std::string address;  // for HTTPS
  std::string zone{};   // empty if it has none
};
using NodeAddresses = std::vector<ListedNode>;
// Leaves out the replicas.
[[nodiscard]] NodeAddresses members_in(const std::vector<contract::NodeView>& all);

// A file for HAProxy that tells deploy/haproxy/haproxy.cfg where the nodes are. HAProxy reads both.
[[nodiscard]] std::string haproxy_nodes(const NodeAddresses& nodes);
// The addresses in such a file.
[[nodiscard]] std::vector<std::string> addresses_in(const std::string& haproxy_nodes);
// The configuration of Prometheus. It expects the files in deploy/prometheus and the cluster's ca.crt beside
// itself. All addresses are host:port; `alertmanager` may be empty.
[[nodiscard]] std::string prometheus_config(const NodeAddresses& nodes,
                                            const std::vector<std::string>& balancers,
                                            const std::string& alertmanager);

}  // namespace patronus::ctl
