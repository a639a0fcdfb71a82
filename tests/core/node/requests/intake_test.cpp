// How much a leader admits to its log, whose writes come first, and how much a turn applies.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "tests/core/node/lone_node.h"
#include "tests/core/state/redis_units.h"
#include "tests/mutant_guard.h"

namespace patronus::intake_test {
namespace {

class IntakeTest : public ::testing::Test {
 protected:
  // The tokens A and B are one application.
  IntakeTest() {
    for (const std::string id : {"A", "B", "q"}) {
      const ApiToken token{id, UserRole::kOperator, {}, 0, 0, "u", id == "q" ? "quiet" : "greedy"};
      (void)node_.write(BatchOp{"_tokens", {}, {{StepKind::kPut, id, Blob(encode(token)), ""}}, {}});
    }
    node_.on_effect = [this](const Effect& effect) {
      if (const auto* persist = std::get_if<Persist>(&effect)) written_ = persist->id;
      if (const auto* reply = std::get_if<Reply>(&effect))
        answered_ += static_cast<char>(reply->request.value);
    };
    node_.holds_writes = true;
  }
  void send(char token, WriteOp op) {
    node_.send(ClientWrite{RequestId{static_cast<uint64_t>(token)},
                           std::move(op),
                           {},
                           node_.now().mono + std::chrono::seconds(10),
                           Authority{"", std::string(1, token), UserRole::kOperator}});
  }
  // A write of unknown cost from each token.
  void send_large(const std::string& tokens) {
    for (const char token : tokens)
      send(token, RedisOp{token == 'q' ? "quiet" : "greedy", false, 2, {test::unit_of("INCR n")}});
  }
  // Commits what is in the log, and returns whose writes were answered.
  std::string commit() {
    node_.send(WriteDone{written_});
    return std::exchange(answered_, {});
  }

  test::LoneNode node_;
  PersistId written_;
  std::string answered_;
};

TEST_F(IntakeTest, WritesOfUnknownCostGoOneAtATimeAndSmallOnesOfOthersPassThem) {
  send_large("AAA");
  for (int i = 0; i < 3; ++i) send('q', PutOp{"quiet", "k", Blob("v"), "", {}});
  EXPECT_EQ(commit(), "Aqqq");
  EXPECT_EQ(commit(), "A");
  EXPECT_EQ(commit(), "A");
}

TEST_F(IntakeTest, ApplicationsGetEqualPartsHoweverManyTokensAndWritesTheyHave) {
  send_large("q");
  send_large("ABABABABABABqqqqqq");
  EXPECT_EQ(commit(), "q");
  std::string order;
  for (int i = 0; i < 10; ++i) order += commit();
  ASSERT_EQ(order.size(), 10U);
  EXPECT_EQ(std::ranges::count(order, 'q'), 5) << order;
}

TEST_F(IntakeTest, BesideAnotherApplicationOneHasAsMuchUnderWayAsACommitTakes) {
  const auto greedy_in_first_commit = [&](bool is_beside, Duration commit_time) {
    if (is_beside) send('q', PutOp{"quiet", "k", Blob("v"), "", {}});
    for (int i = 0; i < 100; ++i) send('A', PutOp{"greedy", "k", Blob("v"), "", {}});
    std::string first;
    for (int i = 0; i < 5; ++i) {
      node_.pass(commit_time);
      node_.send(Wake{});
      if (const std::string answered = commit(); i == 0) first = answered;
    }
    return std::ranges::count(first, 'A');
  };
  EXPECT_EQ(greedy_in_first_commit(false, {}), 100);
  EXPECT_EQ(greedy_in_first_commit(true, {}), 32);
  constexpr auto kSlow = std::chrono::milliseconds(50);
  for (int i = 0; i < 12; ++i) (void)greedy_in_first_commit(true, kSlow);
  EXPECT_EQ(greedy_in_first_commit(true, kSlow), 100);
}

TEST_F(IntakeTest, LeasesDoNotWaitBehindTheirApplicationsWrites) {
  send_large("AA");
  send('B', LeaseOp{GrantLeaseOp{LeaseId{5}, 9'000}});
  EXPECT_EQ(commit(), "AB");
}

TEST_F(IntakeTest, OtherEventsOfATurnApplyNothingOnceItsBudgetIsSpent) {
  for (int i = 0; i < 4; ++i)
    send('q', PutOp{"quiet", "k", Blob(std::string(limits::kWideValueBytesMax, 'v')), "", {}});
  Node& node = *node_;
  const Index before = node.store().applied();
  Effects effects;
  node.step(node_.now(), WriteDone{written_}, effects);
  node.step(node_.now(), Flush{}, effects);
  EXPECT_EQ(node.store().applied(), before.next());
  EXPECT_LE(node.deadline(), node_.now().mono);
  node.step(node_.now(), Wake{}, effects);
  EXPECT_EQ(node.store().applied(), before.next().next().next()) << "two of them exceed a turn's budget";
}

TEST_F(IntakeTest, TheTurnsAfterALargeEntryAdmitSmallWritesAndApplyThem) {
  std::string fill = "SADD s";
  for (int i = 0; i < 20'000; ++i) fill += " " + std::to_string(i);
  send('A', RedisOp{"greedy", false, 2, {test::unit_of(fill)}});
  send('q', PutOp{"quiet", "k", Blob("v"), "", {}});
  send_large("B");
  Node& node = *node_;
  const Index last = node.raft().log().last_index();
  Effects effects;
  node.step(node_.now(), WriteDone{written_}, effects);
  ASSERT_EQ(node.store().applied(), last.prev());
  node.step(node_.now(), Wake{}, effects);
  EXPECT_EQ(node.store().applied(), last);
  EXPECT_EQ(node.raft().log().last_index(), last) << "the next large write waits";
  for (int turns = 0; turns < 100 && node.deadline() <= node_.now().mono; ++turns)
    node.step(node_.now(), Wake{}, effects);
  EXPECT_EQ(node.raft().log().last_index(), last.next());
}

TEST_F(IntakeTest, ABacklogOfSmallEntriesHoldsNoLargeWriteBack) {
  for (int i = 0; i < 8; ++i)
    send('A', PutOp{"greedy", "k", Blob(std::string(limits::kMiB / 2, 'v')), "", {}});
  Node& node = *node_;
  Effects effects;
  node.step(node_.now(), WriteDone{written_}, effects);
  const Index last = node.raft().log().last_index();
  ASSERT_LT(node.store().applied(), last);
  const Authority quiet{"", "q", UserRole::kOperator};
  node.step(node_.now(),
            ClientWrite{RequestId{1},
                        PutOp{"quiet", "k", Blob(std::string(limits::kMiB, 'v')), "", {}},
                        {},
                        Instant::never(),
                        quiet},
            effects);
  EXPECT_EQ(node.raft().log().last_index(), last.next());
}

TEST_F(IntakeTest, ALeaderDoesItsUpkeepWhileCommittedEntriesWait) {
  for (int i = 0; i < 3; ++i)
    send('q', PutOp{"quiet", "k", Blob(std::string(limits::kWideValueBytesMax, 'v')), "", {}});
  Node& node = *node_;
  Effects effects;
  node.step(node_.now(), WriteDone{written_}, effects);
  ASSERT_LT(node.store().applied(), node.raft().commit());
  EXPECT_TRUE(node.knows_as_leader());
  const test::MutantGuard guard("kUpkeepOnlyWhenIdle");
  EXPECT_FALSE(node.knows_as_leader());
}

}  // namespace
}  // namespace patronus::intake_test
