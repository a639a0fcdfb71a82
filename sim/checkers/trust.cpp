// Tests that an operator can rely on what nodes report. Once all faults are healed, an operator acts on these
// reports alone: replaces the disks of all nodes one after the other, each as soon as the previous node is
// ready, and takes down as many nodes as the cluster says it can lose.
#include <algorithm>

#include "core/raft/quorum.h"
#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr Duration kTrustInterval = 10ms;

Status status_of(const Host& host) { return status_of(host.node(), host.clock()); }

}  // namespace

// By name, so that a node counts that comes back with another disk.
std::vector<Host*> World::wanted_hosts() const {
  std::vector<Host*> wanted;
  for (const auto& host : hosts_) {
    if (checkers_.members().wanted().contains(host->name())) wanted.push_back(host.get());
  }
  return wanted;
}

void World::wait_until(const std::function<std::string()>& what, const std::function<bool()>& holds) {
  Instant at = events_.now();
  const Instant limit = at + 20 * profile_.election_timeout + 30s;
  while (!holds() && at < limit) {
    at = at + kTrustInterval;
    run_until(at);
  }
  if (!holds()) throw Violation("trust", what() + ", after all is healed: " + describe_members());
}

void World::wait_until_ready(const std::vector<Host*>& hosts) {
  for (const Host* host : hosts) {
    std::string reasons;
    const auto is_ready = [&] {
      if (!host->is_up()) return false;
      reasons = host->node().is_draining() ? "it drains" : "";
      for (const ComponentView& one : components_of(host->node(), host->clock())) {
        // The simulated database reports only its own loss.
        if (!one.allows_ready() && one.name != "database") reasons += one.name + ": " + one.reason + "; ";
      }
      return reasons.empty();
    };
    wait_until([&] { return host->name() + " does not become ready (" + reasons + ")"; }, is_ready);
  }
}

void World::demand_write_through(const Host& host) {
  auto done = std::make_shared<bool>(false);
  clients_[profile_.clients + host.id()]->put_through(host.id(), [done] { *done = true; });
  wait_until([&] { return "a write through " + host.name() + " does not get done"; }, [&] { return *done; });
}

void World::trust_reports() {
  for (const auto& host : hosts_) host->take_in_again();
  const std::vector<Host*> hosts = wanted_hosts();
  wait_until_ready(hosts);
  lose_as_many_as_reported(hosts);
  if (hosts.size() > 1) replace_disks(hosts);
}

void World::lose_as_many_as_reported(const std::vector<Host*>& hosts) {
  const size_t expected = quorum::failure_tolerance(hosts.size());
  const auto reports_it = [&](const Host* host) {
    const Status status = status_of(*host);
    return status.writes == WriteService::kServed && status.failure_tolerance == expected;
  };
  for (const Host* host : hosts) {
    wait_until(
        [&] {
          return host->name() + " does not report that writes are served and " + std::to_string(expected) +
                 " nodes may fail";
        },
        [&] { return reports_it(host); });
  }
  std::vector<Host*> left = hosts;
  for (size_t i = 0; i < expected; ++i) {
    const auto lost = left.begin() + troubles_.choose(static_cast<uint32_t>(left.size()));
    (*lost)->crash(true);
    left.erase(lost);
  }
  demand_write_through(*left.front());
  for (Host* host : hosts) host->start();
  wait_until_ready(hosts);
}

// Replaces each disk as soon as the previous node is ready again, and checks nothing else.
void World::replace_disks(const std::vector<Host*>& hosts) {
  for (Host* host : hosts) {
    count("disk replaced");
    host->crash(troubles_.chance(500));
    host->wipe_disk();
    tell(host->name(), "gets an empty disk");
    host->start();
    wait_until_ready({host});
  }
  for (const Host* host : hosts) demand_write_through(*host);
}

}  // namespace patronus::sim
