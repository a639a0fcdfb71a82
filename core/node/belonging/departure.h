// What this node does when it is told that it doesn't belong to its cluster: it was removed, its disk was
// rolled back, an operator wants it to be rebuilt, or the cluster was abandoned. And when it has lost its
// files.
#pragma once

#include "core/node/context.h"

namespace patronus {

class Departure : public Duty {
 public:
  explicit Departure(NodeContext& node) : Duty(node) {}

  void on_not_member(Now now, const PeerMessage& event, const NotMember& said, Effects& out);
  void on_disk_rolled_back(Now now, const PeerMessage& event, Effects& out);
  void on_abandoned(Now now, const ClusterAbandoned& event, Effects& out);
  void on_files_lost(Now now, const FilesLost& lost);
  void step(Now now, Effects& out);
  Instant deadline() const { return next_decision_; }

 private:
  // A leader has recently confirmed this node's state, and its log lists this node.
  bool is_serving(Now now) const { return node_.vouches(now) && node_.is_member(); }
  void leave_if_removed(Effects& out);
  void rebuild_if_told(Now now, Effects& out);
  // By the leader's last report, the others are a majority that stores what is written, without this node,
  // which still counts as a voter, and they have nearly everything already.
  bool others_store(Now now) const;
  bool others_serve(Now now) const { return node_.vouches(now) && others_store(now); }
  void replace_lost_files(Now now, Effects& out);

  FilesLost lost_;
  Instant next_decision_ = Instant::never();  // about them
};

}  // namespace patronus
