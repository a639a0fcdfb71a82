// Membership changes by an operator, who adds and removes nodes at random.
#include <algorithm>
#include <vector>

#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

void World::schedule_churn() {
  events_.after(troubles_.pause(1ms, profile_.churn_interval), [this] {
    if (!troubled_ || is_losing_) return;
    if (checkers_.committed() > 0) churn();
    schedule_churn();
  });
}

void World::churn() {
  switch (troubles_.choose(6)) {
    case 0:
      break;
    case 1:
    case 2:
      add_node();
      break;
    case 3:
      wipe();
      break;
    default:
      remove_node();
  }
}

// Adds a node that was never there, or one that was removed and starts with an empty disk.
void World::add_node() {
  const HostId id = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  Host* host = hosts_[id].get();
  if (host->is_up()) return;
  if (host->boots() > 0) {
    // Its disk is wiped, so its old data directory must have been removed for good.
    const std::vector<Voters> all = voters_in_question(kNobody);
    const bool may_be_needed = std::any_of(all.begin(), all.end(), [&](const Voters& voters) {
      const auto at = voters.find(host->name());
      return at != voters.end() && at->second == host->disk().incarnation();
    });
    if (may_be_needed || !checkers_.members().was_removed(host->disk().incarnation())) return;
    host->wipe_disk();
  }
  count("node added");
  host->start();
}

// Sent through any running node. The leader refuses a removal that would endanger the majority. An operator
// doesn't remove a node while another node's disk is lost, since the leader may not know about that yet.
void World::remove_node() {
  const HostId id = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  const HostId through = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  if (!is_wanted(*hosts_[id]) || !hosts_[through]->is_up()) return;
  for (const Voters& voters : voters_in_question(kNobody)) {
    if (lost_disks(voters, kNobody) > 0) return;
  }
  // A frozen node takes the request only when it thaws, at the latest when all is healed (seed 4891).
  const Instant taken = hosts_[through]->is_frozen() ? Instant{} + profile_.length : events_.now();
  Instant& asked = doomed_[hosts_[id]->name()];
  asked = std::max(asked, taken);
  count("removal asked for");
  if (trace_.keeps()) trace_.line(events_.now(), "operator", "removes " + hosts_[id]->name());
  hosts_[through]->submit(MemberOp{RemoveNodeOp{hosts_[id]->name(), false}});
}

}  // namespace patronus::sim
