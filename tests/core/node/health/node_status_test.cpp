// What the status of node "a" says about the members, its leader and its own components.
#include "io/services/cluster/status/node_status.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "tests/core/node/node_a.h"
#include "tests/mutant_guard.h"

namespace patronus::node_status_test {
namespace {

using namespace node_a;

// A component with an empty name if there is none.
ComponentView component(const Status& status, std::string_view name) {
  const auto at = std::ranges::find(status.components, name, &ComponentView::name);
  return at == status.components.end() ? ComponentView{} : *at;
}

// A letter for each member: v(oter without a fault), s(ilent), f(ull disk), b(ehind), o(ther disk),
// l(earner). The others lag by as many entries as is allowed.
Status status_with(std::string_view letters) {
  std::vector<Member> members = voters(letters.size());
  if (letters.back() == 'l') members.back().state = MemberState::kLearner;
  const Command raise{{Incarnation{2}, 1, 1}, {}, RaiseVersionOp{protocol::kNewest}};
  NodeA a({configuration(1, members), command(2, encode_command(raise))});
  const uint64_t near = letters[0] == 'b' ? 3 : 2;  // node "a" has applied entry 2
  std::vector<MemberView> views;
  for (size_t i = 0; i < letters.size(); ++i) {
    const Index applied{letters[i] == 'b' ? near - 1 : near};
    const LogSpace space = letters[i] == 'f' ? LogSpace::kNone : LogSpace::kLow;
    views.push_back({members[i].id, letters[i] != 's', applied, applied, 0, false, space, {}});
    if (letters[i] == 'o') a.link(members[i].id, Incarnation{77});
  }
  a.follow_b(views, Index{near + limits::kReadyLagEntriesMax});
  return a.status();
}

TEST(NodeStatus, SaysWhatTheLossOfEachMemberWouldMean) {
  using enum WriteService;
  // The last column has a letter for each member: C(ontinues), N(o spare), S(tops).
  const std::tuple<const char*, WriteService, size_t, size_t, const char*> cases[] = {
      {"vvv", kServed, 2, 1, "NNN"},     {"vvs", kServed, 2, 0, "SSN"},
      {"vvf", kServed, 2, 0, "SSN"},     {"vvb", kServed, 2, 0, "SSN"},
      {"vvo", kServed, 2, 0, "SSN"},     {"bvv", kServed, 2, 0, "NSS"},
      {"vff", kDisksFull, 2, 0, "SSS"},  {"vvvl", kServed, 2, 1, "NNNC"},
      {"vvsl", kServed, 2, 0, "SSNN"},   {"vvvv", kServed, 3, 1, "NNNN"},
      {"vvso", kNoQuorum, 3, 0, "SSSS"}, {"vvvvv", kServed, 3, 2, "CCCCC"},
      {"vvvvs", kServed, 3, 1, "NNNNC"}, {"vvfss", kDisksFull, 3, 0, "SSSSS"}};
  for (const auto& [letters, writes, quorum, tolerance, if_lost] : cases) {
    const Status status = status_with(letters);
    std::string outcomes;
    for (const NodeView& node : status.nodes) outcomes += "CNS"[static_cast<size_t>(node.if_lost)];
    EXPECT_EQ(std::tuple(status.writes, status.quorum, status.failure_tolerance, outcomes),
              std::tuple(writes, quorum, tolerance, if_lost))
        << letters;
  }
}

std::vector<std::string> rows_of(const Status& status) {
  std::vector<std::string> rows;
  rows.reserve(status.nodes.size());
  for (const NodeView& n : status.nodes) {
    rows.push_back((testing::Message() << n.id << " " << n.address << " " << n.role << " " << n.state
                                       << (n.voter ? " votes" : "") << (n.healthy ? " healthy" : "")
                                       << (n.draining ? " draining" : "") << " v" << n.version << " "
                                       << n.last_contact_ms.value_or(-1) << "ms " << n.applied.value << "+"
                                       << n.lag_entries << " " << log_space_name(n.room))
                       .GetString());
  }
  return rows;
}

TEST(NodeStatus, ShowsTheOthersByTheirLinksAndThenAsTheLeaderReports) {
  std::vector<Member> members = voters(4);
  members[3].state = MemberState::kLearner;
  NodeA a({configuration(1, members)});
  a.link("b", kB);
  a.link("c", Incarnation{77});
  Status status = a.status();
  EXPECT_EQ(std::pair(status.writes, status.leader), std::pair(WriteService::kNoLeader, NodeId{}));
  for (const size_t i : {1U, 2U, 3U})
    EXPECT_TRUE(status.nodes[i].healthy == (i != 3) && !status.nodes[i].last_contact_ms) << i;

  a.follow_b({{"a", false, {}, {}, 90, true, LogSpace::kNone, {}},  // "a" knows better
              {"b", true, Index{7}, Index{7}, 0, false, LogSpace::kPlenty, {}},
              {"c", false, Index{6}, Index{5}, 800, false, LogSpace::kNone, {}},
              {"d", true, Index{7}, Index{3}, 30, true, LogSpace::kLow, {}}},
             Index{7});
  status = a.status();
  EXPECT_EQ(rows_of(status),
            (std::vector<std::string>{"a a:8443 follower voter votes healthy v1.0 0ms 1+6 plenty",
                                      "b b:8443 leader voter votes healthy v9.9 0ms 7+0 plenty",
                                      "c c:8443 nonmember voter votes v9.9 800ms 5+2 none",
                                      "d d:8443 follower learner healthy draining v 30ms 3+4 low"}));
  EXPECT_EQ(std::tuple(status.leader, status.leader_address, status.role, status.term, status.nodes_healthy),
            std::tuple("b", "b:8443", "follower", Term{2}, 3U));
}

TEST(NodeStatus, ASilentLeaderIsForgottenAfterOneTimeoutLostAfterTwoAndNotExpectedAfterFour) {
  NodeA a;
  a.link("b", kB);
  EXPECT_FALSE(a->expects_leader(a.now()));
  a.follow_b();
  const Now heard = a.now();
  for (const Duration silence :
       {kTimeout - 1ms, kTimeout + 1ms, 2 * kTimeout, 2 * kTimeout + 1ms, 4 * kTimeout, 4 * kTimeout + 1ms}) {
    SCOPED_TRACE(in_ms(silence));
    a.pass(heard.mono + silence - a.now().mono);
    const bool is_lost = silence > 2 * kTimeout;
    const RecoveryInfo info = recovery_info_of(*a, a.now());
    const ComponentView leader = component(a.status(), "leader");
    EXPECT_EQ(a.status().leader, silence < kTimeout ? "b" : "");
    EXPECT_EQ(a->vouches(a.now()), !is_lost);
    EXPECT_EQ(a->expects_leader(a.now()), silence <= 4 * kTimeout);
    EXPECT_EQ(std::pair(leader.ok, leader.since), std::pair(!is_lost, heard.wall));
    EXPECT_EQ(std::tuple(info.silence, info.is_lost, info.is_voter, info.is_settled, info.voters),
              std::tuple(silence, is_lost, true, true, 3U));
    EXPECT_EQ(std::tuple(info.cluster_id, info.last_term, info.last_index, info.committed),
              std::tuple(kCluster, Term{1}, Index{1}, Index{1}));
  }
  const test::MutantGuard guard("kVouchForEver");
  EXPECT_TRUE(a->vouches(a.now()));
}

class LeaderStatus : public ::testing::Test {
 protected:
  LeaderStatus() {
    for (int i = 0; i < 30; ++i) a_.pass(100ms);
  }
  Status after(Event event) {
    a_.step(std::move(event));
    a_.pass(100ms);
    return a_.status();
  }

