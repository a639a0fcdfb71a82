#include "io/contract/cluster/cluster_status.h"

#include <algorithm>

namespace patronus::contract {

const NodeView* ClusterStatus::node(const NodeId& id) const {
  const auto at = std::ranges::find(nodes, id, &NodeView::id);
  return at == nodes.end() ? nullptr : &*at;
}

const LinkView* ClusterStatus::link(const NodeId& from, const NodeId& to) const {
  const auto row = std::ranges::find(network, from, &NodeLinks::node);
  return row == network.end() ? nullptr : row->link_to(to);
}

size_t count_voters(const std::vector<NodeView>& nodes) {
  return static_cast<size_t>(std::ranges::count(nodes, true, &NodeView::voter));
}

bool are_degraded(const std::vector<NodeView>& nodes, std::optional<uint64_t> failure_tolerance) {
  return std::ranges::any_of(nodes, &NodeView::is_unwell) ||
         (failure_tolerance == 0U && count_voters(nodes) > 1);
}

}  // namespace patronus::contract
