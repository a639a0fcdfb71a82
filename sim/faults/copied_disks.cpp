// Machines that are cloned, and the last phase of a world, in which any disks are rolled back. Only
// LossChecker looks at that phase, since acknowledged writes may be lost in it.
#include <algorithm>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/limits.h"
#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

Host& World::machine(HostId id) const { return id < kFirstClone ? *hosts_[id] : *clones_.at(id); }

bool World::is_up(HostId host) const {
  return (host < kFirstClone || clones_.contains(host)) && machine(host).is_up();
}

Host& World::clone_of(const Host& original) {
  const HostId id = kFirstClone + original.id();
  std::unique_ptr<Host>& clone = clones_[id];
  if (!clone) {
    Trace& trace = clone_traces_.try_emplace(id, trace_, label_of(id)).first->second;
    clone = std::make_unique<Host>(
        id, profile_, events_, whole_tape_, network_, trace,
        [this](const Host& host) {
          if (trace_.keeps()) record(host);
          if (profile_.loses) losses_.after_step(host);
        },
        [] { return true; }, [](const Host&) {}, snapshot_terms_);
    clone->special().is_unchecked = true;
    if (trace_.keeps()) clone->set_on_down([this](const Host& host) { record_down(host); });
  }
  return *clone;
}

Host& World::copy_machine(const Host& original) {
  Host& clone = clone_of(original);
  clone.take_copy_of(original);
  clone.special().cloned_peers.clear();
  losses_.forget(clone.id());
  tell(original.name(), "is cloned");
  return clone;
}

// Copies some machines, and starts the copies at other addresses. They dial the originals, or each other.
void World::clone() {
  if (checkers_.committed() == 0) return;
  std::vector<Host*> started;
  for (const auto& host : hosts_) {
    if (!host->disk().incarnation() || host->disk().is_damaged() || !troubles_.chance(500)) continue;
    if (!clone_of(*host).is_up()) started.push_back(&copy_machine(*host));
  }
  const bool know_each_other = troubles_.chance(600);
  for (Host* clone : started) {
    for (const Host* other : started) {
      if (know_each_other) clone->special().cloned_peers.insert(original_of(other->id()));
    }
    count("clone");
    // Clones that reach no original for a while may elect a leader.
    for (HostId original = 0; original < hosts_.size() && troubles_.chance(900); ++original)
      network_.cut(clone->id(), original);
    clone->start();
  }
  events_.after(spell(), [this] { heal_network(); });
  events_.after(2 * spell(), [started] {
    for (Host* clone : started) clone->crash(true);
  });
}

void World::take_images() {
  for (const auto& host : hosts_) {
    if (host->boots() > 0 && !host->disk().is_damaged() && troubles_.chance(700)) host->copy_disk();
  }
}

void World::roll_back_any() {
  for (const auto& host : hosts_) {
    if (host->disk().copied_epochs() && troubles_.chance(600)) {
      count("any disk rolled back");
      put_image_back(*host);
      events_.after(troubles_.between(1ms, profile_.election_timeout),
                    [restarted = host.get()] { restarted->start(); });
    } else if (host->is_up() && troubles_.chance(600)) {
      host->crash(troubles_.chance(300));
      events_.after(2 * spell(), [restarted = host.get()] { restarted->start(); });
    }
  }
}

// The original is off for so long that its clone counts as the node, which has moved.
void World::replace_by_clone() {
  Host& original = *hosts_[victim()];
  if (!original.is_up() || original.disk().is_damaged() || clone_of(original).is_up()) return;
  count("clone takes part");
  original.crash(false);
  Host& clone = copy_machine(original);
  clone.start();
  run_for(limits::kOtherAddressPatience + 5s);
  original.start();
  events_.after(spell(), [&clone] { clone.crash(false); });
}

void World::allow_losses() {
  // Clients would report what is lost.
  while (!std::ranges::all_of(clients_, [](const auto& client) { return client->idle(); })) events_.step();
  is_losing_ = true;
  for (const auto& host : hosts_) host->special().is_unchecked = true;
}

