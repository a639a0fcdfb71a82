// Nodes whose logs contradict each other, because a majority has forgotten committed entries.
#include "core/node/belonging/log_comparison.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/raft/leader_record.h"
#include "tests/core/node/node_a.h"
#include "tests/mutant_guard.h"

namespace patronus::log_comparison_test {
namespace {

using namespace node_a;
using test::MutantGuard;

TermStart start(uint64_t index, uint64_t term, uint64_t hash = 0) { return {Index{index}, Term{term}, hash}; }

LogReport report(uint64_t commit, std::vector<TermStart> terms, bool leads = false) {
  return {Index{commit}, Term{1}, leads, false, std::move(terms)};
}

// 0: none. Both orders must give the same.
uint64_t first_of(const LogReport& own, uint64_t term, const LogReport& other, uint64_t other_term) {
  const std::optional<Index> first = first_contradiction(own, Term{term}, other, Term{other_term});
  EXPECT_EQ(first, first_contradiction(other, Term{other_term}, own, Term{term}));
  return first.value_or(Index{}).value;
}

TEST(LogReports, ALogThatIsBehindContradictsNothing) {
  const LogReport ahead = report(90, {start(2, 1), start(50, 3)}, true);
  EXPECT_EQ(first_of(report(40, {start(2, 1)}), 1, ahead, 3), 0U);
  EXPECT_EQ(first_of(report(40, {start(2, 1), start(45, 2)}), 2, ahead, 3), 0U)
      << "entry 45 is not committed";
  EXPECT_EQ(first_of(report(0, {}), 1, ahead, 3), 0U);
}

TEST(LogReports, CommittedEntriesContradictEachOther) {
  const LogReport witness = report(100, {start(2, 1)});
  EXPECT_EQ(first_of(witness, 1, report(60, {start(2, 1), start(51, 2)}), 2), 51U);
  EXPECT_EQ(first_of(witness, 1, report(50, {start(2, 1), start(51, 2)}), 2), 0U);
}

TEST(LogReports, ALeadersWholeLogCountsUnlessItIsDeposed) {
  const LogReport witness = report(100, {start(2, 1), start(70, 3)});
  EXPECT_EQ(first_of(witness, 3, report(50, {start(2, 1), start(51, 4)}, true), 4), 51U);
  EXPECT_EQ(first_of(witness, 3, report(50, {start(2, 1), start(51, 2)}, true), 2), 0U);
}

TEST(LogReports, TwoLeadersOfOneTermContradictEachOther) {
  const LogReport own = report(50, {start(2, 1), start(51, 2, 7)});
  EXPECT_EQ(first_of(own, 2, report(50, {start(2, 1), start(51, 2, 8)}), 2), 51U);
  EXPECT_EQ(first_of(own, 2, report(40, {start(2, 1), start(45, 2, 7)}), 2), 45U);
}

TEST(LogReports, TermsThatOneNodeHasForgottenAreNotCompared) {
  EXPECT_EQ(
      first_of(report(100, {start(2, 1), start(9, 2), start(20, 3)}), 3, report(100, {start(20, 3)}), 3), 0U);
}

// "b" has led term 1 since entry 2, and "a" knows that entry 4 is committed.
class Witness : public NodeA {
 public:
  Witness() : NodeA(entries()) {
    link("b", kB);
    link("c", kC);
    hear("b", kB, 1, AppendRequest{Index{4}, Term{1}, Index{4}, {}});
  }
  static std::vector<Entry> entries() {
    const Entry leader{Index{2}, Term{1}, EntryKind::kLeader, {}, Blob(serialized(LeaderRecord{"b"}))};
    const auto put = [](uint64_t index) {
      return command(index,
                     encode_command({{kB, index, index}, {}, PutOp{"ns", "key", Blob("value"), "", {}}, {}}));
    };
    return {configuration(1, three()), leader, put(3), put(4)};
  }
  // The report of "c", which leads term 2 since this index.
  LogReport of_new_leader(uint64_t index) {
    LogReport told;
    for (const Send& send : sent) {
      if (const auto* own = std::get_if<LogReport>(&send.message.body)) told = *own;
    }
    told.commit = Index{2};
    told.leads = true;
    told.terms.push_back(start(index, 2));
    return told;
  }
};

TEST(ContradictedNodes, StopServingAndKeepTheirLog) {
  Witness a;
  a.pass(2 * kTimeout);
  a.sent.clear();
  a.link("c", kC);
  a.hear("c", kC, 2, a.of_new_leader(3));
  a.hear("c", kC, 2, Heartbeat{});
  EXPECT_EQ(a->raft().term(), Term{1});
  EXPECT_TRUE(a->context().refuses_clients(a.now()));
  EXPECT_EQ(a.reason("log"), "it has revisions 3 to 4, which conflict with the log of node c");
  a.hear("c", kC, 2, DiskRolledBack{});
  EXPECT_EQ(a.quarantined, 0U);
  LogReport chosen = a.of_new_leader(3);
  chosen.rebuild = true;
  a.hear("c", kC, 2, chosen);
  EXPECT_EQ(a.quarantined, 1U) << "an operator has chosen";
}

TEST(ContradictedNodes, GoOnWhileTheirOwnLeaderAgreesWithThem) {
  Witness a;
  a.hear("c", kC, 2, a.of_new_leader(3));
  a.hear("c", kC, 2, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  EXPECT_FALSE(a->context().refuses_clients(a.now()));
  EXPECT_TRUE(a->context().contradiction_with("c"));
  a.step(ClusterAbandoned{"c", {{7, 7}}});
  EXPECT_EQ(a.quarantined, 1U) << "an operator has chosen the log of c";
}

TEST(ContradictedNodes, FollowALeaderThatHasAllCommittedEntries) {
  Witness a;
  a.hear("c", kC, 2, a.of_new_leader(5));
  a.hear("c", kC, 2, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "c");
}

TEST(ContradictedNodes, NoticeItByTheEntriesOfALeaderThatSendsNoReports) {
  Witness a;
  a.pass(2 * kTimeout);
  a.hear("c", kC, 2, AppendRequest{Index{2}, Term{1}, Index{2}, {command(3, "other", Term{2})}});
  a.hear("c", kC, 2, Heartbeat{});
  EXPECT_EQ(a.reason("log"), "it has revisions 3 to 4, which conflict with the log of node c");
}

TEST(LogReports, GoBeforeTheFirstEntryOfALeader) {
  NodeA a;
  a.link("b", kB);
  a.pass(3 * kTimeout);
  a.hear("b", kB, 1, PreVoteResponse{Term{2}, true});
  a.sent.clear();
  a.hear("b", kB, 2, VoteResponse{true, a.now().wall});
  ASSERT_TRUE(a->raft().is_leader());
  const auto* first = std::get_if<LogReport>(&a.sent.front().message.body);
  ASSERT_NE(first, nullptr);
  EXPECT_TRUE(first->leads);
}

bool campaigns_without_committed_entries() {
  NodeA a;
  a.link("b", kB);
  a.hear("b", kB, 1, report(9, {}));
  a.pass(3 * kTimeout);
  const bool campaigns = !a.told<PreVoteRequest>().empty();
  a.step(LinkLost{"b"});
  a.pass(kTimeout);
  EXPECT_FALSE(a.told<PreVoteRequest>().empty()) << "it waits only for a voter that it reaches";
  return campaigns;
}
TEST(Elections, AreLeftToALinkedVoterThatHasMoreCommittedEntries) {
  EXPECT_FALSE(campaigns_without_committed_entries());
  const MutantGuard guard("kCampaignWithoutCommitted");
  EXPECT_TRUE(campaigns_without_committed_entries());
}

}  // namespace
}  // namespace patronus::log_comparison_test
