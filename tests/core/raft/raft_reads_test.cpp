// A leader's read rounds: one at a time while members are near, several while they are far.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "core/raft/read_window.h"
#include "tests/core/raft/lone_raft.h"
#include "tests/mutant_guard.h"

namespace patronus::test::raft_reads_test {
namespace {

using Ready = std::vector<std::pair<uint64_t, uint64_t>>;  // tickets with their indexes

Instant at(int64_t ms) { return Instant{0} + std::chrono::milliseconds(ms); }

TEST(ReadWindow, IsFarUnlessARecentAnswerWasQuick) {
  ReadWindow window;
  uint64_t number = 0;
  const auto opens_after = [&](int64_t began_ms, int64_t answered_ms) {
    window.begin(at(began_ms), ++number);
    window.answered(at(answered_ms), number);
    ReadWindow busy = window;
    busy.begin(at(0), number + 1);
    return busy.opens_at();
  };
  EXPECT_EQ(opens_after(0, 64), at(2));
  EXPECT_EQ(opens_after(100, 400), at(2));
  EXPECT_EQ(opens_after(400, 409), Instant::never());
  EXPECT_EQ(opens_after(1'000, 1'064), Instant::never());
  EXPECT_EQ(opens_after(1'400, 1'496), at(3));
}

TEST(ReadWindow, HasABound) {
  ReadWindow window;
  window.begin(at(0), 1);
  window.answered(at(32), 1);
  for (uint64_t number = 2; window.size() < limits::kReadQuestionsMax; ++number) {
    ASSERT_NE(window.opens_at(), Instant::never());
    window.begin(at(40), number);
  }
  EXPECT_EQ(window.opens_at(), Instant::never());
  window.answered(at(72), 2);
  EXPECT_EQ(window.opens_at(), at(41));
}

class ReadRoundsTest : public ::testing::Test {
 protected:
  ReadRoundsTest() {
    leader_.win();
    leader_.acknowledge(2, 2);
  }
  // The round of these heartbeats; 0 if there are none.
  static Round round_of(const LoneRaft::Sends& sends) {
    for (const Send& send : sends) {
      if (const auto* heartbeat = std::get_if<Heartbeat>(&send.message.body)) return heartbeat->round;
    }
    return Round{};
  }
  Round read(uint64_t ticket) {
    return round_of(leader_.act(
        [&](Raft& raft, RaftOutput& out) { raft.request_read(leader_.now(), {NodeId{}, ticket}, out); }));
  }
  Round answer(Round round) {
    HeartbeatResponse response;
    response.round = round;
    response.durable = leader_->log().last_index();
    return round_of(leader_.hear(2, response));
  }
  Ready ready() {
    Ready all;
    for (const ReadReady& read : leader_->take_ready_reads())
      all.emplace_back(read.ticket.ticket, read.index.value);
    return all;
  }
  void learn_round_trip(Duration took) {
    const Round round = read(0);
    leader_.pass(took);
    answer(round);
    ASSERT_EQ(ready().size(), 1U);
  }
  // Each of the reads 1 to 3 gets a round of its own, and an entry is committed after each.
  std::vector<Round> three_rounds() {
    learn_round_trip(32ms);
    std::vector<Round> rounds;
    for (uint64_t ticket = 1; ticket <= 3; ++ticket) {
      rounds.push_back(read(ticket));
      EXPECT_TRUE(rounds.back());
      leader_.act([&](Raft& raft, RaftOutput& out) {
        EXPECT_EQ(raft.propose(leader_.now(), EntryKind::kCommand, Blob("x"), out), Proposed::kAccepted);
      });
      leader_.acknowledge(2, leader_->log().last_index().value);
      leader_.pass(1ms);
    }
    return rounds;
  }

  LoneRaft leader_;
};

TEST_F(ReadRoundsTest, ReadsGatherBehindTheRoundOfNearMembers) {
  learn_round_trip(1ms);
  const Round first = read(1);
  leader_.pass(20ms);
  EXPECT_FALSE(read(2) || read(3));
  EXPECT_GT(leader_->deadline(), leader_.now().mono + 20ms);
  const Round second = answer(first);
  EXPECT_EQ(ready(), (Ready{{1, 2}}));
  answer(second);
  EXPECT_EQ(ready(), (Ready{{2, 2}, {3, 2}}));
}

TEST_F(ReadRoundsTest, RoundsToFarMembersKeepADistance) {
  learn_round_trip(32ms);
  const Round first = read(1);
  EXPECT_FALSE(read(2) || read(3));
  EXPECT_EQ(leader_->deadline(), leader_.now().mono + 1ms);
  EXPECT_EQ(round_of(leader_.tick_at_deadline()), first.next());
  EXPECT_GT(leader_->deadline(), leader_.now().mono + 20ms) << "no read waits";
}

TEST_F(ReadRoundsTest, ARoundConfirmsItsOwnReadsAndEarlierOnes) {
  const std::vector<Round> rounds = three_rounds();
  answer(rounds[1]);
  EXPECT_EQ(ready(), (Ready{{1, 2}, {2, 3}}));
  answer(rounds[0]);
  EXPECT_EQ(ready(), Ready{});
  answer(rounds[2]);
  EXPECT_EQ(ready(), (Ready{{3, 4}}));
}

TEST_F(ReadRoundsTest, AMemberThatLagsIsLeftOutUntilItAnswers) {
  const auto reaches_third = [](const LoneRaft::Sends& sends) {
    return std::ranges::any_of(sends, [](const Send& send) {
      return send.to == "n3" && std::holds_alternative<Heartbeat>(send.message.body);
    });
  };
  const auto begin_round = [&] {
    return leader_.act(
        [&](Raft& raft, RaftOutput& out) { raft.request_read(leader_.now(), {NodeId{}, 1}, out); });
  };
  std::vector<Round> sent;
  for (size_t count = 0; count < 2 * limits::kReadQuestionsMax; ++count) {
    const LoneRaft::Sends sends = begin_round();
    if (reaches_third(sends)) sent.push_back(round_of(sends));
    answer(round_of(sends));
    ASSERT_EQ(ready().size(), 1U);
  }
  EXPECT_LE(sent.size(), limits::kReadQuestionsMax);

  // The second member falls silent, so the majority needs the third.
  const Round last = round_of(begin_round());
  HeartbeatResponse response;
  response.durable = leader_->log().last_index();
  response.round = sent.front();
  EXPECT_EQ(round_of(leader_.hear(3, response)), last);
  EXPECT_EQ(ready(), Ready{});
  response.round = last;
  EXPECT_FALSE(reaches_third(leader_.hear(3, response)));
  EXPECT_EQ(ready().size(), 1U);
}

TEST_F(ReadRoundsTest, TheMutantConfirmsLaterOnesToo) {
  const MutantGuard mutant("kRoundConfirmsLater");
  answer(three_rounds()[0]);
  EXPECT_EQ(ready().size(), 3U);
}

TEST_F(ReadRoundsTest, TheReadsOfAllRoundsFailWithTheLeadership) {
  three_rounds();
  read(4);
  read(5);
  leader_.hear(3, leader_->term().next(), Heartbeat{});
  EXPECT_EQ(ready(), Ready{});
  EXPECT_EQ(leader_->take_failed_reads().size(), 5U);
}

}  // namespace
}  // namespace patronus::test::raft_reads_test
