// Transfers the whole state between nodes. If a member needs compacted entries, the leader makes a snapshot
// from its checkpoint store and offers it. The member fetches it in parts over the existing links, and then
// restarts its process from it. So a fetched state is loaded in the same way as the node's own.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "core/node/checkpointer.h"
#include "core/node/context.h"
#include "core/snapshot/fetch.h"
#include "core/snapshot/offers.h"

namespace patronus {

// The reachable members that need entries which this leader has compacted.
[[nodiscard]] std::vector<NodeId> members_without_snapshot(const Raft& raft, Now now);

class StateTransfer : public Duty {
 public:
  StateTransfer(NodeContext& node, const Checkpointer& checkpointer, Now now);

  void on_made(Now now, const SnapshotMade& event, Effects& out);
  void on_kept(Now now, const PartWritten& event, Effects& out);
  void on_offer(Now now, const PeerMessage& event, const OfferSnapshot& offer, Effects& out);
  void on_fetch_part(Now now, const PeerMessage& event, const FetchPart& fetch, Effects& out);
  void on_part(Now now, const PeerMessage& event, SnapshotPart&& part, Effects& out);
  // The entry with this index has begun a new cluster. Before it, the checkpoint store belongs to the cluster
  // that this one continues.
  void cluster_began(Index at) { checkpoint_from_ = at; }

  void step(Now now, Effects& out);
  Instant deadline() const { return fetch_.deadline(); }
  // Another node's state is on its way to this one.
  bool receives() const { return fetch_.under_way(); }
  // Entries after this index are kept for members that receive a snapshot; nullopt if there are none.
  std::optional<Index> held_after() const { return held_after_; }

 private:
  void offer(Now now, Effects& out);
  void fetch(Now now, Effects& out);

  const Checkpointer& checkpointer_;
  SnapshotOffers offers_;
  SnapshotFetch fetch_;
  Index checkpoint_from_;
  std::optional<Index> held_after_;
  std::set<NodeId> offered_replicas_;  // among those that wait for the snapshot
};

}  // namespace patronus
