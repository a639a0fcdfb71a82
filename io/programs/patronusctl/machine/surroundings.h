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

// Each is host:port. The metrics of HAProxy and Litestream are on loopback by default, so only an operator
// knows whether Prometheus can reach them.
struct PrometheusPeers {
  std::vector<std::string> balancers = {};
  std::vector<std::string> litestream = {};
  std::string alertmanager = {};
};
// The configuration of Prometheus. It expects the files in deploy/prometheus and the cluster's ca.crt beside
// itself.
[[nodiscard]] std::string prometheus_config(const NodeAddresses& nodes, const PrometheusPeers& others);

}  // namespace patronus::ctl