  NodeA a_{{configuration(1, voters(1))}};
};

TEST_F(LeaderStatus, HasNoSilenceBetweenHeartbeats) {
  a_.pass(70ms);
  const RecoveryInfo info = recovery_info_of(*a_, a_.now());
  EXPECT_EQ(std::pair(info.silence, info.is_lost), std::pair(Duration{0}, false));
  EXPECT_TRUE(a_->vouches(a_.now()) && a_->expects_leader(a_.now()) && component(a_.status(), "leader").ok);
  EXPECT_EQ(a_.status().leader, "a");
}

TEST_F(LeaderStatus, IsUnreadyWhileItDrains) {
  for (const bool drains : {true, false}) {
    const Status status = after(Drain{drains});
    EXPECT_EQ(std::pair(status.draining, status.ready), std::pair(drains, !drains));
  }
}

// Clients that are connected are still served, and so are those of a node whose id another node uses.
TEST_F(LeaderStatus, IsUnreadyWhileAComponentFailsUnlessThatIsTolerated) {
  for (const std::string name : {"keys", "wal", "clients", "identity"}) {
    SCOPED_TRACE(name);
    const auto report = [&](const std::string& failure) {
      if (name == "identity") return after(PeersSought{"", false, failure});
      return after(Report(ComponentReport{name, failure.empty(), failure}));
    };
    const bool is_tolerated = name == "clients" || name == "identity";
    const WallTime failed_at = a_.now().wall;
    report("first");
    Status status = report("second");
    const ComponentView view = component(status, name);
    EXPECT_EQ(std::tuple(view.ok, view.reason, view.since, view.tolerated, status.ready),
              std::tuple(false, "second", failed_at, is_tolerated, is_tolerated));
    status = report("");
    EXPECT_TRUE(status.ready);
    EXPECT_TRUE(name == "identity" ? component(status, name).name.empty() : component(status, name).ok);
  }
}

}  // namespace
}  // namespace patronus::node_status_test
