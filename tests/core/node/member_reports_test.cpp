// What a leader knows about its members, and what leader and followers tell each other with heartbeats.
#include "core/node/member_reports.h"

#include <gtest/gtest.h>

#include <string>
#include <tuple>

#include "core/node/transfer_policy.h"
#include "tests/core/raft/lone_raft.h"

namespace patronus::test::member_reports_test {
namespace {

class MemberReportsTest : public ::testing::Test {
 protected:
  // How the leader sees n2. Checks that its three accounts of that agree.
  std::string n2() {
    const MemberHealth health = member_health(*node_, node_.now()).at("n2");
    const MemberView view = member_views(*node_, node_.now()).at(1);
    const std::vector<Contender> able = contenders(*node_, node_.now());
    EXPECT_EQ(std::pair(view.healthy, view.draining), std::pair(health.healthy, health.draining));
    EXPECT_EQ(able.size(), health.healthy && !health.draining ? 1U : 0U);
    return std::string(health.healthy ? "healthy, " : "") + (health.silent ? "silent, " : "") +
           (health.draining ? "draining, " : "") + "steady " + std::to_string(in_ms(health.steady)) +
           ", contact " + std::to_string(view.last_contact_ms) + ", " +
           std::string(log_space_name(view.room));
  }
  void respond(size_t from, uint64_t applied, bool draining = false) {
    node_.hear(
        from,
        HeartbeatResponse{
            {}, Index{applied}, {}, {}, draining, {}, LogSpace::kLow, encode_report({40, 1500, {}, {}})});
  }

  EpochStore epochs_{Incarnation{1}, 1, Blob()};
  MemberReports reports_{30, epochs_};
  LoneRaft node_{"vvvl", {1, 1, 1}, reports_};
};

TEST_F(MemberReportsTest, ALeaderFollowsAMemberThatComesAndGoes) {
  node_.win();
  node_.pass(499ms);
  EXPECT_EQ(n2(), "steady 0, contact -1, unknown");
  respond(2, 0);
  node_.pass(400ms);
  node_.acknowledge(2, 1);
  node_.pass(499ms);
  EXPECT_EQ(n2(), "healthy, steady 899, contact 499, low");
  node_.pass(1ms);
  EXPECT_EQ(n2(), "silent, steady 0, contact 500, low");
  node_.pass(1ms);
  respond(2, 0, true);
  EXPECT_EQ(n2(), "healthy, draining, steady 0, contact 0, low");
  node_.link_up(2);
  EXPECT_EQ(n2(), "healthy, steady 0, contact 0, unknown") << "it may be another process";
}

TEST_F(MemberReportsTest, AMemberWhoseProcessEndedIsSilentUntilItIsLinkedOrHeard) {
  node_.win();
  respond(2, 0);
  node_.peer_gone("n2");
  EXPECT_EQ(n2(), "silent, steady 0, contact 0, low");
  node_.link_up(2);
  EXPECT_EQ(n2(), "healthy, steady 0, contact 0, unknown");
  node_.peer_gone("n2");
  respond(2, 0);
  EXPECT_EQ(n2(), "healthy, steady 0, contact 0, low");
}

TEST_F(MemberReportsTest, ALeaderKnowsAndReportsHowFarEachMemberIs) {
  node_.win();
  for (const uint64_t applied : {2U, 1U}) respond(2, applied);
  respond(4, 0);
  EXPECT_EQ(member_health(*node_, node_.now()).at("n2").lag, UINT64_MAX) << "it may lack everything";
  node_.acknowledge(2, 3);
  EXPECT_EQ(member_health(*node_, node_.now()).at("n2").lag, 1U);
  const std::vector<Contender> able = contenders(*node_, node_.now());
  ASSERT_EQ(able.size(), 1U) << "n3 wasn't heard, and n4 is a learner";
  EXPECT_EQ(std::tuple(able[0].id, able[0].priority, able[0].write, able[0].room),
            std::tuple("n2", 40, 1500us, LogSpace::kLow));
  const auto heartbeat = std::get<Heartbeat>(node_.tick_at_deadline().back().message.body);
  const std::vector<MemberView> views = decode_views(heartbeat.report.view()).value();
  ASSERT_EQ(views.size(), 4U);
  EXPECT_EQ(std::tuple(views[1].id, views[1].match, views[1].applied), std::tuple("n2", Index{3}, Index{2}));
}

TEST_F(MemberReportsTest, AFollowerBelievesItsLeaderAndReportsItsOwnDisk) {
  reports_.set_write_pace(2500us);
  const Blob report = encode_views({{"n2", true, Index{12}, {}, 0, true, LogSpace::kPlenty, {}},
                                    {"n3", false, Index{4}, {}, 0, false, LogSpace::kNone, {}}});
  const auto sends = node_.hear(2, Heartbeat{{}, {}, Index{9}, {}, {}, {}, report});
  EXPECT_EQ(decode_report(only<HeartbeatResponse>(sends, "n2").report.view()),
            (FollowerReport{30, 2500, {Incarnation{1}, 0, 0}, {}}));
  const auto health_of = [&](const NodeId& id) {
    const MemberHealth health = member_health(*node_, node_.now()).at(id);
    return std::tuple(health.healthy, health.silent, health.draining, health.lag, health.has_room);
  };
  EXPECT_EQ(health_of("n2"), std::tuple(true, false, true, 0U, true));
  EXPECT_EQ(health_of("n3"), std::tuple(false, true, false, 5U, false));
}

}  // namespace
}  // namespace patronus::test::member_reports_test
