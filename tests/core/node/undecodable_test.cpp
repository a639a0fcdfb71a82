// Operations that a node can't decode, since it runs an older version: it neither appends nor acknowledges
// them.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/node.h"
#include "tests/core/node/node_a.h"
#include "tests/mutant_guard.h"

namespace patronus::undecodable_test {
namespace {

using namespace node_a;
using namespace std::chrono_literals;
using test::MutantGuard;

const std::string kOfToday = "\x01 whatever follows";
const std::string kFromTheFuture = "\x7f and something that nobody knows today";

Index last_after_an_unknown_command(NodeA& a) {
  a.hear(
      "b", kB, 7,
      AppendRequest{
          Index{1}, Term{1}, Index{3}, {command(2, kOfToday, Term{7}), command(3, kFromTheFuture, Term{7})}});
  return a->raft().log().last_index();
}
TEST(Undecodable, CommandsAreNotAcknowledged) {
  NodeA a;
  a.link("b", kB);
  EXPECT_EQ(last_after_an_unknown_command(a), Index{2});
  EXPECT_NE(a.unready().find("entry 3 of the log requires protocol 127"), std::string::npos) << a.unready();
  EXPECT_NE(a.unready().find("the version that wrote it"), std::string::npos) << a.unready();
  a.link("c", kC, 127);
  EXPECT_NE(a.unready().find("9.9, which node c runs"), std::string::npos) << a.unready();
  a.hear("b", kB, 7, AppendRequest{Index{2}, Term{7}, Index{3}, {command(3, kOfToday, Term{7})}});
  EXPECT_EQ(a.unready(), "") << "another one came in its place";
  const MutantGuard guard("kTakeUndecodable");
  NodeA careless;
  EXPECT_EQ(last_after_an_unknown_command(careless), Index{3});
}

// As after a downgrade: the log already contains the command.
TEST(Undecodable, ACommittedCommandLeavesTheNodeUpAndUnready) {
  NodeA a({configuration(1, three()), command(2, kFromTheFuture), command(3, kOfToday)});
  a.hear("b", kB, 7, AppendRequest{Index{3}, Term{1}, Index{3}, {}});
  EXPECT_EQ(a->raft().commit(), Index{3});
  EXPECT_EQ(a->store().applied(), Index{1}) << "nothing after it is applied either";
  EXPECT_EQ(a.stopped, 0U);
  EXPECT_NE(a.unready().find("entry 2 of the log"), std::string::npos) << a.unready();
  EXPECT_GT(a->deadline(), a.now().mono) << "it doesn't try again and again";
  const size_t lines = a.notices.size();
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a.notices.size(), lines);
  a.step(ClientWrite{RequestId{1}, PutOp{"ns", "key", Blob(std::string("value")), "", {}}, std::nullopt,
                     a.now().mono + 1s, std::nullopt});
  EXPECT_EQ(a.refused, std::vector{Outcome::kNoLeader}) << "so that the client tries another node";
}

bool a_leader_appends_what_it_cant_decode() {
  NodeA a;
  a.pass(2 * kTimeout);
  for (int i = 0; i < 5 && !a->raft().is_leader(); ++i) {
    a.hear("b", kB, 1, PreVoteResponse{a->raft().term().next(), true});
    a.hear("b", kB, a->raft().term().value, VoteResponse{true, {}});
  }
  EXPECT_TRUE(a->raft().is_leader());
  const Index last = a->raft().log().last_index();
  std::string bytes = encode_command({{kB, 5, 5}, {}, PutOp{"demo", "k", Blob("v"), "", {}}, {}});
  bytes.pop_back();
  a.hear("b", kB, a->raft().term().value, ForwardWrites{{Blob(bytes)}});
  EXPECT_EQ(a.told<WritesRefused>().size(), a->raft().log().last_index() == last ? 1U : 0U);
  return a->raft().log().last_index() > last;
}
TEST(Undecodable, CommandsAreNotAppendedByALeader) {
  EXPECT_FALSE(a_leader_appends_what_it_cant_decode());
  const MutantGuard guard("kAppendUndecodable");
  EXPECT_TRUE(a_leader_appends_what_it_cant_decode());
}

// Such a write could never be answered, and would hold up those after it.
TEST(Undecodable, CommandsOfClientsAreRefusedAtOnce) {
  NodeA a;
  a.hear("b", kB, 7, Heartbeat{});
  const std::string id(limits::kAccountIdBytesMax + 1, 'x');
  a.step(ClientWrite{RequestId{1}, AccountOp{EndSessionsOp{"", id, ""}}, std::nullopt, a.now().mono + 1s,
                     std::nullopt});
  EXPECT_EQ(a.refused, std::vector{Outcome::kNotFound});
  EXPECT_TRUE(a.told<ForwardWrites>().empty());
}

}  // namespace
}  // namespace patronus::undecodable_test
