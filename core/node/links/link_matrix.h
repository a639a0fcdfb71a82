// The state of the links between all members, as one node knows it, and which node failures the cluster
// survives with these links. A row is what one member has measured (link_row.h). The matrix refers to the
// configuration and the rows, so it is valid only until the node's next step.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <optional>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/node/links/link_row.h"
#include "core/raft/configuration.h"

namespace patronus {

class LinkMatrix {
 public:
  // In the order of the configuration's members; null for a member without a recent row.
  using Rows = std::array<const LinkRow*, limits::kMembersMax>;
  using Selection = std::function<bool(const Member&)>;

  LinkMatrix(const Configuration& configuration, const Rows& rows)
      : configuration_(configuration), rows_(rows) {}

  [[nodiscard]] const LinkRow* row(const NodeId& id) const;
  // The link is down only if both ends report that, which proves that both are running. It is slow if either
  // end reports that.
  [[nodiscard]] LinkState between(const NodeId& a, const NodeId& b) const;
  [[nodiscard]] bool has_broken_link(const NodeId& id) const;
  // True if the member has several links and none is good, so that the cause is probably at its end.
  [[nodiscard]] bool has_slow_network(const NodeId& id) const;
  // True if the member has a majority only through links that are known to be slow.
  [[nodiscard]] bool needs_slow_links(const NodeId& id) const;
  // The round trip within which a majority responds to the member; nullopt if that isn't known.
  [[nodiscard]] std::optional<Duration> time_to_majority(const NodeId& id) const;

  // True if the cluster has a leader when only the members selected by `is_left` run: either `leader` keeps
  // its majority, or they are certain to elect another leader. Unknown links count as working.
  [[nodiscard]] bool keeps_a_leader(const NodeId& leader, const Selection& is_left) const;
  // How many of the members selected by `is_left` may fail, in the worst case, while keeps_a_leader() stays
  // true.
  [[nodiscard]] size_t spare(const NodeId& leader, const Selection& is_left) const;

 private:
  using Set = unsigned;  // a bit for each member
  using Neighbours = std::array<Set, limits::kMembersMax>;

  [[nodiscard]] Set bit_of(const Member& member) const;
  [[nodiscard]] Set set_of(const Selection& holds) const;
  [[nodiscard]] bool is_majority(Set members) const;
  // For each member, the set of members that it can reach, including itself.
  [[nodiscard]] Neighbours neighbours() const;
  [[nodiscard]] bool keeps_a_leader(const NodeId& leader, Set left, const Neighbours& linked) const;

  const Configuration& configuration_;
  Rows rows_;
};

}  // namespace patronus
