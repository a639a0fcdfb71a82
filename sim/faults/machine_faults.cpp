// Faults of a whole machine and its links: it is suspended and resumed, its clocks go wrong, its links flap,
// and data on its disk decays.
#include <algorithm>
#include <cstdlib>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr uint32_t kFlapsMax = 12;

}  // namespace

// As when a laptop's lid is closed, or a virtual machine is migrated: nothing runs, and nothing gets in or
// out. Afterwards the monotonic clock has advanced, as CLOCK_BOOTTIME does. The wall clock has too, or is
// corrected only later.
void World::suspend() {
  Host* host = hosts_[victim()].get();
  if (!host->is_up() || host->is_frozen()) return;
  count("suspended machine");
  tell(host->name(), "is suspended");
  host->freeze();
  for (HostId peer = 0; peer < hosts_.size(); ++peer) {
    if (peer == host->id()) continue;
    network_.cut(host->id(), peer);
    network_.cut(peer, host->id());
  }
  const Duration time = spell();
  const bool wall_stood = troubles_.chance(300);
  events_.after(time, [this, host, time, wall_stood] {
    if (!troubled_) return;
    for (HostId peer = 0; peer < hosts_.size(); ++peer) {
      network_.heal(host->id(), peer);
      network_.heal(peer, host->id());
    }
    if (wall_stood) {
      const int64_t right = host->wall_skew_ms();
      const int64_t stood = right - time / 1ms;
      host->set_wall_skew(stood);
      events_.after(time, [host, right, stood] {
        const bool was_set_meanwhile = host->wall_skew_ms() != stood;
        if (!was_set_meanwhile) host->set_wall_skew(right);
      });
    }
    tell(host->name(), "is resumed");
    host->thaw();
  });
}

// At its next start the node may find the disk corrupt, so the disk counts as lost from now on.
void World::rot() {
  const HostId id = victim();
  Host* host = hosts_[id].get();
  if (!host->is_up() || !is_wanted(*host) || host->disk().is_rolled_back() || !may_wipe(id)) return;
  if (!host->corrupt_checkpoint()) return;
  count("checkpoint damaged");
  tell(host->name(), "has a damaged checkpoint");
}

// By a time server or by hand.
void World::set_clock() {
  Host* host = hosts_[victim()].get();
  const int64_t before = host->wall_skew_ms();
  host->set_wall_skew(draw_wall_skew(troubles_));
  count("clock set");
  tell(host->name(), "has its wall clock set by " + std::to_string(host->wall_skew_ms() - before) + " ms");
}

// Never the same error twice. Otherwise two clocks that are wrong one after the other could look like a
// majority.
int64_t World::draw_days() {
  return kDayMs + troubles_.choose(static_cast<uint32_t>((kWrongDaysMax - 1) * kDayMs));
}

// Scenario 56: one clock is days ahead or behind, preferably the leader's. Checkers and users demand that
// this has no effect.
void World::set_one_clock_wrong() {
  // A cluster of one node knows no other clock; its time is corrected later. With two voters there is no
  // majority against the wrong clock.
  const bool has_majority = checkers_.members().configuration().voters() > 2;
  if (has_wrong_clock_ || checkers_.committed() == 0 || !has_majority) return;
  Host* host = hosts_[victim()].get();
  const int64_t right = host->wall_skew_ms();
  const int64_t by = troubles_.chance(500) ? draw_days() : -draw_days();
  has_wrong_clock_ = true;
  host->set_wall_skew(right + by);
  count("clock off by days");
  tell(host->name(), "has a wall clock that is off by " + std::to_string(by / 1000) + " s");
  events_.after(4 * spell(), [this, host, right] {
    has_wrong_clock_ = false;
    if (!troubled_) return;
    host->set_wall_skew(right);
    tell(host->name(), "has a right wall clock again");
  });
}

// As by a wrong time server.
void World::set_clocks_wrong() {
  if (has_wrong_clock_) return;
  has_wrong_clock_ = true;
  const int64_t by = draw_days();
  for (const auto& host : hosts_) host->set_wall_skew(host->wall_skew_ms() + by);
  count("all clocks off by days");
  tell("world", "has all wall clocks " + std::to_string(by / 1000) + " s ahead");
  events_.after(4 * spell(), [this, by] {
    has_wrong_clock_ = false;
    if (!troubled_) return;
    for (const auto& host : hosts_) host->set_wall_skew(host->wall_skew_ms() - by);
    tell("world", "has right wall clocks again");
  });
}

// Once all clocks are right, the cluster's time must become right too.
void World::demand_right_time(Instant limit) {
  if (!profile_.wrong_clock && !profile_.wrong_clocks) return;
  for (const auto& host : hosts_) host->set_wall_right();
  const auto error_ms = [&](const Host& host) {
    return host.node().cluster_stamp(host.clock()).wall_ms - host.clock().wall.unix_ms;
  };
  const auto wrong = [&]() -> const Host* {
    for (const auto& host : hosts_) {
      const bool counts = is_wanted(*host) && host->is_up();
      if (counts && std::abs(error_ms(*host)) > limits::kWallCorrectionMinMs + limits::kWallOffsetMaxMs)
        return host.get();
    }
    return nullptr;
  };
  while (wrong() != nullptr && events_.next() <= limit) events_.step();
  if (const Host* host = wrong()) {
    throw Violation("time", "after all clocks are right " + host->name() + " has the cluster's time " +
                                std::to_string(error_ms(*host) / 1000) + " s ahead of it");
  }
}

// In both directions or one.
void World::flap() {
  const HostId from = victim();
  const HostId to = troubles_.choose(static_cast<uint32_t>(hosts_.size()));
  if (from == to) return;
  count("flapping link");
  tell("network", "begins to flap between " + hosts_[from]->name() + " and " + hosts_[to]->name());
  flap_on(from, to, 1 + troubles_.choose(kFlapsMax));
}

void World::flap_on(HostId from, HostId to, uint32_t times) {
  const bool both = troubles_.chance(500);
  network_.cut(from, to);
  if (both) network_.cut(to, from);
  const Duration cut = troubles_.between(1ms, profile_.election_timeout / 2);
  const Duration whole = troubles_.between(1ms, profile_.election_timeout / 2);
  events_.after(cut, [this, from, to, times, whole] {
    network_.heal(from, to);
    network_.heal(to, from);
    if (times <= 1 || !troubled_) return;
    events_.after(whole, [this, from, to, times] {
      if (troubled_) flap_on(from, to, times - 1);
    });
  });
}

void World::draw_clock_rate(Host& host) {
  const auto most = static_cast<uint32_t>(profile_.clock_rate_ppm);
  const int64_t rate = int64_t{tape_.choose(2 * most + 1)};
  // Rate 0 is a correct clock.
  if (rate == 0) return;
  count("wrong clock rate");
  host.set_clock_rate(rate <= profile_.clock_rate_ppm ? rate : profile_.clock_rate_ppm - rate);
}

}  // namespace patronus::sim
