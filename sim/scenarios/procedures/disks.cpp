// Trials about disks that are slow, full or stand still, and about copies of the state.
#include <algorithm>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/raft/limits.h"
#include "core/raft/quorum.h"
#include "io/base/json/members.h"
#include "io/base/values/limits.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

class DiskTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void full_disks_refuse_at_once();
  void one_full_disk_stops_nothing();
  void a_leader_with_a_slow_disk_hands_over();
  void leadership_stays_where_all_disks_are_slow();
  void a_disk_that_stands_still_is_reported();
  void a_checkpoint_follows_each_change();
  void a_database_is_damaged_again();

  // Nodes whose disk takes another entry.
  size_t with_room() const;
  bool is_any_short() const;
  void write_some_more();
  void fill(size_t left);
  void expect_refusals();
  void expect_reports_of(const Host& full);
  // Writes through this node without a pause, since a disk shows only then how fast it is.
  void keep_writing(HostId node) {
    if (!is_under_way(1)) begin(1, put(node, "steady", "x"));
  }
  uint32_t looks_until_trusted(Host& one);
};

}  // namespace

std::vector<Trials::Trial> DiskTrials::all() {
  const auto apart = [this](void (DiskTrials::*trial)()) {
    return [this, trial] {
      Profile profile = some_nodes();
      // The log is soon full, and no node needs a snapshot because of that.
      profile.segment_bytes = 64 * limits::kKiB;
      profile.checkpoint_pace = {};
      profile.log_retention = {};
      profile.ceilings = {};
      profile.duplication = false;  // a write that is forwarded twice would take twice the space
      try_apart(profile, Special{}, trial);
    };
  };
  const auto& priorities = profile_.leader_priorities;
  const bool has_favourites = std::any_of(priorities.begin(), priorities.end(),
                                          [&](uint8_t one) { return one != priorities.front(); });
  return {
      {"full disks refuse at once", true, apart(&DiskTrials::full_disks_refuse_at_once)},
      {"one full disk stops nothing", true, apart(&DiskTrials::one_full_disk_stops_nothing)},
      {"a leader with a slow disk hands over", true,
       apart(&DiskTrials::a_leader_with_a_slow_disk_hands_over)},
      {"leadership stays where all disks are slow", true,
       apart(&DiskTrials::leadership_stays_where_all_disks_are_slow)},
      {"a disk that stands still is reported", true,
       apart(&DiskTrials::a_disk_that_stands_still_is_reported)},
      {"a checkpoint follows each change", true,
       [this] {
         Profile profile = some_nodes();
         profile.checkpoint_pace = {.interval = tape_.between(limits::kCheckpointIntervalMin, 2s)};
         try_apart(profile, Special{}, &DiskTrials::a_checkpoint_follows_each_change);
       }},
      {"a database is damaged again", profile_.databases && nodes_.size() >= 3 && !has_favourites,
       [this] { a_database_is_damaged_again(); }},
  };
}

std::unique_ptr<Trials> disk_trials(Examination& shared) { return std::make_unique<DiskTrials>(shared); }

size_t DiskTrials::with_room() const {
  return static_cast<size_t>(std::count_if(nodes_.begin(), nodes_.end(), [](const Host* one) {
    return one->node().raft().room() > LogSpace::kNone;
  }));
}

bool DiskTrials::is_any_short() const {
  return std::any_of(nodes_.begin(), nodes_.end(),
                     [](const Host* one) { return one->node().raft().room() < LogSpace::kUnknown; });
}