void World::lose_disks() {
  allow_losses();
  troubled_ = true;
  take_images();
  for (uint32_t left = 10 + troubles_.choose(40); left > 0; --left) {
    for (const auto& host : hosts_) {
      if (troubles_.chance(400)) host->submit(PutOp{"loss", "key", Blob(std::to_string(left)), "", {}});
    }
    const uint32_t what = troubles_.choose(200);
    if (what >= 199) {
      replace_by_clone();
    } else if (what >= 180) {
      roll_back_any();
    } else if (what >= 165) {
      take_images();
    } else if (what >= 155) {
      clone();
    } else if (what >= 140) {
      partition();
    } else if (what >= 130) {
      crash(troubles_.chance(500));
    }
    pass(troubles_.pause(1ms, profile_.election_timeout));
  }
  heal();
  follow_findings();
}

void World::pass(Duration time) {
  events_.after(time, [] {});
  run_for(time);
}

// True if there is a leader, and all its members serve under it.
bool World::is_whole_again() const {
  return std::ranges::any_of(hosts_, [&](const auto& leader) {
    if (!leader->is_up() || !leader->node().raft().is_leader()) return false;
    return std::ranges::all_of(hosts_, [&](const auto& host) {
      if (leader->node().raft().log().configuration().find(host->name()) == nullptr) return true;
      return host->is_up() && host->node().vouches(host->clock()) && host->node().raft().is_voter() &&
             host->node().context().heard_leader(host->clock()) == leader->name() &&
             !leader->node().context().contradiction_with(host->name());
    });
  });
}

// Does what the findings say, as an operator would: chooses a log, or lets one node go on alone.
void World::follow_one_finding() {
  Host* best = nullptr;
  const auto end_of = [](const Host& host) {
    const RecoveryInfo info = recovery_info_of(host.node(), host.clock());
    return std::tuple(info.is_voter, info.last_term, info.last_index);
  };
  for (const auto& host : hosts_) {
    if (host->is_up() && host->node().raft().is_leader()) {
      for (const auto& other : hosts_) {
        const Member* member = host->node().raft().log().configuration().find(other->name());
        const bool has_other_disk = member != nullptr && member->incarnation != other->disk().incarnation();
        if (has_other_disk && other->disk().is_of_a_cluster() &&
            !host->node().context().contradiction_with(other->name())) {
          other->crash(false);
          other->wipe_disk();
        }
        if (member == nullptr || !host->node().context().contradiction_with(other->name())) continue;
        const bool keeps = other->is_up() && other->node().context().is_contradicted(other->clock()) &&
                           troubles_.chance(300);
        count(keeps ? "lost writes kept" : "lost writes given up");
        return keeps ? other->recover() : host->submit(MemberOp{ReinitNodeOp{other->name()}});
      }
      return;
    }
    const bool has_data = host->is_up() && !host->node().raft().log().configuration().empty();
    if (has_data && (best == nullptr || end_of(*host) > end_of(*best))) best = host.get();
  }
  if (best == nullptr) return;
  count("recovery after a rollback");
  best->recover();
}

void World::follow_findings() {
  constexpr int kRoundsMax = 12;
  const Duration settling = 6 * profile_.election_timeout + 3s;
  pass(settling + profile_.comparison_interval);
  if (losses_.check_reports() > 0) count("loss reported");
  for (int round = 0; !is_whole_again(); ++round) {
    // Then only a backup helps.
    if (std::ranges::all_of(hosts_, [](const auto& host) { return host->disk().durable_terms().empty(); }))
      return;
    if (round == kRoundsMax)
      throw Violation("loss", "the findings don't lead to a whole cluster: " + describe_members());
    // The second round waits for nodes whose address has changed.
    if (round != 1) follow_one_finding();
    pass(round == 1 ? limits::kOtherAddressPatience : settling);
    for (const auto& host : hosts_) {
      if (host->is_up() || host->boots() == 0) continue;
      if (std::exchange(host->special().was_given_up, false)) host->wipe_disk();
      host->start();
    }
  }
}

}  // namespace patronus::sim
