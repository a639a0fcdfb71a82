#include <algorithm>
#include <map>
#include <set>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

using contract::ClusterStatus;
using contract::LinkView;
using contract::NodeLinks;

constexpr const char* kShowNetwork = "patronusctl doctor --network";

std::string milliseconds(std::optional<uint64_t> us) {
  return std::to_string(std::max<uint64_t>(us.value_or(0) / 1000, 1)) + " ms";
}

std::string named_nodes(const std::set<NodeId>& ids) {
  std::string text = ids.size() == 1 ? "node " : "nodes ";
  for (const NodeId& id : ids) text += (id == *ids.begin() ? "" : id == *ids.rbegin() ? " and " : ", ") + id;
  return text;
}

// Each finding names the node with the most broken links that remain, because the cause is probably there.
void look_at_broken_links(const ClusterStatus& status, std::vector<Finding>& findings) {
  std::map<NodeId, std::set<NodeId>> broken;
  for (const NodeLinks& row : status.network) {
    for (const LinkView& link : row.links) {
      const LinkView* back = status.link(link.peer, row.node);
      if (link.state == LinkState::kDown && back != nullptr && back->state == LinkState::kDown)
        broken[row.node].insert(link.peer);
    }
  }
  while (!broken.empty()) {
    const auto worst =
        std::ranges::max_element(broken, {}, [](const auto& entry) { return entry.second.size(); });
    const NodeId id = worst->first;
    const std::set<NodeId> peers = worst->second;
    if (peers.empty()) return;
    findings.push_back(
        finding_of(Severity::kWarning, "link_down", id,
                   "node " + id + " and " + named_nodes(peers) + " are running but can't reach each other",
                   {"allow TCP connections between their hosts in both directions (port 7443 by default). To "
                    "see all links, run",
                    kShowNetwork}));
    broken.erase(id);
    for (auto& [other, its_peers] : broken) its_peers.erase(id);
  }
}

std::string stalls_of(const LinkView& link) {
  return std::to_string(link.stalled_percent.value_or(0)) +
         "% of probes stall, and the round-trip time averages " + milliseconds(link.round_trip_us) +
         " instead of " + milliseconds(link.fastest_us);
}

bool has_slow_network(const ClusterStatus& status, const NodeId& id) {
  const contract::NodeView* node = status.node(id);
  return node != nullptr && node->slow_network;
}

void look_at_slow_links(const ClusterStatus& status, std::vector<Finding>& findings) {
  std::set<NodeId> reported;
  std::set<std::set<NodeId>> pairs;
  for (const NodeLinks& row : status.network) {
    for (const LinkView& link : row.links) {
      if (link.state != LinkState::kSlow) continue;
      const std::set<NodeId> ends{row.node, link.peer};
      bool is_explained = false;
      for (const NodeId& id : ends) {
        if (!has_slow_network(status, id)) continue;
        is_explained = true;
        if (!reported.insert(id).second) continue;
        findings.push_back(finding_of(Severity::kWarning, "slow_network", id,
                                      "all network links on node " + id + " are slow: " + stalls_of(link),
                                      {"check the network interface for packet loss or a bandwidth limit, "
                                       "and check whether the host is overloaded. To see all links, run",
                                       kShowNetwork}));
      }
      if (is_explained || !pairs.insert(ends).second) continue;
      findings.push_back(
          finding_of(Severity::kOk, "slow_link", row.node,
                     "the link between " + named_nodes(ends) + " is slow: " + stalls_of(link),
                     {"check the network between them for packet loss or congestion. To see all links, run",
                      kShowNetwork}));
    }
  }
}

}  // namespace

void look_at_network(const ClusterStatus& status, std::vector<Finding>& findings) {
  look_at_broken_links(status, findings);
  look_at_slow_links(status, findings);
  for (const NodeLinks& row : status.network) {
    const contract::NodeView* node = status.node(row.node);
    if (node == nullptr || !node->slow_disk) continue;
    findings.push_back(
        finding_of(Severity::kWarning, "slow_disk", row.node,
                   "the disk on node " + row.node + " takes " + milliseconds(row.sync_us) +
                       " to sync a write, which slows down the node's clients",
                   {"check the disk for errors, IOPS limits and contention from other programs"}));
  }
}

bool is_unheard_because_of_network(const ClusterStatus& status, const contract::NodeView& node) {
  if (node.link_down) return true;
  return has_slow_network(status, status.leader) &&
         std::ranges::any_of(status.network, [&](const NodeLinks& row) {
           const LinkView* link = row.link_to(node.id);
           return link != nullptr && link->state == LinkState::kUp;
         });
}

}  // namespace patronus::findings