// A leader learns with the next heartbeat how much room the others have. They reserve some for what it
// accepts until then, which must not be too much.
void DiskTrials::write_some_more() {
  const auto write = [&] { return ask(put(any(), "fill", std::string(2'000, 'f'))); };
  HttpAnswer answer = write();
  if (answer.status == 507 && with_room() == nodes_.size()) {
    pass(2 * profile_.heartbeat_interval);  // there is room again, and the leader will soon know
    answer = write();
  }
  if (answer.status != 507) expect_written(answer, "a write while there is room");
  if (answer.status == 507 && with_room() == nodes_.size()) fail("no disk is full, and a write is refused");
  if (is_any_short()) pass(profile_.heartbeat_interval / 2);
}

void DiskTrials::fill(size_t left) {
  constexpr int kEnough = 500;
  for (int i = 0; i < kEnough && with_room() > left; ++i) write_some_more();
  if (with_room() > left) fail("full disks still take entries");
}

// Writes are refused at once and never wait for room. Deletions have a reserve, and reads and sessions need
// none.
void DiskTrials::expect_refusals() {
  for (const Host* one : nodes_) {
    const Instant since = events_.now();
    expect_problem(ask(put(one->id(), "late", "x")), 507, "log_full", "a write with full disks");
    if (const Duration took = events_.now() - since; took > most_for(10, 4))
      fail("that all disks are full is said only after " + said(took));
    expect(ask(ask_as_admin(one->id(), "DELETE", "/api/v1/state/exam/absent")), 404, "a deletion");
    expect(ask(get(one->id(), "/api/v1/state/exam/fill")), 200, "a read with full disks");
    expect(ask(get(one->id(), "/api/v1/auth/me")), 200, "a token with full disks");
    const User root{"", std::string(kSimEmail), std::string(kSimPassword)};
    if (const int status = log_in(one->id(), root).status; status != 507)
      fail("a new session with full disks is answered " + std::to_string(status));
    const picojson::value status = read(ask(get(one->id(), "/api/v1/cluster/status")));
    if (json::text_of(status, "writes") != "disks_full" || json::text_of(status, "healthy") != "false")
      fail(one->name() + " shows with full disks: " + status.serialize());
    const HttpAnswer found = ask(get(one->id(), "/api/v1/cluster/findings"));
    if (found.body.find(R"("code":"disks_full")") == std::string::npos)
      fail(one->name() + " does not find that the disks are full: " + found.body);
  }
}

void DiskTrials::full_disks_refuse_at_once() {
  for (uint32_t rounds = 1 + tape_.choose(2); rounds > 0; --rounds) {
    mend();
    for (Host* one : nodes_) one->set_disk_full(true);
    fill(quorum::majority(nodes_.size()) - 1);
    // Leadership may still go to a node that has a little more room than the others.
    pass(2 * limits::kTransferTimeout + 2 * profile_.heartbeat_interval);
    expect_refusals();
    for (Host* one : nodes_) one->set_disk_full(false);
    pass(2 * profile_.heartbeat_interval + most_for(4, 4));
    for (const Host* one : nodes_)
      expect_written(ask(put(one->id(), "late", "x")), "a write, now that there is room");
  }
}

// The others know which disk is full, and don't count on it.
void DiskTrials::expect_reports_of(const Host& full) {
  const size_t left = nodes_.size() - 1;
  const size_t majority = quorum::majority(nodes_.size());
  for (const Host* one : nodes_) {
    if (one == &full) continue;
    const picojson::value status = read(ask(get(one->id(), "/api/v1/cluster/status")));
    if (json::text_of(status, "failure_tolerance") != std::to_string(left - majority))
      fail(one->name() + " counts on a full disk: " + status.serialize());
    for (const picojson::value& node : json::array_of(status, "nodes")) {
      const bool is_full = json::text_of(node, "id") == full.name();
      const size_t others = is_full ? left : left - 1;  // if this node is lost
      const std::string lost = others < majority ? "stops" : others == majority ? "no_spare" : "continues";
      if (json::text_of(node, "log_room") != (is_full ? "none" : "plenty") ||
          json::text_of(node, "if_lost") != lost)
        fail("while the disk of " + full.name() + " is full, " + one->name() + " shows " + node.serialize());
    }
    const HttpAnswer found = ask(get(one->id(), "/api/v1/cluster/findings"));
    if (found.body.find(R"("code":"disk_full","node":")" + full.name() + "\"") == std::string::npos)
      fail(one->name() + " does not find that the disk of " + full.name() + " is full: " + found.body);
  }
}

void DiskTrials::one_full_disk_stops_nothing() {
  mend();
  Host& full = host(any());
  const auto room = [&] { return full.node().raft().room(); };
  const auto write = [&] {
    expect_written(ask(put(any(), "fill", std::string(2'000, 'f'))), "a write while one disk is full");
  };
  full.set_disk_full(true);
  for (int i = 0; i < 200 && room() == LogSpace::kPlenty; ++i) write();
  const Duration patience = profile_.election_timeout + 2 * limits::kTransferTimeout;
  if (!within(patience, [&] { return serving() != nullptr && serving() != &full; }))
    fail(full.name() + " leads with a full disk, and the others have room");
  for (int i = 0; i < 200 && room() > LogSpace::kNone; ++i) {
    write();
    pass(profile_.heartbeat_interval / 2);
  }
  if (room() > LogSpace::kNone) fail(full.name() + " still takes entries, though its disk is full");
  // It can't take all of these any more.
  for (int i = 0; i < 8; ++i)
    expect_written(ask(put(one_of(others(full.id())), "fill", std::string(2'000, 'f'))),
                   "a write without it");
  pass(2 * profile_.heartbeat_interval + most_for(4, 4));
  if (room() > LogSpace::kNone) throw GiveUp{};  // it has cut its log, and has room again
  expect_reports_of(full);
  expect(ask(force_election(serving()->id())), 200, "moving leadership");
  pass(2 * profile_.election_timeout);
  if (serving() == &full) fail(full.name() + " gets leadership, and its disk is full");
  full.set_disk_full(false);
  const auto knows_all = [&] { return full.node().store().applied() >= leader()->node().raft().commit(); };
  if (!within(2 * profile_.election_timeout + 1s, knows_all))
    fail(full.name() + " has room again, and does not catch up");
}

void DiskTrials::a_leader_with_a_slow_disk_hands_over() {
  mend();
  Host& slow = *leader();
  const HostId other = one_of(others(slow.id()));
  const Duration patience = limits::kTransferPatienceTimeouts * profile_.election_timeout;
  const Duration write = 5 * slow_above() + profile_.sync_max;
  slow.set_disk_slowness(5 * slow_above());
  const Instant since = events_.now();
  const auto hands_over = [&] {
    keep_writing(other);
    return serving() != nullptr && serving() != &slow;
  };
  // A few writes are needed to call a disk slow.
  const Duration most = 10 * write + 2 * patience + 1s;
  if (!within(most, hands_over))
    fail(slow.name() + " still leads after " + said(most) + " with writes of " + said(write));
  if (const Duration took = events_.now() - since; took < patience)
    fail(slow.name() + " hands over after " + said(took) + ", and its disk must be slow for " +
         said(patience));
  const bool returns = within(patience + profile_.election_timeout, [&] {
    keep_writing(other);
    return serving() == &slow;
  });
  if (returns) fail("leadership comes back to " + slow.name() + ", whose disk is slow");
  expect_written(finish(1), "a write while a disk is slow");
}

void DiskTrials::leadership_stays_where_all_disks_are_slow() {
  mend();
  const Host& first = *leader();
  const Term term = first.node().raft().term();
  for (Host* one : nodes_) one->set_disk_slowness(2 * slow_above());
  const Duration time = 16 * slow_above() + 2 * limits::kTransferPatienceTimeouts * profile_.election_timeout;
  const bool moves = within(time, [&] {
    keep_writing(first.id());
    return first.node().raft().term() != term;
  });
  if (moves) fail("leadership moves although all disks are equally slow");
  expect_written(finish(1), "a write while all disks are slow");
  for (Host* one : nodes_) one->set_disk_slowness(Duration{0});
}

// Its node says so after five seconds, and no other node is slower because of it.
void DiskTrials::a_disk_that_stands_still_is_reported() {
  mend();
  Host& still = host(one_of(others(leader()->id())));
  const std::vector<HostId> rest = others(still.id());
  const auto says_so = [&] {
    const HttpAnswer health = ask({still.id(), "GET", "/health/ready?verbose", "", "", ""});
    return health.body.find(R"("name":"wal","ok":false)") != std::string::npos;
  };
  still.set_disk_slowness(11s);
  expect_written(ask(put(one_of(rest), "still", "x")), "a write while a disk stands still");
  pass(most_for(4, 4));
  still.set_disk_slowness(Duration{0});  // only this write takes so long
  for (int i = 0; i < 20; ++i) {
    const Instant since = events_.now();
    expect_written(ask(put(one_of(rest), "still", "x")), "a write while a disk stands still");
    if (const Duration took = events_.now() - since; took > most_for(14, 6))
      fail("a write takes " + said(took) + " because one disk of " + std::to_string(nodes_.size()) +
           " stands still");
  }
  if (says_so()) fail(still.name() + " calls a write too slow that takes less than five seconds");
  if (!within(9s, says_so)) fail(still.name() + " does not say that a write to its log takes very long");
  if (!within(9s, [&] { return !says_so(); }))
    fail(still.name() + " still says that a write to its log takes long, and it is done");
}

void DiskTrials::a_checkpoint_follows_each_change() {
  mend();
  const Duration most = profile_.checkpoint_pace.interval + most_for(4, 12);
  for (int i = 0; i < 4; ++i) {
    const HttpAnswer written = ask(put(any(), "copied", std::to_string(i)));
    expect_written(written, "a write");
    const Index revision{number_after(written.body, "\"mod_revision\":")};
    for (const Host* one : nodes_) {
      if (!within(most, [&] { return one->node().checkpoint_applied() >= revision; }))
        fail(one->name() + " has no checkpoint with a change " + said(most) + " after it");
    }
  }
  const Host& one = *nodes_.front();
  pass(most);
  const uint64_t before = one.checkpoints();
  pass(3 * profile_.checkpoint_pace.interval);
  if (one.checkpoints() > before + 1)
    fail(one.name() + " writes " + std::to_string(one.checkpoints() - before) +
         " checkpoints, and nothing changes");
}

// Looks at the database until its node trusts it, and returns how often. The simulated database may also be
// lost by itself, while it is filled.
uint32_t DiskTrials::looks_until_trusted(Host& one) {
  const auto is_trusted = [&] {
    const std::vector<ComponentView> all = components_of(one.node(), one.clock());
    return std::any_of(all.begin(), all.end(),
                       [](const ComponentView& part) { return part.name == "database" && part.ok; });
  };
  const uint32_t boots = one.boots();
  uint64_t losses = one.database().losses();
  uint32_t looks = 0;
  uint32_t looks_when_filled = 0;
  const Instant limit = events_.now() + 20s;
  while (!is_trusted()) {
    if (looks_when_filled > 3 * limits::kIntactReportsAfterDamage)
      fail(one.name() + " does not trust its database again, which works");
    pass(50ms);
    if (!one.is_up() || one.boots() != boots || events_.now() > limit) throw GiveUp{};
    if (one.database().losses() != losses) looks = looks_when_filled = 0;
    losses = one.database().losses();
    looks_when_filled = one.node().database().is_current() ? looks_when_filled + 1 : 0;
    one.find_database_intact();
    ++looks;
  }
  return looks;
}

// Its leader hands over each time, not only the first time.
void DiskTrials::a_database_is_damaged_again() {
  Host& one = *leader();
  (void)looks_until_trusted(one);  // it may have been lost before
  for (int round = 0; round < 3; ++round) {
    // The others obey a new leader only if another member confirms it, or after a while.
    const Duration settling = profile_.by_slowest_clock(2 * profile_.election_timeout);
    pass(settling);
    for (int i = 0; i < 10 && serving() != &one; ++i) {
      (void)ask(force_election(any(), one.name()));
      pass(settling);
    }
    // If the world has damaged it meanwhile, more damage is the same failure until the database is trusted
    // again.
    (void)looks_until_trusted(one);
    if (serving() != &one) throw GiveUp{};
    one.damage_database();
    const Duration patience = profile_.by_slowest_clock(2 * profile_.election_timeout) + most_for(20, 10);
    if (!within(patience, [&] { return !one.is_up() || !one.node().raft().is_leader(); }))
      fail(one.name() + " still leads after its database was damaged, for the " + std::to_string(round + 1) +
           ". time");
    if (const uint32_t looks = looks_until_trusted(one); looks < limits::kIntactReportsAfterDamage)
      fail(one.name() + " trusts its database again after " + std::to_string(looks) + " good checks");
  }
}

}  // namespace patronus::sim
