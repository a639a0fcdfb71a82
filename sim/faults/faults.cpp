// The faults of a world. They are drawn one at a time from those that the profile allows, and each lasts for
// a while.
#include <algorithm>
#include <vector>

#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

void World::schedule_trouble() {
  events_.after(troubles_.pause(1ms, profile_.trouble_interval), [this] {
    if (!troubled_ || is_losing_) return;
    make_trouble();
    schedule_trouble();
  });
}

void World::make_trouble() {
  // Draws one of the selected families. Repairs are among them, so that not everything stays broken.
  std::vector<void (World::*)()> on;
  const auto add = [&](bool is_on, void (World::*trouble)()) {
    if (is_on) on.push_back(trouble);
  };
  add(profile_.partitions, &World::partition);
  add(profile_.one_way, &World::one_way_cut);
  add(profile_.resets, &World::reset_stream);
  add(profile_.crashes, &World::kill);
  add(profile_.power_cuts, &World::cut_power);
  add(profile_.wipes, &World::wipe);
  add(profile_.rollbacks, &World::roll_back);
  add(profile_.clones, &World::clone);
  add(profile_.loses && !profile_.rollbacks, &World::take_images);
  add(profile_.freezes, &World::freeze);
  add(profile_.drains, &World::drain);
  add(profile_.refused_redials, &World::refuse_redials);
  add(profile_.slow_links, &World::slow_link);
  add(profile_.slow_disks, &World::slow_disk);
  add(profile_.full_disks, &World::fill_disk);
  add(profile_.failed_syncs, &World::fail_sync);
  add(profile_.operators, &World::operate);
  add(profile_.partitions || profile_.one_way, &World::mend_network);
  add(profile_.suspensions, &World::suspend);
  add(profile_.flapping, &World::flap);
  add(profile_.rot, &World::rot);
  add(profile_.clock_jumps, &World::set_clock);
  add(profile_.wrong_clock, &World::set_one_clock_wrong);
  add(profile_.wrong_clocks, &World::set_clocks_wrong);
  add(profile_.versions, &World::hold_or_finish_upgrade);
  if (on.empty()) return;
  const uint32_t which = troubles_.choose(static_cast<uint32_t>(on.size()) + 1);
  if (which > 0) (this->*on[which - 1])();
}

Duration World::spell() {
  return troubles_.between(profile_.election_timeout / 10, 5 * profile_.election_timeout);
}

void World::reset_stream() {
  if (!network_.reset_one()) return;
  count("reset");
  tell("network", "resets a stream");
}

// Without a hold, the version rises as soon as all members happen to run the new one.
void World::hold_or_finish_upgrade() {
  Host& host = *hosts_[troubles_.choose(static_cast<uint32_t>(hosts_.size()))];
  // Until a new cluster has raised its version, its API refuses a hold.
  if (!host.is_up() || host.node().store().version() < protocol::kPrevious) return;
  const bool holds = troubles_.chance(400);
  count(holds ? "hold of an upgrade" : "end of a hold");
  host.submit(hold_version(holds));
}

void World::kill() { crash(false); }
void World::cut_power() { crash(true); }

void World::refuse_redials() {
  network_.set_refusing(true);
  count("refusal");
  tell("network", "refuses new links");
  events_.after(spell(), [this] {
    network_.set_refusing(false);
    tell("network", "takes new links again");
  });
}

void World::slow_link() {
  const HostId from = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  const HostId to = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  const Duration by = troubles_.between(1ms, profile_.election_timeout);
  network_.slow_down(from, to, by);
  count("slow link");
  tell("network", "is slower from " + hosts_[from]->name() + " to " + hosts_[to]->name() + ", by " +
                      std::to_string(by / 1ms) + " ms");
  if (troubles_.chance(300)) network_.speed_up_all();
}

void World::slow_disk() {
  Host* host = hosts_[victim()].get();
  host->set_disk_slowness(troubles_.between(1ms, profile_.election_timeout));
  count("slow disk");
  tell(host->name(), "has a slow disk");
  events_.after(spell(), [this, host] {
    host->set_disk_slowness(0ms);
    tell(host->name(), "has a disk of the usual speed again");
  });
}

// Fills one disk, or all of them.
void World::fill_disk() {
  const bool all = troubles_.chance(200);
  const HostId one = victim();
  for (const auto& host : hosts_) {
    if (!all && host->id() != one) continue;
    count("full disk");
    host->set_disk_full(true);
    events_.after(2 * spell(), [host = host.get()] { host->set_disk_full(false); });
  }
}

void World::heal_network() {
  if (network_.has_cuts()) tell("network", "is whole again");
  network_.heal_all();
}

void World::mend_network() {
  heal_network();
  network_.speed_up_all();
}

