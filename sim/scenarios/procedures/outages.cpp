// Trials about nodes that are down, cut off, slow, full or taken out of service.
#include <algorithm>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/node/member_reports.h"
#include "core/snapshot/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class OutageTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override;

 private:
  void a_long_outage();
  void a_machine_joins_while_one_is_down();
  void who_is_cut_off_disturbs_nobody();
  void a_disk_is_filled_under_load();
  void a_slow_node_vouches();
  void an_old_leader_tells_nothing_old();
  void a_dry_run_changes_nothing();
  void a_drained_node_can_lead_again();
  void a_full_disk_has_room_for_votes();
  void who_is_removed_drains_and_stops();
  void remove_again_and_again(Host& one);
};

}  // namespace

std::vector<Trials::Trial> OutageTrials::all() {
  const bool three = nodes_.size() >= 3;
  const bool exactly_three = nodes_.size() == 3;
  return {
      {"a long outage", three, [this] { a_long_outage(); }},
      {"a machine joins while one is down", three && profile_.joins,
       [this] { a_machine_joins_while_one_is_down(); }},
      {"who is cut off disturbs nobody", three, [this] { who_is_cut_off_disturbs_nobody(); }},
      {"a disk is filled under load", three && profile_.courier, [this] { a_disk_is_filled_under_load(); }},
      {"a slow node vouches", three && profile_.ceilings[static_cast<size_t>(Ceiling::kInflightBytes)] == 0,
       [this] { a_slow_node_vouches(); }},
      {"an old leader tells nothing old", three, [this] { an_old_leader_tells_nothing_old(); }},
      {"a full disk has room for votes", exactly_three && profile_.segment_bytes == 256 * limits::kKiB,
       [this] { a_full_disk_has_room_for_votes(); }},
      {"who is removed drains and stops", nodes_.size() > 3, [this] { who_is_removed_drains_and_stops(); }},
      {"a dry run changes nothing", three, [this] { a_dry_run_changes_nothing(); }},
      {"a drained node can lead again", three, [this] { a_drained_node_can_lead_again(); }},
  };
}

std::unique_ptr<Trials> outage_trials(Examination& shared) { return std::make_unique<OutageTrials>(shared); }

// However long a node was away, it is back within seconds.
void OutageTrials::a_long_outage() {
  Host* one = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  one->crash(true);
  pass(40s);
  one->start();
  const Duration patience = limits::kRedialDelayMax + 2s + 6 * profile_.election_timeout;
  const Instant limit = events_.now() + patience;
  const auto is_back = [&] {
    if (!one->is_up()) return false;
    const Host* first = leader();
    const auto health = member_health(first->node().raft(), first->clock());
    const auto at = health.find(one->name());
    return first == one || (at != health.end() && at->second.healthy);
  };
  while (!is_back() && events_.now() < limit) pass(20ms);
  if (!is_back()) fail(one->name() + " is not heard again within " + std::to_string(in_ms(patience)) + " ms");
}

void OutageTrials::a_machine_joins_while_one_is_down() {
  Host* down = nodes_[tape_.choose(static_cast<uint32_t>(nodes_.size()))];
  down->crash(true);
  pass(profile_.by_slowest_clock(4 * profile_.election_timeout) + 1s);
  for (int i = 0; i < 6; ++i) (void)network_.reset_one();
  pass(2s);
  for (const Host* one : nodes_) {
    if (one == down) continue;
    expect(ask({one->id(), "POST", "/api/v1/cluster/join-tokens", admin_.token, "", ""}), 201,
           "inviting a machine");
  }
  down->start();
}

void OutageTrials::who_is_cut_off_disturbs_nobody() {
  const HostId alone = others(leader()->id())[0];
  const Term before = host(alone).node().raft().term();
  for (const HostId other : others(alone)) {
    network_.cut(alone, other);
    network_.cut(other, alone);
  }
  pass(profile_.by_slowest_clock(10 * profile_.election_timeout));
  const Term after = host(alone).node().raft().term();
  // An earlier fault ended meanwhile and healed the network, so the node was not alone (seed 4618).
  if (host(alone).node().vouches(host(alone).clock())) throw GiveUp{};
  network_.heal_all();
  if (after != before)
    fail("a node that reaches nobody goes from term " + std::to_string(before.value) + " to " +
         std::to_string(after.value));
}

// The courier works meanwhile, and the new disk is slow.
void OutageTrials::a_disk_is_filled_under_load() {
  Host& one = host(others(leader()->id())[0]);
  one.crash(true);
  one.wipe_disk();
  const Duration sync = profile_.election_timeout / 4;
  one.set_disk_slowness(sync);
  one.start();
  // Where only a few kilobytes may be on their way, each of them waits for the slow disk: at worst, as many
  // entries as may be in flight take one sync.
  const bool is_narrow = profile_.ceilings[static_cast<size_t>(Ceiling::kInflightBytes)] != 0;
  const auto entries = static_cast<int64_t>(leader()->node().raft().commit().value);
  const Duration log = entries * sync / static_cast<int64_t>(limits::kInflightMessagesMax);
  const Duration patience = is_narrow ? std::max<Duration>(90s, 30s + 3 * log / 2) : 30s;
  for (const Instant until = events_.now() + patience; events_.now() < until && !has_vote(one);) pass(100ms);
  one.set_disk_slowness(Duration{0});
  if (!has_vote(one))
    fail(one.name() + " has no vote " + std::to_string(patience / 1s) + " s after it got an empty disk");
}

