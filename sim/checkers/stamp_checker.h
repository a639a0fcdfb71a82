// Checks the cluster's clocks. They don't go back, except by a correction, and don't run ahead of every clock
// in the cluster. Lease time runs only while there is a leader; if the leader's process stands still, at most
// an election timeout of that counts.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "core/base/time.h"
#include "core/raft/entry.h"
#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class StampChecker {
 public:
  StampChecker(const Profile& profile, const std::vector<std::unique_ptr<Host>>& hosts)
      : profile_(profile), hosts_(hosts) {}

  // `now` is simulated time.
  void after_step(const Host& host, Instant now);

 private:
  void note_leading(const Host& host, Instant now);
  void check(const Entry& entry, Instant now) const;

  const Profile& profile_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  Instant looked_;
  bool was_led_ = false;  // at that time
  Duration led_{};
  std::set<HostId> stand_still_;
  // Last committed index that was checked.
  Index seen_;
  Stamp last_;
};

}  // namespace patronus::sim
