// What must hold at the end, when all faults are healed: the cluster serves, has the wanted members, and
// keeps no state for requests that have ended.
#include <algorithm>
#include <set>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "io/services/events/limits.h"
#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim {

using namespace std::chrono_literals;

// After each leadership that a node gave away by itself, it waits twice as long. Only a restart resets that.
void World::no_flapping() const {
  uint64_t boots = 0;
  // A leader whose database was lost transfers leadership once for each loss.
  uint64_t losses = 0;
  for (const auto& host : hosts_) {
    boots += host->boots();
    losses += host->database().losses();
  }
  const Duration patience = limits::kTransferPatienceTimeouts * profile_.election_timeout;
  uint64_t each = 1;
  for (Duration wait = patience; wait < events_.now() - Instant{}; wait = 2 * wait) ++each;
  if (checkers_.transfers() > boots * each + losses) {
    throw Violation("flapping",
                    "leaders handed over " + std::to_string(checkers_.transfers()) + " times by themselves");
  }
}

// The whole cluster must serve again within the time that an election and the longest silence of a stream
// explain, and every client's operation must have ended.
void World::demand_progress() {
  const Duration patience = 20 * profile_.election_timeout + 30s;
  for (uint32_t i = 0; i < profile_.clients; ++i) clients_[i]->finish();
  for (auto& user : users_) user->finish();
  restorer_.finish();
  generator_.finish();
  for (auto& worker : workers_) worker->finish();
  if (cacher_) cacher_->finish();
  joiner_.finish();
  courier_.finish();
  for (auto& locker : lockers_) locker->stay();
  const Instant limit = events_.now() + patience;
  const auto who_waits = [&]() -> std::string {
    // Without an administrator nobody can log in to write.
    if (!users_[0]->admin_exists()) return "whoever wants to be the administrator";
    for (size_t i = 0; i < clients_.size(); ++i) {
      if (!clients_[i]->idle()) return "client " + std::to_string(i + 1);
    }
    for (size_t i = 0; i < users_.size(); ++i) {
      if (!users_[i]->idle()) return "user " + std::to_string(i + 1);
    }
    if (!operator_.idle() || !generator_.idle()) return operator_.idle() ? "the generator" : "the operator";
    const auto is_current = [](const auto& watcher) { return watcher->is_current(); };
    return std::all_of(watchers_.begin(), watchers_.end(), is_current) ? "" : "a watcher";
  };
  while (!who_waits().empty() && events_.next() <= limit) events_.step();
  if (const std::string who = who_waits(); !who.empty())
    throw Violation("liveness", who + " still waits for an answer after all is healed");
  for (auto& watcher : watchers_) watcher->stop();
  auditor_.stop();
  // Nodes that the operator forgot to undrain would stay drained, and a draining node can't get a vote.
  if (profile_.churn || profile_.wipes || profile_.rollbacks) {
    for (const auto& host : hosts_) host->take_in_again();
  }
  while (!membership_is_settled() && events_.next() <= limit + patience) events_.step();
  if (!membership_is_settled())
    throw Violation("liveness", "the members do not become those that are wanted after all is healed: " +
                                    describe_members());
  std::set<NodeId> waited_for;
  for (HostId node = 0; node < hosts_.size(); ++node) {
    if (!is_wanted(*hosts_[node])) continue;
    const NodeId name = hosts_[node]->name();
    waited_for.insert(name);
    clients_[profile_.clients + node]->put_through(node, [&waited_for, name] { waited_for.erase(name); });
  }
  while (!waited_for.empty() && events_.next() <= limit + 2 * patience) events_.step();
  if (!waited_for.empty())
    throw Violation("liveness",
                    "a write through " + *waited_for.begin() + " does not get done after all is healed");
  for (const auto& client : clients_) client->finish();
  const auto caught_up = [&] {
    for (const auto& host : hosts_) {
      if (!is_wanted(*host)) continue;
      if (!host->is_up() || host->node().store().applied().value < checkers_.committed()) return false;
    }
    return true;
  };
  // Then each node's state equals the reference: the checkers compare them at every index that is reached.
  while (!caught_up() && events_.next() <= limit + 3 * patience) events_.step();
  if (!caught_up())
    throw Violation("liveness", "a node does not apply what is committed after all is healed");
  pass_locks_on();
  settle_work(limit + 4 * patience);
  demand_right_time(limit + 4 * patience);
  demand_rest(limit + 4 * patience);
  if (profile_.databases) compare_databases(limit + 5 * patience);
}