// A node that always lags a little, because others write without a pause, still checks tokens.
void OutageTrials::a_slow_node_vouches() {
  const HostId first = leader()->id();
  Host& one = host(others(first)[0]);
  const uint32_t boots = one.boots();
  one.set_disk_slowness(std::min<Duration>(2 * profile_.heartbeat_interval, profile_.election_timeout / 2));
  const Instant end = events_.now() + profile_.by_slowest_clock(10 * profile_.election_timeout);
  while (events_.now() < end) {
    if (!is_under_way(1)) begin(1, put(first, "busy", "x"));
    pass(profile_.heartbeat_interval / 10);
  }
  const HttpAnswer answer = ask({one.id(), "GET", "/api/v1/auth/me", admin_.token, "", ""});
  one.set_disk_slowness(Duration{0});
  if (one.boots() != boots) throw GiveUp{};  // it has fetched the whole state
  expect(answer, 200, "a token at a node with a slow disk");
}

// Answers that other nodes sent to the old leader may still be on their way when there is a new leader.
void OutageTrials::an_old_leader_tells_nothing_old() {
  Host* old = leader();
  const std::string before = "old " + std::to_string(++users_);
  const std::string after = "new " + std::to_string(++users_);
  const HttpAnswer written = ask(put(old->id(), "news", before));
  if (written.status != 200 && written.status != 201) fail("a write is answered " + written.body);
  for (const HostId other : others(old->id()))
    network_.slow_down(other, old->id(), profile_.election_timeout / 2);
  const HostId next = others(old->id())[0];
  begin(1, {old->id(), "POST", "/api/v1/admin/force-election", admin_.token,
            R"({"target":")" + host(next).name() + "\"}", ""});
  for (int i = 0; i < 400 && !host(next).node().raft().is_leader(); ++i) {
    begin(2,
          {old->id(), "GET", "/api/v1/state/exam/news", admin_.token, "", ""});  // so that it asks the others
    pass(profile_.election_timeout / 400);
  }
  const HttpAnswer changed = ask(put(next, "news", after));
  const HttpAnswer read = ask({old->id(), "GET", "/api/v1/state/exam/news", admin_.token, "", ""});
  network_.speed_up_all();
  (void)finish(1);
  if (changed.status == 200 && read.status == 200 && read.body != after)
    fail("a read shows " + read.body + " after " + after + " was confirmed");
}

void OutageTrials::a_dry_run_changes_nothing() {
  Host& one = host(others(leader()->id())[0]);
  const auto wanted = leader()->node().store().members().wanted();
  const Incarnation disk = one.disk().incarnation();
  for (const auto& [method, path] :
       {std::pair{"DELETE", "/api/v1/cluster/nodes/"}, {"POST", "/api/v1/admin/reinit/"}}) {
    const HttpAnswer told = ask({any(), method, path + one.name() + "?dry_run=1", admin_.token, "", ""});
    if (told.status == 503) throw GiveUp{};  // another node is being elected
    if (told.status != 409) expect(told, 200, std::string("a dry run of ") + path);
  }
  pass(profile_.by_slowest_clock(4 * profile_.election_timeout) + 1s);
  const auto now = leader()->node().store().members().wanted();
  const bool is_same =
      std::equal(wanted.begin(), wanted.end(), now.begin(), now.end(), [](const auto& a, const auto& b) {
        return a.first == b.first && a.second.incarnation == b.second.incarnation;
      });
  if (!is_same || one.disk().incarnation() != disk) fail("a dry run changes the cluster");
}

// Its disk stands still while it is drained, and works again before the drain ends.
void OutageTrials::a_drained_node_can_lead_again() {
  const HostId first = leader()->id();
  Host& one = host(others(first)[0]);
  const HttpAnswer drained = ask({one.id(), "POST", "/api/v1/admin/drain", admin_.token, "", ""});
  if (drained.status == 409) throw GiveUp{};  // it has just started, and hears nobody yet
  expect(drained, 200, "a drain");
  one.set_disk_slowness(6s);  // more than a node takes for healthy
  pass(13s);
  one.set_disk_slowness(Duration{0});
  pass(7s);
  expect(ask({one.id(), "POST", "/api/v1/admin/undrain", admin_.token, "", ""}), 200, "the end of a drain");
  const auto leads = [&] { return one.is_up() && one.node().raft().is_leader(); };
  HttpAnswer led;
  for (int i = 0; i < 10 && led.status != 200 && !leads(); ++i) {
    pass(profile_.by_slowest_clock(profile_.election_timeout));
    led = ask({any(), "POST", "/api/v1/admin/force-election", admin_.token,
               R"({"target":")" + one.name() + "\"}", ""});
  }
  if (!leads()) expect(led, 200, "letting a node lead that was drained");
}

