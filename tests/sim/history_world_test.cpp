// Compares History (events and leader changes) with the faults that really struck a simulated cluster.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "io/services/events/records.h"
#include "sim/world/world.h"

namespace patronus::sim::history_world_test {
namespace {

using namespace std::chrono_literals;

// For the start and the end of every event. Unlike a real machine, a simulated one loses none of its
// measurements in a crash, which can add 10 s to an outage of all nodes.
constexpr int64_t kToleranceMs = 5'000;
constexpr uint64_t kTransferPauseMaxMs = 30;  // a round trip and two syncs
constexpr Duration kSettleTime = 30s;         // until all events have ended and are corrected

// A node's absence ("silent n2") or a lost majority ("no_quorum "), in milliseconds since the world began.
struct Period {
  std::string what;
  int64_t began_ms = 0;
  int64_t ended_ms = -1;  // -1: it hasn't ended

  [[nodiscard]] bool matches(const Period& other) const {
    return what == other.what && other.ended_ms >= 0 && std::abs(began_ms - other.began_ms) <= kToleranceMs &&
           std::abs(ended_ms - other.ended_ms) <= kToleranceMs;
  }
  [[nodiscard]] std::string line() const {
    return "  " + what + " from " + std::to_string(began_ms) + " to " + std::to_string(ended_ms);
  }
};

// Almost idle, so that the log says little about when an outage began.
Profile idle_profile(uint32_t nodes) {
  Profile profile;
  profile.nodes = nodes;
  profile.clients = 0;
  profile.users = 1;
  profile.length = 60s;
  profile.election_timeout = 1s;
  profile.heartbeat_interval = 200ms;
  profile.latency_min = 50us;
  profile.latency_max = 300us;
  profile.sync_min = 200us;
  profile.sync_max = 2ms;
  profile.think_max = 2min;
  profile.session_idle = 2h;
  profile.segment_bytes = size_t{256} * 1024;
  profile.trouble_interval = 20ms;  // no fault is enabled, but time passes only while something is scheduled
  return profile;
}

class FaultedCluster {
 public:
  FaultedCluster(uint64_t seed, uint32_t nodes)
      : tape_(Tape::from_seed(seed)), world_(tape_, idle_profile(nodes), false), nodes_(nodes), seed_(seed) {
    world_.start();
    pass(15s);
  }

  [[nodiscard]] Track& random() { return tape_.track("outages"); }
  [[nodiscard]] HostId leader() {
    for (HostId id = 0; id < nodes_; ++id) {
      if (world_.host(id).is_up() && world_.host(id).node().raft().is_leader()) return id;
    }
    ADD_FAILURE() << "seed " << seed_ << " has no leader";
    return 0;
  }
  // All nodes, beginning with a random one.
  [[nodiscard]] std::vector<HostId> nodes() {
    std::vector<HostId> ids;
    const HostId first = random().choose(nodes_);
    ids.reserve(nodes_);
    for (HostId i = 0; i < nodes_; ++i) ids.push_back((first + i) % nodes_);
    return ids;
  }
  [[nodiscard]] std::vector<LeaderChange> leader_changes() { return state().history().changes; }

  // Plans a crash or power cut and the restart, counted from the next run(). Without `has_event`, only the
  // outage of all nodes is expected to show it.
  void plan(HostId id, Duration from, Duration until, bool has_event = true) {
    const bool is_power_cut = random().chance(500);
    plan_.emplace(from, [this, id, is_power_cut, has_event] {
      world_.host(id).crash(is_power_cut);
      log(name_of_host(id) + (is_power_cut ? " loses power" : " is killed"));
      if (has_event) begin("silent " + name_of_host(id));
      if (--running_ == nodes_ / 2) begin("no_quorum ");
    });
    plan_.emplace(until, [this, id] {
      world_.host(id).start();
      log(name_of_host(id) + " starts");
      end("silent " + name_of_host(id));
      if (running_++ == nodes_ / 2) end("no_quorum ");
    });
  }
  void run() {
    Duration passed{};
    for (const auto& [at, strike] : std::exchange(plan_, {})) {
      pass(at - std::exchange(passed, at));
      strike();
    }
    pass(kSettleTime);
  }
  // The leader transfers leadership before it stops.
  void restart_leader() {
    pass(random().between(0s, 1s));
    Host& host = world_.host(leader());
    log(host.name() + " is stopped gracefully");
    host.drain(100ms, [&host] { host.start(); });
    pass(10s);
  }

  // Returns both records if they differ, or else an empty string.
  [[nodiscard]] std::string differences() {
    std::vector<Period> recorded;
    for (const events::StoredEvent& stored : events::all_events(state())) {
      if (stored.event.code == "silent" || stored.event.code == "no_quorum")
        recorded.push_back(period_of(stored.event));
    }
    std::string problems;
    for (const Period& fault : faults_) {
      const auto found =
          std::ranges::find_if(recorded, [&](const Period& event) { return fault.matches(event); });
      if (found == recorded.end()) {
        problems += "History lacks" + fault.line() + "\n";
      } else {
        recorded.erase(found);
      }
    }
    for (const Period& event : recorded) problems += "no fault explains" + event.line() + "\n";
    // A leader that knows how long there was none must agree with the faults too.
    for (const LeaderChange& change : leader_changes()) {
      const int64_t at_ms = change.stamp.wall_ms - kEpochMs;
      const auto length_ms = static_cast<int64_t>(change.leaderless_ms.value_or(0));
      const Period pause{"no_quorum ", at_ms - length_ms, at_ms};
      if (length_ms > kToleranceMs &&
          std::ranges::none_of(faults_, [&](const Period& fault) { return fault.matches(pause); }))
        problems += "no fault explains the pause before term " + std::to_string(change.term.value) + "\n";
    }
    return problems.empty() ? "" : problems + records();
  }