// Any reachability graph: two sides, a bridge between two sides, or each pair drawn separately.
void World::partition() {
  count("partition");
  const uint32_t shape = troubles_.choose(3);
  const HostId special = victim();
  std::vector<uint32_t> side(hosts_.size());
  for (uint32_t& s : side) s = troubles_.choose(2);
  for (HostId a = 0; a < hosts_.size(); ++a) {
    for (HostId b = a + 1; b < hosts_.size(); ++b) {
      const bool apart = shape == 0   ? (a == special) != (b == special)
                         : shape == 1 ? a != special && b != special && side[a] != side[b]
                                      : side[a] != side[b];
      if (!apart) continue;
      network_.cut(a, b);
      network_.cut(b, a);
    }
  }
  if (trace_.keeps() && network_.has_cuts()) tell("network", "splits: " + describe_ways());
  events_.after(spell(), [this] { heal_network(); });
}

void World::cut_one_way(HostId from, HostId to) {
  count("one-way cut");
  network_.cut(from, to);
  tell("network", label_of(from) + " no longer reaches " + label_of(to));
}

void World::one_way_cut() {
  const HostId from = victim();
  const HostId to = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  if (from == to) return;
  cut_one_way(from, to);
  events_.after(spell(), [this, from, to] {
    network_.heal(from, to);
    tell("network", hosts_[from]->name() + " reaches " + hosts_[to]->name() + " again");
  });
}

void World::crash(bool power_cut) {
  // Sometimes all at once: everything that was acknowledged must still be there afterwards.
  const bool all = troubles_.chance(120);
  const HostId one = victim();
  for (HostId id = 0; id < hosts_.size(); ++id) {
    if (all || id == one) crash_host(id, power_cut);
  }
}

void World::crash_host(HostId id, bool power_cut) {
  if (!hosts_[id]->is_up()) return;
  count(power_cut ? "power cut" : "crash");
  hosts_[id]->crash(power_cut);
  Host* host = hosts_[id].get();
  events_.after(troubles_.between(1ms, profile_.down_max), [host] { host->start(); });
}

HostId World::victim() {
  if (profile_.strike_leaders && troubles_.chance(600)) {
    for (const auto& host : hosts_) {
      if (host->is_up() && host->node().raft().is_leader()) return host->id();
    }
  }
  return troubles_.choose(static_cast<uint32_t>(hosts_.size()));
}

void World::strike_election(const Host& host) {
  if (!troubled_) return;
  const auto* candidate = std::get_if<Candidate>(&host.node().raft().role());
  if (candidate == nullptr || candidate->pre_vote || host.node().raft().term() <= struck_) return;
  struck_ = host.node().raft().term();
  if (!(profile_.crashes || profile_.power_cuts) || !troubles_.chance(500)) return;
  const HostId id = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  events_.after(troubles_.between(0ms, 4 * profile_.latency_max + 2 * profile_.sync_max), [this, id] {
    if (troubled_) crash_host(id, profile_.power_cuts);
  });
}

// A leader that has just learned a new commit index can answer its clients, but reaches no peer any more, and
// then dies. The acknowledged entries are in the others' logs, but the others don't know that they are
// committed.
void World::strike_commit(const Host& host) {
  const Raft& raft = host.node().raft();
  if (!troubled_ || !raft.is_leader() || raft.commit() <= struck_commit_) return;
  struck_commit_ = raft.commit();
  if (!troubles_.chance(10)) return;
  count("silenced leader");
  const HostId leader = host.id();
  tell("network", "silences " + host.name() + ", which has just learned what is committed");
  for (HostId peer = 0; peer < hosts_.size(); ++peer) {
    if (peer != leader) network_.cut(leader, peer);
  }
  events_.after(4 * profile_.latency_max, [this, leader] {
    if (troubled_) crash_host(leader, profile_.power_cuts);
    for (HostId peer = 0; peer < hosts_.size(); ++peer) {
      if (peer != leader) network_.heal(leader, peer);
    }
  });
}

void World::freeze() {
  Host* host = hosts_[victim()].get();
  if (!host->is_up() || host->is_frozen()) return;
  count("freeze");
  host->freeze();
  events_.after(spell(), [this, host] {
    if (troubled_) host->thaw();
  });
}

void World::drain() {
  Host* host = hosts_[victim()].get();
  if (!host->is_up() || host->is_frozen()) return;
  count("drain");
  host->drain(troubles_.between(0ms, profile_.election_timeout), [this, host] {
    events_.after(troubles_.between(1ms, profile_.down_max), [host] { host->start(); });
  });
}

void World::operate() {
  const uint32_t what = troubles_.choose(5);
  if (what < 3) return operator_.force_election();
  operator_.drain(victim(), what == 3);
}

void World::heal() {
  troubled_ = false;
  rare_.stop();
  if (archive_) archive_->heal();
  network_.heal_all();
  network_.speed_up_all();
  network_.set_refusing(false);
  network_.stop_frame_faults();
  for (auto& [id, clone] : clones_) clone->crash(false);
  for (auto& host : hosts_) {
    host->heal();
    host->thaw();
    if (profile_.wrong_clock || profile_.wrong_clocks) host->set_wall_right();
    if (host->boots() > 0 || host->id() < profile_.nodes) host->start();
  }
  trace_.line(events_.now(), "world", "all is healed");
}

}  // namespace patronus::sim
