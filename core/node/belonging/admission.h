// Nodes that connect to this one: it proposes to admit empty ones, tells removed ones that they were removed,
// and reports new addresses. Also says whom this node must dial.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/node/context.h"
#include "core/node/requests.h"

namespace patronus {

// Where to dial a node. A node can have two targets: its known address, and that of a machine that wants to
// replace it.
struct PeerTarget {
  NodeId id;
  std::string address;
};

class Admission : public Duty {
 public:
  Admission(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  void came(Now now, const PeerIdentity& joining_node);
  void left(const NodeId& joining_node);
  // A link to this node came up, so what waited for one can continue at once.
  void linked(Now now, const NodeId& id);

  void step(Now now, Effects& out);
  Instant deadline() const { return next_look_; }

  // See Node::peer_targets(). `version` changes whenever a node comes or leaves.
  std::vector<PeerTarget> peer_targets() const;
  uint64_t version() const { return version_; }

 private:
  struct JoiningNode {
    PeerIdentity identity;  // as it was when it connected; an empty node may have joined since
    Instant next;           // nothing is done about it before this time
    // The data directory that the state has under its id (0: none), and since when this node knows that.
    // nullopt: not looked up yet.
    std::optional<Incarnation> known;
    Instant known_since;
    std::optional<Instant> missed_since;  // since when there is no link to it
  };

  // Continues without the other one of two voters if that has lost its disk. core/node/belonging/survivor.h
  // says why that is safe.
  void continue_if_only_survivor(Now now, Effects& out);
  void review(Now now, JoiningNode& joining_node, Effects& out);
  bool may_join(const PeerIdentity& joining_node) const;
  void admit(Now now, JoiningNode& joining_node, Effects& out);
  bool is_unknown(const PeerIdentity& joining_node) const;
  // The member's addresses differ from those in the state. `is_missed`: it can't be reached there.
  bool has_moved(const PeerIdentity& member, bool is_missed) const;
  void tell_addresses(Now now, const PeerIdentity& member, bool is_missed, Effects& out);

  Requests& requests_;
  std::map<NodeId, JoiningNode> joining_nodes_;  // that are connected
  Instant next_look_ = Instant::never();
  uint64_t version_ = 0;
  // Addresses of members that connected to this node while it had no configuration.
  std::map<NodeId, std::string> connected_members_;
  Instant next_own_addresses_;  // when this node checks its own addresses again
};

}  // namespace patronus
