// Checks what nodes report about their health. No node may be ready with a lost database. If nothing is wrong
// but the loss of the leader, an election must not make the followers unready, since that would empty the
// load balancer's pool.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class HealthChecker {
 public:
  HealthChecker(const Profile& profile, const std::vector<std::unique_ptr<Host>>& hosts)
      : profile_(profile), hosts_(hosts) {}

  // `is_calm`: the network has no faults. `now` is simulated time.
  void after_step(const Host& host, Instant now, bool is_calm);
  // Elections during which the followers' readiness was checked.
  uint64_t elections() const { return elections_; }

 private:
  struct Told {
    Instant looked;
    bool heard_leader = false;  // at that time
    uint32_t boots = 0;
  };

  void look_at(const Host& host, Instant now);
  // Called for a leader that reports a healthy "leader" component. The nodes that follow it now must stay
  // ready for a while.
  void note_leader(const Host& leader, Instant now);
  void check(const Host& host, const std::string& reason, Instant now) const;
  // A node that has been down for long must not be shown as healthy.
  void shows_no_dead_node(const Host& host, Instant now);
  // The maximum age of what a follower knows about the cluster while there are no faults.
  Duration word() const;
  // How long followers must stay ready after they last heard a leader.
  Duration patience() const;

  const Profile& profile_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  std::map<HostId, Told> told_;
  std::map<NodeId, Instant> down_since_;
  std::map<HostId, uint32_t> expected_;  // boots of the nodes that followed the last leader
  Instant led_;                          // when a leader was last seen
  HostId leader_ = 0;
  Instant calm_since_;
  bool was_calm_ = false;
  uint64_t elections_ = 0;
};

}  // namespace patronus::sim
