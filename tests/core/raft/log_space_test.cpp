// Scenario 42, a full disk, at the level of Raft: which nodes still accept entries, and the space reserved
// for terms and votes.
#include "core/raft/log_space.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::log_space_test {
namespace {

constexpr LogReserve kReserve{limits::kLogMarginBytes, limits::kLogReserveBytes};

TEST(LogSpace, IsPlentyUntilADiskIsFull) {
  FreeLogSpace space(kReserve);
  EXPECT_EQ(space.level(), LogSpace::kPlenty);
  space.set(kReserve.margin);
  EXPECT_EQ(space.level(), LogSpace::kLow);
  space.set(kReserve.margin - 1);
  EXPECT_EQ(space.level(), LogSpace::kNone);
  space.set(0);
  EXPECT_EQ(space.level(), LogSpace::kNone);
}

TEST(LogSpace, SmallSegmentsKeepASmallReserve) {
  const LogReserve whole = log_reserve(limits::kWalSegmentBytes);
  EXPECT_EQ(whole.margin, limits::kLogMarginBytes);
  EXPECT_EQ(whole.reserve, limits::kLogReserveBytes);
  const LogReserve small = log_reserve(8 * limits::kKiB);
  EXPECT_LT(small.reserve, small.margin);
  EXPECT_LE(small.margin, 2 * limits::kKiB);
}

class FullDisk : public ::testing::Test {
 protected:
  FullDisk() : cluster_(3) {
    cluster_.run(3 * RaftCluster::kTimeout);
    leader_ = cluster_.leader();
    other_ = (leader_ + 1) % 3;
    third_ = (leader_ + 2) % 3;
    tell();
  }
  Proposed propose() {
    Proposed proposed = Proposed::kNotLeader;
    cluster_.step(leader_, [&](Raft& raft, RaftOutput& out) {
      proposed = raft.propose(cluster_.now(), EntryKind::kCommand, Blob(std::string(1000, 'x')), out);
    });
    cluster_.deliver();
    return proposed;
  }
  // Lets all followers report their free space to the leader.
  void tell() { cluster_.run(RaftCluster::kTimeout / 2); }

  RaftCluster cluster_;
  size_t leader_ = 0;
  size_t other_ = 0;
  size_t third_ = 0;
};

TEST_F(FullDisk, ALeaderAcceptsWritesWhileThereIsSpace) {
  cluster_[leader_].raft->set_log_space(kReserve.margin);
  EXPECT_EQ(propose(), Proposed::kAccepted);
  cluster_[leader_].raft->set_log_space(kReserve.margin - 1);
  EXPECT_EQ(propose(), Proposed::kFull);
  cluster_[leader_].raft->set_log_space(std::nullopt);
  EXPECT_EQ(propose(), Proposed::kAccepted);
}

TEST_F(FullDisk, ALeaderRefusesWritesWithoutSpaceOnAMajority) {
  cluster_[other_].raft->set_log_space(kReserve.margin - 1);
  tell();
  EXPECT_EQ(propose(), Proposed::kAccepted) << "two of three have room";
  cluster_[third_].raft->set_log_space(kReserve.margin - 1);
  tell();
  EXPECT_EQ(propose(), Proposed::kFull);
  cluster_[other_].raft->set_log_space(std::nullopt);
  tell();
  EXPECT_EQ(propose(), Proposed::kAccepted);
}

// The leader sent entries before it knew that the follower's disk was full. The follower refuses those that
// would use the reserve for terms and votes. They are sent again, and accepted once there is space.
TEST_F(FullDisk, AFollowerKeepsAReserveForTermsAndVotes) {
  Raft& follower = *cluster_[other_].raft;
  const Index before = follower.log().last_index();
  follower.set_log_space(kReserve.reserve + 500);
  EXPECT_EQ(propose(), Proposed::kAccepted);
  tell();
  EXPECT_EQ(follower.log().last_index(), before);
  EXPECT_GT(cluster_[leader_].raft->commit(), before) << "the others are a majority";
  follower.set_log_space(std::nullopt);
  cluster_.run(2s);
  EXPECT_EQ(follower.log().last_index(), cluster_[leader_].raft->log().last_index());
}

TEST_F(FullDisk, WhatFreesTheLogMayUseTheMargin) {
  for (const size_t node : {leader_, other_, third_}) cluster_[node].raft->set_log_space(kReserve.margin - 1);
  tell();
  EXPECT_EQ(propose(), Proposed::kFull);
  cluster_.step(leader_, [&](Raft& raft, RaftOutput& out) {
    EXPECT_EQ(raft.propose(cluster_.now(), EntryKind::kCommand, Blob("step"), out, false, true),
              Proposed::kAccepted);
  });
  tell();
  EXPECT_EQ(cluster_[leader_].raft->commit(), cluster_[leader_].raft->log().last_index());
}

TEST_F(FullDisk, WithoutTheReserveTheEndIsFilled) {
  const MutantGuard mutant("kFillTheDisk");
  cluster_[other_].raft->set_log_space(0);
  EXPECT_EQ(propose(), Proposed::kAccepted);
  tell();
  EXPECT_EQ(cluster_[other_].raft->log().last_index(), cluster_[leader_].raft->log().last_index());
}

TEST_F(FullDisk, LeadershipGoesToANodeWithSpace) {
  cluster_[leader_].raft->set_log_space(kReserve.margin);
  cluster_[other_].raft->set_log_space(kReserve.margin - 1);
  tell();
  cluster_.step(leader_, [&](Raft& raft, RaftOutput& out) {
    EXPECT_TRUE(raft.transfer(cluster_.now(), NodeId{}, LeaderCause::kTransfer, out));
  });
  cluster_.deliver();
  EXPECT_TRUE(cluster_[third_].raft->is_leader());
}

}  // namespace
}  // namespace patronus::test::log_space_test
