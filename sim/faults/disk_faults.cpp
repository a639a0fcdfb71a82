// Disks that are wiped, damaged or rolled back, as long as the cluster can survive it.
#include <algorithm>
#include <vector>

#include "core/raft/quorum.h"
#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

// How many of these voters have lost their disk if this host loses its own.
size_t World::lost_disks(const Voters& voters, HostId host) const {
  size_t lost = 0;
  for (const auto& [id, incarnation] : voters) {
    for (const auto& other : hosts_) {
      const bool gone = other->id() == host || other->disk().is_damaged() || other->disk().is_rolled_back() ||
                        other->disk().incarnation() != incarnation;
      if (other->name() == id && gone) ++lost;
    }
  }
  return lost;
}

// A requested removal may stay pending for a while, and be sent to one leader after the other.
bool World::removal_is_under_way() const {
  constexpr Duration kPatience = 5s;
  for (const auto& [id, asked] : doomed_) {
    if (checkers_.members().wanted().contains(id) && events_.now() - asked < kPatience) return true;
  }
  return false;
}

// A cluster survives the loss of a minority of disks. During a configuration change that applies to each
// half, and to the wanted members. A disk counts as lost until the configuration has a new one in its place.
// While a removal is under way, it is unknown what a minority is, so no disk is wiped.
bool World::may_wipe(HostId host) const {
  // If all disks were empty, there would be no cluster. So one node must remain that has been part of it.
  if (profile_.uncapped) {
    return std::any_of(hosts_.begin(), hosts_.end(), [&](const auto& other) {
      return other->id() != host && is_wanted(*other) && !other->disk().is_damaged() &&
             !other->disk().note() && other->disk().is_of_a_cluster();
    });
  }
  if (removal_is_under_way()) return false;
  const std::vector<Voters> all = voters_in_question(host);
  return std::all_of(all.begin(), all.end(), [&](const Voters& voters) {
    return lost_disks(voters, host) <= quorum::failure_tolerance(voters.size());
  });
}

// The sets of voters whose majority may be needed now or soon, if this host loses its disk: the wanted
// members, and each half of every configuration that a node may use. The incoming half is taken without the
// voters that are about to leave, and with every learner that may be promoted before its loss is noticed.
std::vector<World::Voters> World::voters_in_question(HostId host) const {
  std::vector<Voters> all(1);
  for (const auto& [id, node] : checkers_.members().wanted()) all[0][id] = node.incarnation;
  for (const Configuration& configuration : checkers_.configurations_in_force()) {
    Voters outgoing;
    Voters incoming;
    for (const Member& member : configuration.members) {
      if (votes_in(Half::kOutgoing, member.state)) outgoing[member.id] = member.incarnation;
      if (votes_in(Half::kIncoming, member.state)) incoming[member.id] = member.incarnation;
    }
    all.push_back(outgoing);
    all.push_back(incoming);
    // Other voters that are about to leave may have left before one with a lost disk does.
    std::erase_if(incoming, [&](const auto& voter) {
      const auto at = checkers_.members().wanted().find(voter.first);
      const bool stays = at != checkers_.members().wanted().end() && at->second.incarnation == voter.second;
      return !stays && lost_disks({voter}, host) == 0;
    });
    all.push_back(incoming);
    for (const Member& member : configuration.members) {
      if (member.state != MemberState::kLearner) continue;
      all.push_back(incoming);
      all.back()[member.id] = member.incarnation;
    }
  }
  return all;
}

void World::spoil_disk(Host& host, bool damage) {
  count(damage ? "damage" : "wipe");
  host.crash(true);
  if (damage) {
    host.damage_disk();
  } else {
    host.wipe_disk();
  }
  tell(label_of(host.id()), damage ? "has a damaged disk" : "has an empty disk");
}

void World::put_image_back(Host& host) {
  host.crash(true);
  host.roll_back_disk();
  losses_.forget(host.id());
  tell(label_of(host.id()), "gets an old copy of its disk");
}

void World::wipe() {
  const HostId id = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  if (hosts_[id]->boots() == 0 || checkers_.committed() == 0 || !may_wipe(id)) return;
  Host* host = hosts_[id].get();
  spoil_disk(*host, troubles_.chance(500));
  events_.after(troubles_.between(10ms, 1s), [host] { host->start(); });
}

// True if every node that may vote besides this host, except those whose own disk is lost, knows of a later
// disk epoch than the copy has. Otherwise a rollback could not be detected: the nodes that this host has met
// since may all be gone.
bool World::others_know(HostId host) const {
  const Disk& disk = hosts_[host]->disk();
  const EpochRecord copied = *disk.copied_epochs();
  const uint64_t begins = copied.confirmed ? copied.epoch + 1 : copied.epoch;
  const auto is_later = [&](const DiskEpoch& known) {
    const auto& before = copied.processes;
    const bool was_there =
        !copied.confirmed && std::find(before.begin(), before.end(), known.process) != before.end();
    return known.epoch > begins || (known.epoch == begins && known.epoch > 0 && !was_there);
  };
  for (const Voters& voters : voters_in_question(host)) {
    for (const auto& [id, incarnation] : voters) {
      if (id == hosts_[host]->name() || lost_disks({{id, incarnation}}, kNobody) > 0) continue;
      for (const auto& other : hosts_) {
        if (other->name() == id && !is_later(other->disk().known_epoch(disk.incarnation()))) return false;
      }
    }
  }
  return true;
}

// Copies a disk, or replaces it by its copy.
void World::roll_back() {
  const HostId id = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  Host* host = hosts_[id].get();
  if (host->boots() == 0 || checkers_.committed() == 0) return;
  if (!host->disk().copied_epochs() || troubles_.chance(200)) return host->copy_disk();
  if (!is_wanted(*host) || !may_wipe(id) || !others_know(id)) return;
  count("disk rolled back");
  put_image_back(*host);
  events_.after(troubles_.between(10ms, 1s), [host] { host->start(); });
}

}  // namespace patronus::sim
