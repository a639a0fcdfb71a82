// Bootstraps a cluster. All configured nodes must be present and empty, and the one with the lowest id writes
// the first entry. So a node that lost its data can't elect a leader that lacks acknowledged entries, and two
// wiped nodes can't create a second cluster while the third still has the first one.
//
// A node says whether it is empty only when a link is opened, and may have joined a cluster since. So once
// all seem empty, all are dialled again. If the same data directories are still empty, then all were empty at
// the same moment, between the two rounds.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/base/types.h"
#include "core/node/boot.h"
#include "core/node/event.h"
#include "core/raft/configuration.h"

namespace patronus {

class Bootstrap {
 public:
  // `by_name`: nodes find each other by a DNS name. Then there may be more than `nodes`, and two groups of
  // them must not create a cluster each. So none is created while any node is present that could be left out.
  explicit Bootstrap(size_t nodes, bool by_name = false)
      : nodes_(nodes), by_name_(by_name), search_(by_name ? "their name is not looked up yet" : "") {}

  void link_up(const PeerIdentity& peer) { present_[peer.id] = peer; }
  void link_lost(const NodeId& peer) { present_.erase(peer); }
  void came(const NodeId& joining_node) { incoming_peers_.insert(joining_node); }
  void left(const NodeId& joining_node) { incoming_peers_.erase(joining_node); }
  // What the search for nodes waits for, as text; empty once it knows all that are present.
  void searches(std::string waits_for) { search_ = std::move(waits_for); }
  // This node is in the list of nodes, so it was counted twice.
  void lists_itself(bool yes) { lists_itself_ = yes; }
  const std::string& search() const { return search_; }

  // The nodes that this empty node must dial again now; they don't count as present until they have answered.
  // The caller must not report links to them that were dialled before.
  [[nodiscard]] std::vector<NodeId> begin_confirmation(const Boot& self);
  // The first configuration, if this empty node must write it now; else nullopt. The cluster's id is random.
  std::optional<Configuration> try_bootstrap(const Boot& self, Random& random) const;
  // What the bootstrap waits for, as text.
  std::string waits_for(const Boot& self) const;

 private:
  // The first members, if all seem to be present and empty and this node has the lowest id; else none.
  std::vector<Member> founders(const Boot& self) const;
  // A node that has connected to this one, but wasn't reached yet; null if there is none.
  const NodeId* unmet() const;

  // 0: this node doesn't bootstrap.
  size_t nodes() const { return nodes_ - (lists_itself_ && nodes_ > 0 ? 1 : 0); }

  size_t nodes_;
  bool lists_itself_ = false;
  bool by_name_;
  std::string search_;
  std::map<NodeId, PeerIdentity> present_;
  std::vector<Member> dialled_again_;  // the founders when begin_confirmation() last returned any
  std::set<NodeId> incoming_peers_;    // at most one for each connection
};

}  // namespace patronus
