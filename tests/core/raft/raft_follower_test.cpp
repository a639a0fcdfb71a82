// A follower: which entries it takes, what it learns from heartbeats, and what it tells its leader, n2.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "tests/core/raft/lone_raft.h"
#include "tests/mutant_guard.h"

namespace patronus::test::raft_follower_test {
namespace {

using Terms = std::vector<uint64_t>;

// The leader's log in figure 7 of the Raft paper.
const std::vector<Entry> kLeaderLog = LoneRaft::log_of("vvv", {1, 1, 1, 4, 4, 5, 5, 6, 6, 6});
constexpr Term kTerm{8};

// The leader's entries after `prev`, up to `last`.
AppendRequest append(size_t prev, size_t last, uint64_t commit = 0) {
  AppendRequest request{Index{prev}, prev == 0 ? Term{} : kLeaderLog[prev - 1].term, Index{commit}, {}};
  for (size_t i = prev; i < last; ++i) request.entries.push_back(kLeaderLog[i]);
  return request;
}

Heartbeat heartbeat(uint64_t commit, uint64_t leader_commit) {
  return {Round{7}, Index{commit}, Index{leader_commit}, {}, {}, {}, {}};
}

// `common`: the number of entries that both logs have in common.
void check_append(const Terms& terms, size_t common, size_t prev, size_t last) {
  SCOPED_TRACE(testing::PrintToString(terms) + ", " + std::to_string(prev) + " to " + std::to_string(last));
  LoneRaft follower("vvv", terms);
  std::vector<Entry> expected = follower.disk().log;
  const AppendRequest request = append(prev, last, 5);
  const auto response = only<AppendResponse>(follower.hear(2, kTerm, request), "n2");
  EXPECT_EQ(response.prev_index, Index{prev});
  ASSERT_EQ(response.success, prev <= common);
  if (response.success) {
    EXPECT_EQ(response.match, Index{last});
    EXPECT_EQ(follower->commit(), Index{std::min<size_t>(last, 5)});
    if (last > common) expected.assign(kLeaderLog.data(), kLeaderLog.data() + last);
  } else {
    // The hint is the last entry, up to `prev`, whose term isn't above the leader's.
    const auto* end = terms.data() + std::min(prev, terms.size());
    const auto* above = std::upper_bound(terms.data(), end, request.prev_term.value);
    EXPECT_EQ(response.hint_index.value, static_cast<uint64_t>(above - terms.data()));
    EXPECT_EQ(response.hint_term.value, *(above - 1));
  }
  EXPECT_EQ(follower->log().slice(Index{1}, SIZE_MAX, SIZE_MAX), expected);
  EXPECT_EQ(follower.disk().log, expected);
  follower.hear(2, heartbeat(10, 10));
  EXPECT_EQ(follower->commit(), Index{response.success ? last : 0}) << "only compared entries count";
}

TEST(FollowerLog, EachLogOfFigure7TakesOnlyAppendsThatContinueIt) {
  const std::pair<Terms, size_t> followers[] = {
      {{1, 1, 1, 4, 4, 5, 5, 6, 6}, 9},
      {{1, 1, 1, 4}, 4},
      {{1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6}, 10},
      {{1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7}, 10},
      {{1, 1, 1, 4, 4, 4, 4}, 5},
      {{1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3}, 3},
      {{1, 1, 1, 4, 4, 7, 7, 7}, 5}};  // not in the figure: a conflict with later terms
  for (const auto& [terms, common] : followers) {
    for (size_t prev = 0; prev <= kLeaderLog.size(); ++prev) {
      for (size_t last = prev; last <= std::min(prev + 3, kLeaderLog.size()); ++last)
        check_append(terms, common, prev, last);
    }
  }
}

TEST(FollowerLog, TheMutantsAcceptAConflictAndDropMatchingEntries) {
  LoneRaft follower("vvv", {1, 1, 1, 2});
  {
    const MutantGuard guard("kAppendWithoutCheck");
    EXPECT_TRUE(only<AppendResponse>(follower.hear(2, kTerm, append(4, 5)), "n2").success);
  }
  const MutantGuard guard("kTruncateAlways");
  follower.hear(2, kTerm, append(1, 2));
  EXPECT_EQ(follower->log().last_index(), Index{2});
}

TEST(FollowerLog, AnAcknowledgementWaitsForTheWriteAlsoIfTheAppendIsRepeated) {
  LoneRaft follower;
  follower.disk().hold_writes = true;
  for (int i = 0; i < 2; ++i) {
    const LoneRaft::Sends sends = follower.hear(2, kTerm, append(1, 4));
    ASSERT_EQ(follower.disk().writes.back().entries.size(), 3U);
    EXPECT_EQ(sends.at(0).after, follower.disk().writes.back().id);
  }
}

TEST(FollowerLog, AFullDiskTakesTheEntriesThatFitAndTruncatesOnlyForThem) {
  const size_t entry_bytes = kLeaderLog[3].encoded_bytes();
  const std::tuple<size_t, uint64_t, uint64_t> cases[] = {
      {entry_bytes - 1, 3, 6}, {2 * entry_bytes - 1, 4, 4}, {2 * entry_bytes, 5, 5}};
  for (const auto& [free_bytes, match, last] : cases) {
    LoneRaft follower("vvv", {1, 1, 1, 2, 2, 2});
    follower->set_log_space(limits::kLogReserveBytes + free_bytes);
    EXPECT_EQ(only<AppendResponse>(follower.hear(2, kTerm, append(2, 8, 8)), "n2").match, Index{match});
    EXPECT_EQ(follower->commit(), Index{match});
    EXPECT_EQ(follower->log().last_index(), Index{last});
  }
}

TEST(FollowerLog, CommittedEntriesAreNeverReplaced) {
  LoneRaft follower("vvv", {1, 1, 1, 2});
  follower.hear(2, kTerm, AppendRequest{Index{4}, Term{2}, Index{4}, {}});
  EXPECT_TRUE(follower.hear(2, append(3, 5)).empty());
  EXPECT_EQ(follower.disk().log, LoneRaft::log_of("vvv", {1, 1, 1, 2}));
}

TEST(FollowerHeartbeats, CommitIndexesNeverGoBack) {
  LoneRaft follower;
  follower.hear(2, kTerm, append(1, 6, 2));
  EXPECT_EQ(follower->leader_commit(), Index{2});
  follower.hear(2, append(1, 3, 1));
  for (const Heartbeat& next : {heartbeat(4, 9), heartbeat(3, 3)}) {
    follower.hear(2, next);
    EXPECT_EQ(follower->commit(), Index{4});
    EXPECT_EQ(follower->leader_commit(), Index{9});
  }
}

TEST(FollowerHeartbeats, TheResponseDescribesTheFollower) {
  LoneRaft follower("vvv", {1, 1, 1});
  follower.disk().hold_writes = true;
  follower.hear(2, kTerm, append(3, 5, 4));
  follower->set_applied(Index{2});
  follower->set_log_space(limits::kLogMarginBytes);
  follower.pass(300ms);
  const auto response = only<HeartbeatResponse>(follower.hear(2, heartbeat(0, 0)), "n2");
  EXPECT_EQ(std::tuple(response.round, response.applied, response.durable, response.room, response.draining),
            std::tuple(Round{7}, Index{2}, Index{3}, LogSpace::kLow, false));
  EXPECT_EQ(std::pair(response.clock, response.wall), std::pair(follower.now().mono, follower.now().wall));
  EXPECT_GE(follower->deadline(), follower.now().mono + RaftCluster::kTimeout);
}

TEST(FollowerHeartbeats, TellTheTimeAndTheAgeOfTheState) {
  LoneRaft follower;
  follower.hear(2, kTerm, append(1, 3, 3));
  const Instant reading = follower.now().mono + 10ms;
  follower.pass(50ms);
  follower.hear(2, Heartbeat{Round{1}, Index{1}, Index{1}, {4000, 9000}, reading, Index{3}, {}});
  follower->set_applied(Index{2});
  EXPECT_FALSE(follower->freshness().ever());
  follower->set_applied(Index{3});
  EXPECT_EQ(follower->freshness().as_of(), reading);
  follower.pass(70ms);
  EXPECT_EQ(follower->cluster_stamp(follower.now()), (Stamp{4000, 9070})) << "lease time stands still";
}

TEST(FollowerOfOneLeader, TellsAFormerLeaderTheTermAndIgnoresASecondLeader) {
  LoneRaft follower;
  follower.hear(2, kTerm, Heartbeat{});
  for (const RaftBody& body : {RaftBody(append(1, 2)), RaftBody(Heartbeat{})}) {
    EXPECT_TRUE(follower.hear(3, kTerm, body).empty());
    EXPECT_EQ(follower.hear(3, kTerm.prev(), body).at(0).message.term, kTerm);
  }
  EXPECT_EQ(follower->leader(), "n2");
  EXPECT_FALSE(only<AppendResponse>(follower.hear(2, kTerm.prev(), append(1, 2)), "n2").success);
  const MutantGuard guard("kHeedOldTerm");
  EXPECT_TRUE(only<AppendResponse>(follower.hear(2, kTerm.prev(), append(1, 2)), "n2").success);
}

}  // namespace
}  // namespace patronus::test::raft_follower_test
