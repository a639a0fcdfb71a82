// Checks the membership changes that a leader starts:
// - It removes a voter only if it hears a majority of the voters that stay.
// - It promotes a learner only if the learner's disk has the configuration entry that was in force, and, if
//   the vote raises the majority, only after the learner has been there for a while.
// This is computed independently of core/node/membership.h.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/raft/configuration.h"
#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class ChangeChecker {
 public:
  ChangeChecker(const Profile& profile, const std::vector<std::unique_ptr<Host>>& hosts)
      : profile_(profile), hosts_(hosts) {}
  // Call it after each step of a node.
  void after_step(const Host& host);

 private:
  // The state of a leader after its last step.
  struct Led {
    uint32_t boots = 0;
    Term term;
    Index index;  // of its configuration
    Configuration configuration;
    std::map<NodeId, Instant> learners;  // since when each of them is a learner
  };

  void has_caught_up(const Host& leader, const Member& learner, Index added) const;
  void votes_for_the_steady(const Host& host, const Led& before, const Configuration& next) const;
  static void majority_is_heard(const Host& host, const Configuration& before, const Configuration& next);

  const Profile& profile_;
  const std::vector<std::unique_ptr<Host>>& hosts_;
  std::map<HostId, Led> led_;
};

}  // namespace patronus::sim
