// When this node gives up leadership by itself: because it drains, or because another node should lead
// instead.
#pragma once

#include "core/node/context.h"
#include "core/node/database_copy.h"
#include "core/node/health/disk_pace.h"
#include "core/node/links/link_handover.h"
#include "core/node/links/link_probes.h"
#include "core/node/transfer_policy.h"

namespace patronus {

class Leadership : public Duty {
 public:
  Leadership(NodeContext& node, DatabaseCopy& database, LinkProbes& links);

  void drain(Now now, bool on, Effects& out);
  void retune(const Retune& settings);
  bool is_draining() const { return draining_; }
  // See Node::may_leave().
  bool may_leave(Now now) const;
  // Tells the others if this node must not lead, or may lead again; transfers leadership in the next step.
  void follow_ability(Now now, Effects& out);
  // Something has changed that may make another node the better leader.
  void review_soon(Now now) { next_review_ = now.mono; }
  DiskPace& disk_pace() { return disk_pace_; }

  void step(Now now, Effects& out);
  Instant deadline() const;

 private:
  // A leader that can't continue transfers leadership, and tries again if that fails.
  bool must_transfer() const;
  void review(Now now, Effects& out);
  std::optional<TransferPolicy::Choice> better_leader(Now now);

  DatabaseCopy& database_;
  LinkProbes& links_;
  DiskPace disk_pace_;
  TransferPolicy policy_;
  LinkHandover link_handover_;
  Instant next_review_;
  bool draining_ = false;
  bool is_canary_ = false;
  bool is_unable_ = false;
  bool leaves_slow_links_ = false;  // that is the reason for the transfer in progress
  Instant next_transfer_;
  Instant leave_by_ = Instant::never();
};

}  // namespace patronus
