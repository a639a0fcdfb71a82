// The clocks that stamp entries, and how a node knows the age of its state. wall_clocks_test.cpp covers wrong
// wall clocks.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include "core/raft/freshness.h"
#include "core/raft/leader_clock.h"
#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::leader_clock_test {
namespace {

Instant at(Duration mono) { return Instant{mono.count()}; }

// Scenarios 33 and 34: if a leader was stopped and resumes, leases must not all expire at once.
TEST(LeaderClock, AStoppedProcessAddsNoMoreThanOneStep) {
  LeaderClock clock(Stamp{1000, 0}, Instant{}, 5s);
  clock.advance(at(1s), 0);
  EXPECT_EQ(clock.stamp(at(1500ms), Stamp{}, 0).lease_ms, 2500);
  EXPECT_EQ(clock.stamp(at(3601s), Stamp{}, 0).lease_ms, 7000);
  clock.advance(at(3601s), 0);
  EXPECT_EQ(clock.stamp(at(3602s), Stamp{}, 0).lease_ms, 8000);
  const MutantGuard guard("kLeaseCountsPause");
  EXPECT_GT(clock.stamp(at(7200s), Stamp{}, 0).lease_ms, 3'600'000);
}

TEST(LeaderClock, WithoutAnAgreedTimeItContinues) {
  LeaderClock clock(Stamp{0, 1'000'000}, Instant{}, 5s);
  clock.advance(at(1s), std::nullopt);
  EXPECT_EQ(clock.stamp(at(2s), Stamp{}, std::nullopt).wall_ms, 1'002'000);
  EXPECT_EQ(clock.stamp(at(2s), Stamp{}, 5'000'000).wall_ms, 5'000'000);
}

// A node that has received entries, but no heartbeat yet.
TEST(ClusterTime, ContinuesFromWhenTheLastEntryArrived) {
  RaftCluster cluster(3);
  cluster[1].down = cluster[2].down = true;
  cluster.run(10s);
  const int64_t now_ms = cluster.now().wall.unix_ms;
  const Entry entry{Index{2}, Term{9}, EntryKind::kCommand, Stamp{0, now_ms}, Blob(std::string("x"))};
  (void)cluster.tell(0, 1, Term{9}, AppendRequest{Index{1}, Term{1}, Index{1}, {entry}});
  ASSERT_EQ(cluster.raft(0).log().last_index(), Index{2});
  EXPECT_EQ(cluster.raft(0).cluster_stamp(cluster.now()).wall_ms, now_ms);
  cluster[0].down = true;
  cluster.run(1s);
  EXPECT_EQ(cluster.raft(0).cluster_stamp(cluster.now()).wall_ms, now_ms + 1000);
}

TEST(LeaderClock, WallTimeStandsStillUntilTheClocksReachItOrItIsCorrected) {
  LeaderClock clock(Stamp{7, 1'000'000}, Instant{}, 5s);
  clock.advance(at(1s), 999'000);
  EXPECT_EQ(clock.stamp(at(1s), Stamp{}, 999'000).wall_ms, 1'000'000);
  EXPECT_EQ(clock.stamp(at(3s), Stamp{}, 1'001'000).wall_ms, 1'001'000);
  clock.correct(at(3s), 400'000);
  EXPECT_EQ(clock.stamp(at(4s), Stamp{}, std::nullopt), (Stamp{4007, 401'000}));
  const Stamp later{5000, 500'000};
  EXPECT_EQ(clock.stamp(at(4s), later, std::nullopt), later) << "no stamp is before the last one in the log";
}

RC_GTEST_PROP(LeaderClock, NothingEverGoesBack, (std::vector<std::pair<uint16_t, int32_t>> turns)) {
  LeaderClock clock(Stamp{10, 10}, Instant{}, 5s);
  Stamp last{10, 10};
  Instant mono;
  for (const auto& [ms, wall] : turns) {
    mono = mono + std::chrono::milliseconds(ms);
    const auto agreed = wall % 3 != 0 ? std::optional<int64_t>(wall) : std::nullopt;
    const Stamp stamp = clock.stamp(mono, last, agreed);
    RC_ASSERT(stamp.lease_ms >= last.lease_ms);
    RC_ASSERT(stamp.wall_ms >= last.wall_ms);
    RC_ASSERT(stamp.lease_ms - last.lease_ms <= ms + 1);
    last = stamp;
    clock.advance(mono, agreed);
  }
}

TEST(Freshness, AReadingCountsOnceALaterRoundIsConfirmed) {
  ClockEcho echo;
  echo.heard(Instant{100}, Round{4});
  EXPECT_FALSE(echo.confirmed(Round{4}, 1s));
  EXPECT_EQ(echo.reading(), Instant{});
  echo.heard(Instant{200}, Round{5});
  EXPECT_TRUE(echo.confirmed(Round{5}, 1s)) << "the first one is news that does not wait";
  EXPECT_EQ(echo.reading(), Instant{100});
  EXPECT_FALSE(echo.confirmed(Round{6}, 1s));
  EXPECT_EQ(echo.reading(), Instant{200});
  EXPECT_FALSE(echo.is_urgent(Instant{300}, 1s));
  EXPECT_TRUE(echo.is_urgent(Instant{2'000'000'000}, 1s));
  for (const int64_t reading : {300, 400, 500}) echo.heard(Instant{reading}, Round{6});
  EXPECT_FALSE(echo.confirmed(Round{7}, 1s));
  EXPECT_EQ(echo.reading(), Instant{500}) << "one round confirms all readings before it";
}

TEST(Freshness, AReadingCountsOnceItsCommitIndexIsApplied) {
  Freshness freshness(Instant{50});
  EXPECT_FALSE(freshness.ever());
  freshness.confirmed(Instant{100}, Index{7}, Index{6}, Instant{110});
  EXPECT_FALSE(freshness.ever());
  freshness.applied(Index{7});
  EXPECT_EQ(freshness.as_of(), Instant{100});
  freshness.confirmed(Instant{500}, Index{7}, Index{7}, Instant{400});
  freshness.confirmed(Instant{20}, Index{7}, Index{7}, Instant{400});
  EXPECT_EQ(freshness.as_of(), Instant{100});
}

// The followers answer a new leader's first heartbeat before the leader knows the cluster's commit index.
// Once it knows, it must tell them at once, not with the next heartbeat. Otherwise the loss of this leader
// too would leave the followers unable to check tokens.
TEST(Freshness, FollowersAreToldAsSoonAsANewLeaderKnows) {
  RaftCluster cluster(3);
  cluster.run(1s);
  const size_t first = cluster.leader();
  ASSERT_NE(first, SIZE_MAX);
  // The test applies no entries, so it sets the applied index itself.
  for (size_t i = 0; i < 3; ++i) cluster.raft(i).set_applied(cluster.raft(i).commit());
  cluster[first].down = true;
  // The node that wins can't write its first entry yet.
  size_t second = SIZE_MAX;
  cluster.passes = [&](size_t, size_t to, const RaftMessage& message) {
    const auto* vote = std::get_if<VoteResponse>(&message.body);
    if (vote != nullptr && vote->granted && second == SIZE_MAX) {
      second = to;
      cluster[to].hold_writes = true;
    }
    return true;
  };
  while (second == SIZE_MAX || !cluster.raft(second).is_leader()) cluster.run(1ms);
  const size_t follower = 3 - first - second;
  const Instant elected = cluster.now().mono;
  ASSERT_LT(cluster.raft(follower).freshness().as_of(), elected - 300ms);
  cluster[second].hold_writes = false;
  cluster.finish_writes(second);
  cluster.raft(follower).set_applied(cluster.raft(follower).commit());
  EXPECT_GE(cluster.raft(follower).freshness().as_of(), elected - 5ms);
}

// The first entry of a term must have the time of the election, even after hours without writes.
TEST(LeaderClock, AnElectionAfterAQuietTimeIsStampedWithItsOwnTime) {
  RaftCluster cluster(3);
  cluster.run(1s);
  const size_t first = cluster.leader();
  ASSERT_NE(first, SIZE_MAX);
  const int64_t written = cluster.raft(first).log().last_stamp().wall_ms;
  const int64_t leased = cluster.raft(first).log().last_stamp().lease_ms;
  cluster.run(60s);
  ASSERT_EQ(cluster.raft(first).log().last_stamp().wall_ms, written) << "nothing was written meanwhile";
  cluster[first].down = true;
  cluster.run(2s);
  const size_t second = cluster.leader();
  ASSERT_NE(second, SIZE_MAX);
  ASSERT_NE(second, first);
  EXPECT_GE(cluster.raft(second).log().last_stamp().wall_ms, written + 60'000);
  // Otherwise leases would last longer with every election in a quiet cluster.
  EXPECT_GE(cluster.raft(second).log().last_stamp().lease_ms, leased + 59'000);
  EXPECT_LE(cluster.raft(second).log().last_stamp().lease_ms, leased + 61'000)
      << "time without a leader counts";
}

// Also if this node hasn't heard the cluster's time since its restart: the voters report their clocks.
TEST(LeaderClock, TheFirstElectionAfterARestartKnowsTheVotersClocks) {
  RaftCluster cluster(3);
  cluster.run(1s);
  for (size_t i = 0; i < 3; ++i) cluster[i].down = true;
  cluster.run(60s);
  const int64_t back = cluster.now().wall.unix_ms;
  for (size_t i = 0; i < 3; ++i) cluster.boot(i);
  cluster.run(2s);
  const size_t leader = cluster.leader();
  ASSERT_NE(leader, SIZE_MAX);
  EXPECT_GE(cluster.raft(leader).log().last_stamp().wall_ms, back);
}

// However long the node waited before the bootstrap. Found by the simulator (seed 1625).
TEST(LeaderClock, AClusterBeginsWithTheTimeOfItsFounding) {
  RaftCluster cluster(2, false, 1);
  cluster.run(60s);
  cluster.bootstrap(1);
  cluster.run(2s);
  ASSERT_TRUE(cluster.raft(1).is_leader());
  EXPECT_LE(cluster.raft(1).log().last_stamp().wall_ms, cluster.now().wall.unix_ms);
}

// The state of a follower that is cut off ages by its own clock. So does that of a leader without a majority.
TEST(Freshness, TheStateOfANodeThatIsCutOffBecomesStale) {
  RaftCluster cluster(3);
  cluster.run(1s);
  cluster.run(2s);
  const size_t leader = cluster.leader();
  ASSERT_NE(leader, SIZE_MAX);
  const auto age = [&](size_t i) { return cluster.now().mono - cluster.raft(i).freshness().as_of(); };
  // The test applies no entries, so it sets the applied index itself.
  for (size_t i = 0; i < 3; ++i) cluster.raft(i).set_applied(cluster.raft(i).commit());
  cluster.run(1s);
  for (size_t i = 0; i < 3; ++i) EXPECT_LT(age(i), 500ms) << i;
  const size_t cut = (leader + 1) % 3;
  for (size_t i = 0; i < 3; ++i) {
    if (i != cut) cluster.cut(cut, i);
  }
  cluster.run(3s);
  EXPECT_GT(age(cut), 2900ms);
  EXPECT_LT(age((leader + 2) % 3), 500ms);
}

}  // namespace
}  // namespace patronus::test::leader_clock_test