  [[nodiscard]] std::string records() {
    std::string text = "seed " + std::to_string(seed_) + ", times in ms\nfaults:\n" + log_ + "events:\n";
    for (const events::StoredEvent& stored : events::all_events(state()))
      text += period_of(stored.event).line() + ": " + stored.event.text + "\n";
    text += "leaders, latest first:\n";
    for (const LeaderChange& change : leader_changes()) {
      text += "  " + std::to_string(change.stamp.wall_ms - kEpochMs) + ": " + change.leader + " in term " +
              std::to_string(change.term.value) + " (" + std::string(cause_name(change.cause)) + "), pause " +
              (change.leaderless_ms ? std::to_string(*change.leaderless_ms) : "unknown") + "\n";
    }
    return text;
  }

 private:
  static Period period_of(const contract::ClusterEvent& event) {
    return {event.code + " " + event.subject.id, event.began_at.unix_ms - kEpochMs,
            event.is_open() ? -1 : event.ended_at.unix_ms - kEpochMs};
  }
  const StateView& state() { return world_.host(leader()).node().store(); }
  int64_t now_ms() { return world_.host(0).clock().wall.unix_ms - kEpochMs; }
  void log(const std::string& text) { log_ += "  " + std::to_string(now_ms()) + ": " + text + "\n"; }
  void begin(std::string what) { faults_.push_back({std::move(what), now_ms()}); }
  void end(const std::string& what) {
    for (Period& fault : faults_) {
      if (fault.what == what && fault.ended_ms < 0) fault.ended_ms = now_ms();
    }
  }
  // Nodes take their measurements once a second, as in production.
  void pass(Duration time) {
    for (; time > Duration{}; time -= 1s) {
      world_.run_for(std::min<Duration>(time, 1s));
      for (HostId id = 0; id < nodes_; ++id) world_.host(id).record_history();
    }
  }

  Tape tape_;
  World world_;
  uint32_t nodes_;
  uint64_t seed_;
  uint32_t running_ = nodes_;
  std::multimap<Duration, std::function<void()>> plan_;
  std::vector<Period> faults_;
  std::string log_;
};

// The first `count` nodes fail one after the other, are all down for at least 15 s, and return in any order.
void overlap_failures(FaultedCluster& cluster, size_t count) {
  const std::vector<HostId> ids = cluster.nodes();
  const Duration first_return = cluster.random().between(30s, 45s);
  for (size_t i = 0; i < count; ++i) {
    const Duration from = cluster.random().between(0s, 15s);
    cluster.plan(ids[i], from, first_return + cluster.random().between(0s, 20s));
  }
  cluster.run();
}

TEST(HistoryOfFaults, OneNodeIsDown) {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    FaultedCluster cluster(seed, 3);
    const HostId victim = (cluster.leader() + static_cast<HostId>(seed % 2)) % 3;
    cluster.plan(victim, 0s, cluster.random().between(15s, 30s));
    cluster.run();
    EXPECT_EQ(cluster.differences(), "");
  }
}

TEST(HistoryOfFaults, TwoNodesAreDownFor89And112Seconds) {
  FaultedCluster cluster(3, 3);
  const HostId leader = cluster.leader();
  cluster.plan(leader, 0s, 89s);
  cluster.plan((leader + 1) % 3, 0s, 112s);
  cluster.run();
  EXPECT_EQ(cluster.differences(), "");
}

TEST(HistoryOfFaults, FailuresOverlap) {
  // The seed, the size of the cluster, and how many nodes fail.
  constexpr uint32_t kWorlds[][3] = {{4, 3, 2}, {5, 3, 2}, {6, 3, 2}, {7, 5, 2}, {8, 5, 3}};
  for (const auto& [seed, nodes, failures] : kWorlds) {
    FaultedCluster cluster(seed, nodes);
    overlap_failures(cluster, failures);
    EXPECT_EQ(cluster.differences(), "");
  }
}

TEST(HistoryOfFaults, AllNodesAreDown) {
  for (uint64_t seed = 9; seed <= 11; ++seed) {
    FaultedCluster cluster(seed, 3);
    const std::vector<HostId> ids = cluster.nodes();
    const Duration length = cluster.random().between(15s, 60s);
    const bool is_late = seed != 9;
    cluster.plan(ids[0], 0s, length, false);
    cluster.plan(ids[1], 0s, length + 200ms, false);
    cluster.plan(ids[2], 0s, length + (is_late ? cluster.random().between(15s, 25s) : Duration{400ms}),
                 is_late);
    cluster.run();
    EXPECT_EQ(cluster.differences(), "");
  }
}

// The restarted leader often wins the election, and then doesn't know that the pause was short.
TEST(HistoryOfFaults, AQuickRestartOfTheLeaderIsNoOutage) {
  FaultedCluster cluster(12, 3);
  for (int round = 0; round < 3; ++round) {
    cluster.plan(cluster.leader(), 0s, cluster.random().between(1ms, 300ms), false);
    cluster.run();
  }
  EXPECT_EQ(cluster.differences(), "");
}

TEST(HistoryOfFaults, ATransferIsAShortPauseAndNoOutage) {
  FaultedCluster cluster(13, 3);
  for (int round = 0; round < 3; ++round) {
    cluster.restart_leader();
    const LeaderChange change = cluster.leader_changes().at(0);
    EXPECT_EQ(change.cause, LeaderCause::kDrain) << cluster.records();
    EXPECT_LE(change.leaderless_ms.value_or(UINT64_MAX), kTransferPauseMaxMs) << cluster.records();
  }
  EXPECT_EQ(cluster.differences(), "");
}

}  // namespace
}  // namespace patronus::sim::history_world_test
