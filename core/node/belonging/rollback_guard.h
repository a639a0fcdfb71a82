// Protection against disks that were rolled back (scenario 49): messages of their nodes are ignored, and
// these nodes are told why. A node that is told quarantines its data directory and starts with an empty one,
// under a new incarnation.
#pragma once

#include "core/node/belonging/disk_epochs.h"
#include "core/node/context.h"

namespace patronus {

class RollbackGuard : public Duty {
 public:
  RollbackGuard(NodeContext& node, Now now)
      : Duty(node), epochs_(node.epochs.record().others), next_epoch_(now.mono + boot_.epoch_interval) {}

  // True if the sender's disk was rolled back, or is suspected of it: the message must be ignored.
  [[nodiscard]] bool ignores(Now now, const NodeId& from, Incarnation incarnation, Effects& out);
  // A leader with a rolled-back disk was elected by a majority that knew nothing of it, which can't be
  // undone. If it has all that this node knows to be committed, this node forgets all epochs and follows it.
  void hear(const PeerMessage& event, const LogReport& report, Effects& out);

  // A node has identified itself over a link that this node dialled.
  void met(const PeerIdentity& peer, Effects& out);
  // Messages report disk epochs. Every node reports its own and its leader's, and a leader reports those of
  // all members, so that nodes also learn about members that they can't reach.
  void hear(const PeerMessage& event, const HeartbeatResponse& response, Effects& out);
  void hear_leader(const PeerMessage& leader, Effects& out);

  void step(Now now, Effects& out);
  Instant deadline() const;

 private:
  void keep_epochs(Now now, Effects& out);

  DiskEpochs epochs_;
  uint64_t kept_ = 0;  // version of `epochs_` that was written to this node's disk
  Index kept_for_;     // index of the configuration for which it was written
  Instant next_epoch_;
};

}  // namespace patronus
