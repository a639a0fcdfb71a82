// What a leader knows about a member. It never takes back a match, and never sends beyond the window.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include "core/raft/peer.h"

#include "tests/mutant_guard.h"

namespace patronus::progress_test {
namespace {

using namespace std::chrono_literals;

Instant at(int64_t ms) { return Instant{0} + std::chrono::milliseconds(ms); }

class ProgressTest : public ::testing::Test {
 protected:
  void replicate_from(uint64_t match) { (void)progress_.acknowledged(at(0), Index{match}); }
  void send(uint64_t last, size_t bytes = 10, int64_t ms = 0) {
    progress_.sent(at(ms), Index{last}, bytes, Index{});
  }

  Progress progress_{Index{11}, at(0)};
};

TEST_F(ProgressTest, AFarMemberLearnsOfACommitWhileAppendsAreOnTheirWay) {
  replicate_from(10);
  send(11);
  ASSERT_TRUE(progress_.acknowledged(at(5), Index{11}));
  send(12, 10, 2'000);
  EXPECT_FALSE(progress_.lacks_commit(Index{11}));
  ASSERT_TRUE(progress_.acknowledged(at(2'080), Index{12}));
  for (uint64_t i = 0; i < limits::kInflightMessagesMax; ++i) send(13 + i, 10, 2'080);
  EXPECT_TRUE(progress_.window_open());
  EXPECT_TRUE(progress_.lacks_commit(Index{12}));
}

TEST_F(ProgressTest, BeginsByProbingOnceAtATime) {
  EXPECT_EQ(progress_.state(), ProgressState::kProbe);
  EXPECT_EQ(progress_.match(), Index{});
  EXPECT_TRUE(progress_.window_open());
  EXPECT_FALSE(progress_.waits());
  send(11);
  EXPECT_FALSE(progress_.window_open());
  EXPECT_TRUE(progress_.waits());
  EXPECT_EQ(progress_.next(), Index{11}) << "a probe may have to be sent again";
}

TEST_F(ProgressTest, AnAcknowledgementBeginsReplication) {
  send(11);
  EXPECT_TRUE(progress_.acknowledged(at(1), Index{10}));
  EXPECT_EQ(progress_.state(), ProgressState::kReplicate);
  EXPECT_EQ(progress_.next(), Index{11});
  EXPECT_FALSE(progress_.acknowledged(at(2), Index{10})) << "no news";
}

// The follower's disk is full.
TEST_F(ProgressTest, ARejectedProbeIsRepeatedOnceItIsOverdue) {
  replicate_from(10);
  send(11);
  send(12);
  progress_.refused(Index{11}, Index{11}, Index{});
  ASSERT_EQ(progress_.state(), ProgressState::kProbe);
  send(12, 10, 5);
  EXPECT_FALSE(progress_.acknowledged(at(6), Index{10}));
  EXPECT_FALSE(progress_.window_open()) << "they would go on at the network's pace";
  EXPECT_TRUE(progress_.overdue(at(105), 100ms));
  progress_.restart();
  send(12, 10, 105);
  EXPECT_TRUE(progress_.acknowledged(at(106), Index{11})) << "it has taken one";
  EXPECT_EQ(progress_.state(), ProgressState::kReplicate);
  EXPECT_EQ(progress_.next(), Index{12});
}

TEST_F(ProgressTest, TheMutantRepeatsItAtOnce) {
  const test::MutantGuard guard("kOfferAtOnce");
  replicate_from(10);
  progress_.restart();
  send(12);
  EXPECT_FALSE(progress_.acknowledged(at(6), Index{10}));
  EXPECT_TRUE(progress_.window_open());
}

TEST_F(ProgressTest, AProbeWithoutEntriesIsAnsweredByWhatIsKnown) {
  replicate_from(10);
  progress_.restart();
  send(10);
  EXPECT_FALSE(progress_.acknowledged(at(6), Index{10}));
  EXPECT_EQ(progress_.state(), ProgressState::kReplicate);
}

TEST_F(ProgressTest, TheWindowLimitsMessages) {
  replicate_from(10);
  for (size_t i = 1; i <= limits::kInflightMessagesMax; ++i) {
    EXPECT_TRUE(progress_.window_open());
    send(10 + i);
  }
  EXPECT_FALSE(progress_.window_open());
  EXPECT_EQ(progress_.next(), Index{11 + limits::kInflightMessagesMax});
  EXPECT_TRUE(progress_.acknowledged(at(1), Index{11}));
  EXPECT_TRUE(progress_.window_open());
}

TEST_F(ProgressTest, AMemberIsNearForAWhileAfterAQuickResponse) {
  replicate_from(10);
  uint64_t last = 10;
  const auto gathers_after = [&](int64_t sent_ms, int64_t answered_ms) {
    send(++last, 10, sent_ms);
    EXPECT_TRUE(progress_.acknowledged(at(answered_ms), Index{last}));
    Progress with_append = progress_;
    with_append.sent(at(answered_ms), Index{last + 1}, 10, Index{});
    return with_append.gathers(Index{last + 2});
  };
  const int64_t memory = limits::kNearMemory / 1ms;
  EXPECT_FALSE(gathers_after(0, 2));
  EXPECT_TRUE(gathers_after(9, 10));
  EXPECT_TRUE(gathers_after(memory, memory + 9));
  EXPECT_FALSE(gathers_after(memory + 9, memory + 11));
}

TEST_F(ProgressTest, EntriesGatherOnlyBehindASingleAppend) {
  replicate_from(10);
  send(11);
  EXPECT_TRUE(progress_.acknowledged(at(0), Index{11}));
  EXPECT_FALSE(progress_.gathers(Index{14}));
  send(12);
  EXPECT_TRUE(progress_.gathers(Index{14}));
  send(13);
  EXPECT_FALSE(progress_.gathers(Index{14}));
  progress_.restart();
  EXPECT_FALSE(progress_.gathers(Index{14}));
}

TEST_F(ProgressTest, AFullAppendDoesNotWait) {
  replicate_from(10);
  send(11);
  EXPECT_TRUE(progress_.acknowledged(at(0), Index{11}));
  send(12);
  EXPECT_TRUE(progress_.gathers(Index{12 + limits::kAppendEntriesSentMax - 1}));
  EXPECT_FALSE(progress_.gathers(Index{12 + limits::kAppendEntriesSentMax}));
}

TEST_F(ProgressTest, TheWindowLimitsBytes) {
  replicate_from(10);
  send(11, limits::kInflightBytesMax);
  EXPECT_FALSE(progress_.window_open());
  EXPECT_TRUE(progress_.acknowledged(at(1), Index{11}));
  EXPECT_TRUE(progress_.window_open());
}

TEST_F(ProgressTest, AMessageWithoutEntriesDoesNotCountInTheWindow) {
  replicate_from(10);
  for (int i = 0; i < 20; ++i) send(10);
  EXPECT_TRUE(progress_.window_open());
  EXPECT_FALSE(progress_.waits());
}

TEST_F(ProgressTest, WhatIsNotAnsweredInTimeIsOverdue) {
  replicate_from(10);
  EXPECT_FALSE(progress_.overdue(at(5000), 1s)) << "nothing was sent";
  send(11, 10, 100);
  send(12, 10, 900);
  EXPECT_FALSE(progress_.overdue(at(1099), 1s));
  EXPECT_TRUE(progress_.overdue(at(1100), 1s));
  EXPECT_TRUE(progress_.acknowledged(at(1100), Index{11}));
  EXPECT_FALSE(progress_.overdue(at(2099), 1s)) << "an answer gives the rest its time anew";
  EXPECT_TRUE(progress_.overdue(at(2100), 1s));
}

// An append can need longer than that on a slow link. Only the order of answers tells.
TEST_F(ProgressTest, WhatIsOverdueIsLostOnceLaterHeartbeatsAreAnswered) {
  replicate_from(10);
  send(11, 10, 100);
  EXPECT_FALSE(progress_.is_lost(Round{9})) << "nothing is overdue";
  progress_.doubt(Round{5});
  progress_.doubt(Round{6});
  EXPECT_FALSE(progress_.is_lost(Round{4})) << "these heartbeats may have been sent before";
  EXPECT_TRUE(progress_.is_lost(Round{5}));
  EXPECT_TRUE(progress_.acknowledged(at(1100), Index{11}));
  EXPECT_FALSE(progress_.is_lost(Round{9})) << "it has arrived";
  send(12, 10, 1200);
  progress_.doubt(Round{12});
  progress_.restart();
  EXPECT_FALSE(progress_.is_lost(Round{12})) << "it is sent again";
}

TEST_F(ProgressTest, ARefusedProbeGoesBack) {
  send(11);
  progress_.refused(Index{10}, Index{5}, Index{});
  EXPECT_EQ(progress_.next(), Index{5});
  EXPECT_TRUE(progress_.window_open());
}

// The answer to an earlier probe says nothing about this one.
TEST_F(ProgressTest, ALateRefusalOfAProbeChangesNothing) {
  send(11);
  progress_.refused(Index{10}, Index{5}, Index{});
  send(5);
  progress_.refused(Index{10}, Index{2}, Index{});
  EXPECT_EQ(progress_.next(), Index{5});
  EXPECT_FALSE(progress_.window_open()) << "the probe under way still is";
}

// Acknowledged entries are on the follower's disk, so no refusal may lower the match.
TEST_F(ProgressTest, ARefusalNeverGoesBelowTheMatch) {
  replicate_from(10);
  send(11);
  progress_.refused(Index{9}, Index{3}, Index{});
  EXPECT_EQ(progress_.state(), ProgressState::kReplicate);
  progress_.refused(Index{11}, Index{3}, Index{});
  EXPECT_EQ(progress_.state(), ProgressState::kProbe);
  EXPECT_EQ(progress_.next(), Index{11});
  EXPECT_EQ(progress_.match(), Index{10});
}

TEST_F(ProgressTest, ARestartContinuesAfterTheMatch) {
  replicate_from(10);
  progress_.sent(at(0), Index{20}, 10, Index{9});
  EXPECT_EQ(progress_.commit_sent(), Index{9});
  progress_.restart();
  EXPECT_EQ(progress_.state(), ProgressState::kProbe);
  EXPECT_EQ(progress_.next(), Index{11});
  EXPECT_TRUE(progress_.window_open());
  EXPECT_EQ(progress_.commit_sent(), Index{}) << "that may be lost too";
}

TEST(Contact, IsSteadyUntilAGap) {
  Contact contact(at(3));
  EXPECT_FALSE(contact.ever());
  EXPECT_EQ(contact.last(), at(3));
  contact.heard(at(7), 100ms);
  contact.heard(at(107), 100ms);
  EXPECT_TRUE(contact.ever());
  EXPECT_EQ(contact.last(), at(107));
  EXPECT_EQ(contact.steady_since(), at(7));
  contact.heard(at(208), 100ms);
  EXPECT_EQ(contact.steady_since(), at(208));
}

TEST(RollbackCheck, FailsIfAcknowledgedEntriesAreMissing) {
  RollbackCheck check;
  check.begin(Round{3}, Index{});
  EXPECT_TRUE(check.passes(Round{3}, Index{})) << "nothing was acknowledged";
  check.begin(Round{4}, Index{10});
  check.begin(Round{5}, Index{12});
  EXPECT_TRUE(check.passes(Round{3}, Index{2})) << "an answer from before";
  EXPECT_FALSE(check.passes(Round{4}, Index{9}));
  check.begin(Round{6}, Index{12});
  EXPECT_TRUE(check.passes(Round{7}, Index{12}));
}

TEST(Peer, IsIgnoredOnceItsDiskWasRolledBack) {
  Peer peer(Index{11}, at(0));
  EXPECT_TRUE(peer.progress.acknowledged(at(1), Index{10}));
  peer.distrust();
  EXPECT_EQ(peer.progress.match(), Index{});
  EXPECT_FALSE(peer.progress.acknowledged(at(2), Index{12}));
  EXPECT_EQ(peer.progress.match(), Index{});
}

// The logs match only below the leader's base, so nothing is sent until that changes.
TEST_F(ProgressTest, NeedsASnapshotBelowTheBase) {
  progress_.keep_above(Index{20});
  EXPECT_EQ(progress_.next(), Index{21});
  EXPECT_EQ(progress_.state(), ProgressState::kProbe) << "it is asked before it is given up";
  progress_.sent(at(1), Index{20}, 0, Index{});
  progress_.refused(Index{20}, Index{3}, Index{20});
  EXPECT_EQ(progress_.state(), ProgressState::kSnapshot);
  EXPECT_FALSE(progress_.window_open());
  EXPECT_FALSE(progress_.waits());
  progress_.keep_above(Index{30});
  EXPECT_EQ(progress_.next(), Index{31});
  EXPECT_EQ(progress_.state(), ProgressState::kSnapshot);
  progress_.sent(at(2), Index{30}, 0, Index{});
  progress_.refused(Index{30}, Index{3}, Index{30});
  EXPECT_EQ(progress_.state(), ProgressState::kSnapshot);
  (void)progress_.acknowledged(at(3), Index{12});
  EXPECT_EQ(progress_.state(), ProgressState::kSnapshot) << "that is still below the base";
  EXPECT_TRUE(progress_.acknowledged(at(3), Index{30}));
  EXPECT_EQ(progress_.state(), ProgressState::kReplicate);
  EXPECT_EQ(progress_.next(), Index{31});
  EXPECT_TRUE(progress_.window_open());
}

// Answers may be early, late or repeated: the match never decreases, and `next` is always after it.
RC_GTEST_PROP(ProgressProperty, NeverGoesBack, ()) {
  Progress progress(Index{*rc::gen::inRange<uint64_t>(1, 20)}, at(0));
  Index base;
  const int steps = *rc::gen::inRange(1, 80);
  for (int i = 0; i < steps; ++i) {
    const Index before = progress.match();
    const Index some{*rc::gen::inRange<uint64_t>(0, 30)};
    switch (*rc::gen::inRange(0, 5)) {
      case 0:
        if (!progress.window_open()) break;
        progress.sent(at(i), progress.next(), 1, Index{});
        break;
      case 1:
        RC_ASSERT(progress.acknowledged(at(i), some) == (some > before));
        break;
      case 2:
        progress.refused(some, Index{*rc::gen::inRange<uint64_t>(0, some.value + 2)}, base);
        break;
      case 3:
        base = std::max(base, Index{*rc::gen::inRange<uint64_t>(0, 12)});
        progress.keep_above(base);
        break;
      default:
        progress.restart();
    }
    RC_ASSERT(progress.match() >= before);
    RC_ASSERT(progress.next() > progress.match());
    const bool stands = progress.state() == ProgressState::kSnapshot;
    if (!progress.window_open()) RC_ASSERT(progress.waits() || stands);
    if (stands) RC_ASSERT(!progress.window_open() && !progress.overdue(at(1'000'000), Duration{1}));
  }
}

}  // namespace
}  // namespace patronus::progress_test