// Clients that hold a lock release it now or die, so each that waits must get it. Places of clients and nodes
// that were struck before end at the same time. After that, each client holds its lock at most until its
// lease ends, and the next one is told in time.
void World::pass_locks_on() {
  locks_.expect_the_best(events_.now());
  for (auto& locker : lockers_) locker->finish();
  // A removed node that still runs answers at its timeout: to log in, to get a lease, to ask and to release.
  const auto strays = std::count_if(hosts_.begin(), hosts_.end(),
                                    [&](const auto& host) { return host->is_up() && !is_wanted(*host); });
  const Duration lost = 4 * strays * profile_.lockers * profile_.request_timeout;
  const Duration leases = std::chrono::milliseconds(limits::kLockPlaceMs) + profile_.lockers * kLockerTtlMax;
  const Instant limit = events_.now() + profile_.by_slowest_clock(leases + lost) +
                        2 * profile_.lockers * (locks_.handover_max() + kLockerPauseMax);
  const auto waits = [](const auto& locker) { return !locker->idle(); };
  while (std::any_of(lockers_.begin(), lockers_.end(), waits) && events_.next() <= limit) events_.step();
  const auto late = std::find_if(lockers_.begin(), lockers_.end(), waits);
  if (late != lockers_.end())
    throw Violation("liveness", "lock client " + std::to_string(late - lockers_.begin() + 1) +
                                    " still waits for a lock after all others have released it");
  no_lock_outlives_its_lease();
}

void World::demand_ended_events() {
  const Instant limit = events_.now() + profile_.by_slowest_clock(limits::kEventQuietMax + 1min);
  while (!history_of_events_.must_end().empty() && events_.next() <= limit) events_.step();
  if (!history_of_events_.must_end().empty())
    throw Violation("events", "still open after all is healed: " + history_of_events_.must_end());
  if (history_of_events_.events() > 0) count("worlds with events");
}

// What was popped is delivered or returns, also if its node has died.
void World::settle_work(Instant limit) {
  const auto goes_on = [&] {
    return work_.holds_elements() ||
           !std::ranges::all_of(workers_, [](const auto& one) { return one->idle(); });
  };
  while (goes_on() && events_.next() <= limit) events_.step();
  if (goes_on()) throw Violation("liveness", "a popped element is neither delivered nor put back");
  work_.at_end();
}

// Whatever the state says about a lock: its lease must be there, and not be over by the leader's clock for
// longer than it takes to write that down.
void World::no_lock_outlives_its_lease() const {
  const auto leader = std::find_if(hosts_.begin(), hosts_.end(), [](const auto& host) {
    return host->is_up() && host->node().raft().is_leader();
  });
  if (leader == hosts_.end()) return;
  const int64_t now_ms = (*leader)->node().cluster_stamp((*leader)->clock()).lease_ms;
  const Keys& keys = checkers_.keys();
  keys.for_each(kLockNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& place) {
    if (!place.lease) return true;  // this key has the last token of any lock
    const std::optional<LeaseView> lease = Leases(keys).lease(place.lease);
    if (!lease || now_ms - lease->expires_lease_ms > 2 * limits::kExpiryRetry / 1ms)
      throw Violation("locks", "the lock " + std::string(place.key.substr(0, place.key.find('\n'))) +
                                   " outlives its lease");
    return true;
  });
}