// The others may lose their leader while a follower's disk is full. Then its vote is needed.
void OutageTrials::a_full_disk_has_room_for_votes() {
  Host* first = leader();
  Host& full = host(others(first->id())[0]);
  full.set_disk_full(true);
  // Small entries, or the one that doesn't fit would leave enough room for a vote.
  constexpr size_t kEntryBytes = 200;
  for (uint64_t bytes = 0; bytes < 2 * profile_.segment_bytes; bytes += kEntryBytes)
    (void)ask(put(first->id(), "fill", "x"));
  first->crash(true);
  const auto leading = [&]() -> const Host* {
    const auto at = std::find_if(nodes_.begin(), nodes_.end(), [](const Host* one) {
      return one->is_up() && one->node().raft().is_leader();
    });
    return at == nodes_.end() ? nullptr : *at;
  };
  const Duration patience = 20 * profile_.election_timeout + 2s;
  for (const Instant limit = events_.now() + patience; !leading() && events_.now() < limit;) pass(20ms);
  if (!leading())
    fail("nobody leads while " + full.name() + " has a full disk and " + first->name() + " is down");
  full.set_disk_full(false);
  first->start();
  // A node that lacked room for a whole state fetches it again after a pause.
  const Index committed = leading() ? leading()->node().raft().commit() : Index{};
  const auto knows_all = [&] { return full.is_up() && full.node().store().applied() >= committed; };
  const Duration pause = profile_.by_slowest_clock(2 * limits::kSnapshotRetry);
  for (const Instant limit = events_.now() + pause; !knows_all() && events_.now() < limit;) pass(20ms);
  if (!knows_all()) fail(full.name() + " has room on its disk again, and does not catch up");
}

// A node may be removed, come back under its name, and be removed again. Each time it serves until load
// balancers have noticed, and still stops when it is asked to.
void OutageTrials::who_is_removed_drains_and_stops() {
  Host& one = host(others(leader()->id())[0]);
  try {
    remove_again_and_again(one);
  } catch (const GiveUp&) {
    network_.heal_all();
    replace_disk(one);  // or it would stay removed
    throw;
  }
}

void OutageTrials::remove_again_and_again(Host& one) {
  const Host* first = leader();
  const Term term = first->node().raft().term();
  const auto remove = [&] {
    const HttpAnswer removed =
        ask({first->id(), "DELETE", "/api/v1/cluster/nodes/" + one.name() + "?allow_rejoin=1", admin_.token,
             "", ""});
    if (removed.status == 409 || removed.status == 503) throw GiveUp{};  // another change is under way
    if (removed.status != 200 && removed.status != 202) fail("removing a node is answered " + removed.body);
    return events_.now();
  };
  // An administrator may know another address at which the others reach it.
  const std::string address = "10.0.0." + std::to_string(one.id() + 1) + ":7443";
  const auto come_back = [&] {
    const std::string node = R"({"id":")" + one.name() + R"(","address":")" + address + "\"}";
    const HttpAnswer added = ask({first->id(), "POST", "/api/v1/cluster/nodes", admin_.token, node, ""});
    if (added.status != 503) expect(added, 202, "adding a node");
    replace_disk(one);
    pass(profile_.by_slowest_clock(2 * limits::kAdmitRetry));
    const std::string known = leader()->node().store().members().wanted().at(one.name()).peer_address;
    if (added.status == 202 && known != address)
      fail("an administrator has said that " + one.name() + " is at " + address + ", and nodes take " +
           known);
  };
  for (int round = 0; round < 2; ++round) {
    const Instant since = remove();
    while (one.is_up() && events_.now() < since + 60s) pass(20ms);
    if (one.is_up()) fail(one.name() + " is not removed within a minute");
    if (const Duration served = events_.now() - since; served < limits::kLeaveMargin)
      fail(one.name() + " is removed after " + std::to_string(in_ms(served)) +
           " ms, with requests under way");
    come_back();
    if (!first->is_up() || first->node().raft().term() != term) throw GiveUp{};
  }
  (void)remove();
  for (const HostId other : others(one.id())) {
    network_.cut(other, one.id());
    network_.cut(one.id(), other);
  }
  one.drain(Duration{0}, [] {});
  // It may have requests that wait for the leader.
  const Duration patience = profile_.by_slowest_clock(limits::kDrainTimeout) + 1s;
  for (const Instant limit = events_.now() + patience; one.is_up() && events_.now() < limit;) pass(20ms);
  if (one.is_up()) fail(one.name() + " is being removed, and does not stop when it is told to");
  network_.heal_all();
  come_back();
}

}  // namespace patronus::sim
