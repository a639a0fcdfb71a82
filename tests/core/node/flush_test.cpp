// What the events of one burst have to send shares a message, and waits for the event Flush.
#include <gtest/gtest.h>

#include "core/node/limits.h"
#include "core/raft/limits.h"
#include "tests/core/node/node_a.h"
#include "tests/mutant_guard.h"

namespace patronus::flush_test {
namespace {

using namespace node_a;

class FlushTest : public ::testing::Test {
 protected:
  // While a member speaks the oldest version, the leader writes nothing by itself.
  FlushTest() {
    a_.link("b", kB, protocol::kOldest);
    a_.link("c", kC);
  }
  void follow(const NodeId& leader, Incarnation incarnation, uint64_t term) {
    a_.hear(leader, incarnation, term, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
    a_.sent.clear();
  }
  // Afterwards "a" leads term 2, and both followers have everything.
  void lead() {
    a_.pass(2 * kTimeout);
    a_.hear("b", kB, 1, PreVoteResponse{Term{2}, true});
    a_.hear("b", kB, 2, VoteResponse{true, a_.now().wall});
    ASSERT_TRUE(a_->raft().is_leader());
    for (int i = 0; i < 2; ++i) {
      acknowledge_all();
      a_.step(Flush{});
    }
    ASSERT_EQ(a_->raft().commit(), a_->raft().log().last_index());
    ASSERT_FALSE(a_->needs_flush());
    a_.sent.clear();
  }
  void acknowledge_all() {
    const Index last = a_->raft().log().last_index();
    acknowledge("b", kB, last);
    acknowledge("c", kC, last);
  }
  void acknowledge(const NodeId& from, Incarnation incarnation, Index match) {
    a_.hear(from, incarnation, 2, AppendResponse{true, match, Index{}, Index{}, Term{}});
  }
  // Returns the index of the last of them.
  Index write_and_flush(size_t count) {
    write(count);
    a_.step(Flush{});
    return a_->raft().log().last_index();
  }
  void write(size_t count, size_t bytes = 10) {
    for (size_t i = 0; i < count; ++i) {
      a_.step(ClientWrite{RequestId{++requests_}, PutOp{"n", "k", Blob(std::string(bytes, 'v')), "", {}},
                          std::nullopt, a_.now().mono + 10s});
    }
  }
  void read() {
    a_.step(ClientRead{
        RequestId{++requests_}, ReachedQuery{}, Consistency::kLinearizable, {}, a_.now().mono + 10s});
  }
  template <typename Body>
  std::vector<Body> sent_to(const NodeId& peer) const {
    std::vector<Body> bodies;
    for (const Send& send : a_.sent) {
      const auto* body = std::get_if<Body>(&send.message.body);
      if (body != nullptr && send.to == peer) bodies.push_back(*body);
    }
    return bodies;
  }
  std::vector<size_t> appended_to(const NodeId& peer) const {
    std::vector<size_t> counts;
    for (const AppendRequest& append : sent_to<AppendRequest>(peer)) counts.push_back(append.entries.size());
    return counts;
  }
  std::vector<size_t> forwarded_to(const NodeId& peer) const {
    std::vector<size_t> counts;
    for (const ForwardWrites& message : sent_to<ForwardWrites>(peer))
      counts.push_back(message.commands.size());
    return counts;
  }

  NodeA a_{{configuration(1, three())}, true};
  uint64_t requests_ = 0;
};

TEST_F(FlushTest, AFollowerForwardsItsWritesInOneMessage) {
  follow("b", kB, 2);
  write(3);
  EXPECT_TRUE(a_.sent.empty());
  EXPECT_LE(a_->deadline(), a_.now().mono);
  a_.step(Flush{});
  EXPECT_EQ(forwarded_to("b"), std::vector<size_t>{3});
  EXPECT_GT(a_->deadline(), a_.now().mono);
}

TEST_F(FlushTest, AFullMessageDoesNotWait) {
  follow("b", kB, 2);
  write(limits::kForwardedWritesMax);
  write(3, limits::kAppendBytesMax / 2);
  EXPECT_EQ(forwarded_to("b"), (std::vector<size_t>{limits::kForwardedWritesMax, 2}));
  EXPECT_TRUE(a_->needs_flush());
}

TEST_F(FlushTest, WritesThatWaitGoOnceToANewLeader) {
  follow("b", kB, 2);
  write(2);
  a_.hear("c", kC, 3, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
  a_.step(Flush{});
  EXPECT_TRUE(forwarded_to("b").empty());
  EXPECT_EQ(forwarded_to("c"), std::vector<size_t>{2});
}

TEST_F(FlushTest, TheMutantSendsANewLeaderNoWrites) {
  const test::MutantGuard mutant("kForgetPendingWrites");
  follow("b", kB, 2);
  write(2);
  a_.hear("c", kC, 3, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
  a_.step(Flush{});
  EXPECT_TRUE(forwarded_to("c").empty());
}

TEST_F(FlushTest, TheResponseToAHeartbeatDoesNotOvertakeWrites) {
  follow("b", kB, 2);
  write(1);
  Heartbeat heartbeat;
  heartbeat.report = encode_views({});
  a_.hear("b", kB, 2, heartbeat);
  ASSERT_EQ(sent_to<HeartbeatResponse>("b").size(), 1U);
  EXPECT_TRUE(std::holds_alternative<ForwardWrites>(a_.sent.front().message.body));
}

TEST_F(FlushTest, TheFirstReadOfABurstDoesNotLeaveTheOthersBehind) {
  follow("b", kB, 2);
  for (int i = 0; i < 3; ++i) read();
  a_.step(Flush{});
  const std::vector<ReadIndexRequest> asked = sent_to<ReadIndexRequest>("b");
  ASSERT_EQ(asked.size(), 1U);
  a_.hear("b", kB, 2, ReadIndexResponse{asked[0].ticket, Index{1}});
  EXPECT_EQ(a_->unanswered(), 0U);
}

TEST_F(FlushTest, AFollowerAsksAFarLeaderAgainBeforeItHasAnswered) {
  follow("b", kB, 2);
  read();
  a_.step(Flush{});
  a_.pass(32ms);
  a_.hear("b", kB, 2, ReadIndexResponse{sent_to<ReadIndexRequest>("b").at(0).ticket, Index{1}});
  a_.sent.clear();
  for (int i = 0; i < 3; ++i) {
    read();
    a_.step(Flush{});
  }
  EXPECT_EQ(sent_to<ReadIndexRequest>("b").size(), 1U);
  EXPECT_EQ(a_->deadline(), a_.now().mono + 1ms);
  a_.pass(1ms);
  const std::vector<ReadIndexRequest> asked = sent_to<ReadIndexRequest>("b");
  ASSERT_EQ(asked.size(), 2U);
  a_.hear("b", kB, 2, ReadIndexResponse{asked[0].ticket, Index{1}});
  EXPECT_EQ(a_->unanswered(), 2U);
  a_.pass(limits::kReadRetry / 2);
  follow("b", kB, 2);
  a_.pass(limits::kReadRetry / 2);
  EXPECT_EQ(sent_to<ReadIndexRequest>("b").at(0).ticket, asked[1].ticket) << "the last one is repeated";
}

TEST_F(FlushTest, ReadsWithoutALeaderNeedOnlyTheFlushThatEndsTheirBurst) {
  read();
  EXPECT_TRUE(a_->needs_flush());
  a_.step(Flush{});
  EXPECT_FALSE(a_->needs_flush());
}

TEST_F(FlushTest, ALeaderSendsItsEntriesInOneAppend) {
  lead();
  write(10);
  EXPECT_TRUE(sent_to<AppendRequest>("b").empty());
  a_.step(Flush{});
  for (const char* follower : {"b", "c"}) {
    const std::vector<AppendRequest> appends = sent_to<AppendRequest>(follower);
    ASSERT_EQ(appends.size(), 1U);
    EXPECT_EQ(appends[0].entries.size(), 10U);
    EXPECT_TRUE(appends[0].wants_ack);
  }
}

TEST_F(FlushTest, NewEntriesWaitForTheResponseOfANearFollowerOnly) {
  lead();
  const Index first = write_and_flush(1);
  acknowledge("b", kB, first);
  a_.pass(2 * limits::kNearRoundTrip);
  acknowledge("c", kC, first);
  a_.sent.clear();
  const Index second = write_and_flush(1);
  write_and_flush(2);
  write_and_flush(3);
  EXPECT_EQ(appended_to("b"), std::vector<size_t>{1});
  EXPECT_EQ(appended_to("c"), (std::vector<size_t>{1, 2, 3}));
  EXPECT_FALSE(a_->needs_flush());
  acknowledge("b", kB, second);
  a_.step(Flush{});
  EXPECT_EQ(appended_to("b"), (std::vector<size_t>{1, 5}));
}

TEST_F(FlushTest, AFollowerThatCatchesUpIsSentAWindowOfSmallAppends) {
  lead();
  acknowledge("b", kB, write_and_flush(1));
  const Index in_flight = write_and_flush(1);
  a_.sent.clear();
  for (size_t i = 0; i <= limits::kInflightMessagesMax; ++i)
    acknowledge("c", kC, write_and_flush(limits::kAppendEntriesSentMax));
  acknowledge("b", kB, in_flight);
  a_.step(Flush{});
  EXPECT_EQ(appended_to("b"),
            std::vector<size_t>(limits::kInflightMessagesMax, limits::kAppendEntriesSentMax));
}

TEST_F(FlushTest, TheCommitIndexAloneWantsNoAcknowledgement) {
  lead();
  write(1);
  a_.step(Flush{});
  a_.sent.clear();
  acknowledge_all();
  a_.step(Flush{});
  const std::vector<AppendRequest> appends = sent_to<AppendRequest>("b");
  ASSERT_EQ(appends.size(), 1U);
  EXPECT_EQ(appends[0].commit, a_->raft().log().last_index());
  EXPECT_FALSE(appends[0].wants_ack);
}

TEST_F(FlushTest, TheNextLeaderLearnsTheCommitIndexBeforeItsElection) {
  lead();
  write(1);
  a_.step(Flush{});
  a_.hear("c", kC, 2, TransferRequest{1, "b", LeaderCause::kForced});
  a_.sent.clear();
  acknowledge_all();
  ASSERT_EQ(sent_to<TimeoutNow>("b").size(), 1U);
  EXPECT_EQ(std::get<AppendRequest>(a_.sent.front().message.body).commit, a_->raft().log().last_index());
}

TEST_F(FlushTest, AWriteThatTimesOutMayBeAppliedOnlyIfItWasForwarded) {
  write_and_flush(1);
  a_.pass(10s);
  EXPECT_EQ(a_.refused, std::vector{Outcome::kNoLeader});
  follow("b", kB, 2);
  write_and_flush(1);
  a_.pass(10s);
  EXPECT_EQ(a_.refused, (std::vector{Outcome::kNoLeader, Outcome::kMaybeApplied}));
}

TEST_F(FlushTest, ForwardedWritesDoNotUseUpTheReserveOfAFullDisk) {
  lead();
  a_.step(LogRoom{log_reserve(limits::kWalSegmentBytes).margin + 1});
  ForwardWrites writes;
  for (uint64_t sequence = 1; sequence <= 3; ++sequence)
    writes.commands.emplace_back(encode_command({{kB, sequence, 1}, {}, PutOp{"n", "k", Blob("v"), "", {}}}));
  a_.hear("b", kB, 2, writes);
  const std::vector<WritesRefused> refused = sent_to<WritesRefused>("b");
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused[0].why, Outcome::kFull);
  EXPECT_EQ(refused[0].sequences, (std::vector<uint64_t>{2, 3}));

  a_.hear("b", kB, 2, ForwardWrites{{writes.commands[0]}});
  EXPECT_EQ(sent_to<WritesRefused>("b").back().why, Outcome::kBusy) << "its first copy is in the log";
  a_.step(LogRoom{limits::kWalSegmentBytes});
  const Index last = a_->raft().log().last_index();
  a_.hear("b", kB, 2, ForwardWrites{{writes.commands[1]}});
  EXPECT_EQ(a_->raft().log().last_index(), last) << "its client was told that nothing was done";
}

TEST_F(FlushTest, ALeaderWithTooManyReadsDoesNotAskAgainAndAgain) {
  lead();
  for (uint64_t ticket = 1; ticket <= limits::kReadsInFlightMax; ++ticket)
    a_.hear("c", kC, 2, ReadIndexRequest{ticket});
  read();
  a_.step(Flush{});
  EXPECT_FALSE(a_->needs_flush());
}

TEST_F(FlushTest, AProbeWantsAnAcknowledgementAndDoesNotWait) {
  lead();
  a_.link("b", kB);
  const std::vector<AppendRequest> appends = sent_to<AppendRequest>("b");
  ASSERT_EQ(appends.size(), 1U);
  EXPECT_TRUE(appends[0].entries.empty());
  EXPECT_TRUE(appends[0].wants_ack);
}

TEST_F(FlushTest, AFollowerRefusesWhatWantsNoAcknowledgementIfItDoesNotFit) {
  follow("b", kB, 2);
  a_.hear("b", kB, 2, AppendRequest{Index{1}, Term{1}, Index{1}, {}, false});
  EXPECT_TRUE(sent_to<AppendResponse>("b").empty());
  a_.hear("b", kB, 2, AppendRequest{Index{5}, Term{2}, Index{5}, {}, false});
  const std::vector<AppendResponse> responses = sent_to<AppendResponse>("b");
  ASSERT_EQ(responses.size(), 1U);
  EXPECT_FALSE(responses[0].success);
}

TEST_F(FlushTest, ReadsOfAllNodesShareARound) {
  lead();
  read();
  a_.hear("c", kC, 2, ReadIndexRequest{7});
  EXPECT_TRUE(sent_to<Heartbeat>("b").empty());
  a_.step(Flush{});
  const std::vector<Heartbeat> heartbeats = sent_to<Heartbeat>("b");
  ASSERT_EQ(heartbeats.size(), 1U);
  HeartbeatResponse response;
  response.round = heartbeats[0].round;
  response.durable = a_->raft().log().last_index();
  response.report = encode_report({});
  a_.hear("b", kB, 2, response);
  EXPECT_EQ(a_->unanswered(), 0U);
  EXPECT_EQ(sent_to<ReadIndexResponse>("c").size(), 1U);
}

}  // namespace
}  // namespace patronus::flush_test