// Nothing goes wrong any more. Now every request must succeed, and everything that people rely on must work.
void World::examine() {
  for (const auto& host : hosts_) host->take_in_again();
  for (const auto& client : clients_) client->finish();
  const std::vector<Host*> hosts = wanted_hosts();
  wait_until_ready(hosts);
  std::vector<HostId> nodes;
  for (const Host* host : hosts) nodes.push_back(host->id());
  // A node that can't reach another one yet would be without a leader if that one became it.
  const auto are_linked = [&] {
    return std::all_of(nodes.begin(), nodes.end(), [&](HostId from) {
      return std::all_of(nodes.begin(), nodes.end(),
                         [&](HostId to) { return from == to || network_.links(from, to) > 0; });
    });
  };
  const Instant soon = events_.now() + limits::kDialTimeout + 2 * limits::kRedialDelayMax;
  while (!are_linked() && events_.next() <= soon) events_.step();
  courier_.expect_the_best(nodes);
  calm_.begin(events_.now());
  run_for(1500ms);
  calm_.end(events_.now());
  courier_.expect_trouble();
  examiner_.examine();
  courier_.finish();
  // The log is compacted after the next checkpoint, which may be due only after its interval.
  const Instant limit = events_.now() + 20 * profile_.election_timeout + 60s;
  while (!courier_.idle() && events_.next() <= limit) events_.step();
  demand_rest(limit);
}

// No client waits for anything any more, so nodes must not keep anything for them.
void World::demand_rest(Instant limit) {
  const auto kept_by = [&](const Host& host) { return memory_.kept_without_need(host); };
  const auto holder = [&]() -> const Host* {
    for (const auto& host : hosts_) {
      if (is_wanted(*host) && host->is_up() && !kept_by(*host).empty()) return host.get();
    }
    return nullptr;
  };
  while (holder() != nullptr && events_.next() <= limit) events_.step();
  if (const Host* host = holder())
    throw Violation("memory",
                    host->name() + " keeps " + kept_by(*host) + " although nobody waits for anything");
}

// Once each node's database matches its state, all databases are equal.
void World::compare_databases(Instant limit) {
  const auto behind = [&]() -> const Host* {
    for (const auto& host : hosts_) {
      if (is_wanted(*host) && !(host->is_up() && host->node().database().is_current())) return host.get();
    }
    return nullptr;
  };
  while (behind() != nullptr && events_.next() <= limit) events_.step();
  if (const Host* host = behind())
    throw Violation("liveness", "the database of " + host->name() + " does not follow its state");
  for (const auto& host : hosts_) {
    if (!is_wanted(*host)) continue;
    if (const auto wrong = difference(host->database(), host->node().store()))
      throw Violation("database", host->name() + " in the end: " + *wrong);
  }
}

bool World::is_wanted(const Host& host) const {
  return host.disk().incarnation() && checkers_.members().is_wanted(host.name(), host.disk().incarnation());
}

std::string World::describe_members() const {
  std::string text = describe(checkers_.members().configuration()) + "; wanted:";
  for (const auto& [id, node] : checkers_.members().wanted()) {
    const Member* member = checkers_.members().configuration().find(id);
    const bool same = member != nullptr && member->incarnation == node.incarnation;
    text += " " + id + (same ? "" : member == nullptr ? " (not there)" : " (another disk)");
  }
  text += "; up:";
  for (const auto& host : hosts_) {
    if (host->is_up()) text += " " + host->name() + (is_wanted(*host) ? "" : " (unwanted)");
  }
  return text;
}

bool World::membership_is_settled() const {
  if (removal_is_under_way()) return false;
  const Members& members = checkers_.members();
  const Configuration& configuration = members.configuration();
  if (configuration.members.size() != members.wanted().size() || configuration.is_joint()) return false;
  for (const Member& member : configuration.members) {
    if (member.state != MemberState::kVoter || !members.is_wanted(member.id, member.incarnation))
      return false;
  }
  for (const auto& host : hosts_) {
    if (host->is_up() != is_wanted(*host)) return false;
    // If the disk was rolled back, that must be detected first.
    if (host->is_up() && host->disk().is_rolled_back()) return false;
    // A removal may still be in a node's log.
    if (host->is_up() && host->node().raft().log().last_index().value > checkers_.committed()) return false;
  }
  return true;
}

}  // namespace patronus::sim
