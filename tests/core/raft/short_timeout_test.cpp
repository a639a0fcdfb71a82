// An election timeout that is shorter than the contact timeout, as with `failover fast`.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/core/raft/lone_raft.h"

namespace patronus::test::short_timeout_test {
namespace {

constexpr Timeouts kFast{.heartbeat = 150ms, .election = 750ms, .contact = 5s};

class ShortTimeout : public ::testing::Test {
 protected:
  ShortTimeout() { node_->set_timing(node_.now(), kFast); }
  void hear_leader() { node_.hear(2, Heartbeat{}); }
  // Ticks on time, and returns how long it took until the node asked for votes.
  Duration time_until_election() {
    const Instant began = node_.now().mono;
    while (receivers<PreVoteRequest>(node_.tick_at_deadline()).empty()) {
    }
    return node_.now().mono - began;
  }

  LoneRaft node_;
};

TEST_F(ShortTimeout, AFollowerWaitsForTheElectionTimeout) {
  hear_leader();
  const Duration waited = time_until_election();
  EXPECT_GE(waited, kFast.election);
  EXPECT_LE(waited, kFast.election + kFast.election / 10);
}

TEST_F(ShortTimeout, AFollowerThatWasBusyListensBeforeItStartsAnElection) {
  hear_leader();
  EXPECT_TRUE(node_.tick_after(2s).empty());
  EXPECT_EQ(time_until_election(), kFast.election / 3);
  hear_leader();
  EXPECT_EQ(receivers<PreVoteRequest>(node_.tick_after(kFast.contact)), "n2 n3");
}

TEST_F(ShortTimeout, AVoterGivesItsCandidateTheContactTimeout) {
  node_.hear(2, Term{2}, VoteRequest{Index{1}, Term{1}, false});
  ASSERT_EQ(node_->hard_state().voted_for, "n2");
  EXPECT_GE(time_until_election(), kFast.contact);
}

TEST_F(ShortTimeout, FailedElectionsBackOffBeyondTheElectionTimeout) {
  hear_leader();
  (void)time_until_election();
  EXPECT_LT(time_until_election(), kFast.election / 4);
  Duration longest{};
  for (int attempt = 0; attempt < 20; ++attempt) longest = std::max(longest, time_until_election());
  EXPECT_GT(longest, 2 * kFast.election);
}

TEST_F(ShortTimeout, ALeaderThatWasBusyDoesNotStepDown) {
  node_.win();
  node_.tick_after(2s);
  EXPECT_TRUE(node_->is_leader());
  node_.tick_after(kFast.contact);
  EXPECT_FALSE(node_->is_leader());
}

}  // namespace
}  // namespace patronus::test::short_timeout_test
