// Majorities: any two have a voter in common, and only voters count.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/quorum.h"
#include "tests/mutant_guard.h"

namespace patronus::quorum_test {
namespace {

Configuration of(const std::vector<bool>& voters) {
  Configuration configuration{{{1, 2}}, {}};
  for (size_t i = 0; i < voters.size(); ++i) {
    configuration.members.push_back({"n" + std::to_string(i), Incarnation{i + 1}, "", "",
                                     voters[i] ? MemberState::kVoter : MemberState::kLearner});
  }
  return configuration;
}

TEST(Quorum, IsMoreThanHalf) {
  const std::map<size_t, std::pair<size_t, size_t>> expected{
      {1, {1, 0}}, {2, {2, 0}}, {3, {2, 1}}, {4, {3, 1}}, {5, {3, 2}}, {6, {4, 2}}, {7, {4, 3}}};
  for (const auto& [voters, numbers] : expected) {
    EXPECT_EQ(quorum::majority(voters), numbers.first) << voters;
    EXPECT_EQ(quorum::failure_tolerance(voters), numbers.second) << voters;
  }
  EXPECT_EQ(quorum::failure_tolerance(0), 0U);
}

// For any number of healthy voters: if as many fail as are spare, a majority is left; with one more failure,
// it isn't.
TEST(Quorum, SpareVotersAreThoseThatMayStillFail) {
  for (size_t voters = 1; voters <= limits::kMembersMax; ++voters) {
    for (size_t healthy = 0; healthy <= voters; ++healthy) {
      const auto first = [](size_t count) {
        return [count](const Member& member) { return member.incarnation.value <= count; };
      };
      const Configuration configuration = of(std::vector<bool>(voters, true));
      const size_t spare = quorum::spare(configuration, first(healthy));
      if (!quorum::has_majority(configuration, first(healthy))) {
        EXPECT_EQ(spare, 0U);
        continue;
      }
      EXPECT_TRUE(quorum::has_majority(configuration, first(healthy - spare)));
      EXPECT_FALSE(quorum::has_majority(configuration, first(healthy - spare - 1)));
    }
  }
}

// Two majorities without a common voter could elect two leaders in one term.
TEST(Quorum, AnyTwoMajoritiesShareAVoter) {
  for (size_t voters = 1; voters <= limits::kMembersMax; ++voters) {
    const Configuration configuration = of(std::vector<bool>(voters, true));
    const auto wins = [&](size_t set) {
      return quorum::has_majority(configuration,
                                  [&](const Member& m) { return (set >> (m.incarnation.value - 1)) & 1; });
    };
    for (size_t a = 0; a < (size_t{1} << voters); ++a) {
      if (!wins(a)) continue;
      for (size_t b = 0; b < (size_t{1} << voters); ++b) {
        ASSERT_TRUE(!wins(b) || (a & b) != 0) << voters << " voters";
      }
    }
  }
}

TEST(Quorum, NobodyWinsWithoutVoters) {
  const auto everyone = [](const Member&) { return true; };
  EXPECT_FALSE(quorum::has_majority(of({}), everyone));
  EXPECT_FALSE(quorum::has_majority(of({false, false}), everyone));
  EXPECT_EQ(quorum::reached_by_majority<Index>(of({false}), [](const Member&) { return Index{7}; }), Index{});
}

TEST(Quorum, ThoseWithoutAVoteDoNotCount) {
  const Configuration configuration = of({true, true, true, false, false});
  EXPECT_FALSE(
      quorum::has_majority(configuration, [](const Member& m) { return m.id == "n0" || !m.votes(); }));
  EXPECT_TRUE(
      quorum::has_majority(configuration, [](const Member& m) { return m.id == "n0" || m.id == "n1"; }));
  EXPECT_EQ(
      quorum::reached_by_majority<Index>(
          configuration, [](const Member& m) { return m.votes() ? Index{m.incarnation.value} : Index{100}; }),
      Index{2});
}

// A majority has reached the value, and no larger one. This is checked by definition, not by sorting as in
// the code.
RC_GTEST_PROP(Quorum, ReachedIsTheLargestThatAMajorityHas, ()) {
  const auto size = *rc::gen::inRange<size_t>(1, limits::kMembersMax + 1);
  std::vector<bool> voters = *rc::gen::container<std::vector<bool>>(size, rc::gen::arbitrary<bool>());
  const auto values = *rc::gen::container<std::vector<uint64_t>>(size, rc::gen::inRange<uint64_t>(0, 10));
  voters[0] = true;
  const Configuration configuration = of(voters);
  const auto value_of = [&](const Member& m) { return Index{values[m.incarnation.value - 1]}; };
  const Index reached = quorum::reached_by_majority<Index>(configuration, value_of);
  const auto had = [&](Index at_least) {
    return quorum::has_majority(configuration, [&](const Member& m) { return value_of(m) >= at_least; });
  };
  RC_ASSERT(had(reached));
  RC_ASSERT(!had(reached.next()));
}

// A random configuration within the limits, joint or not.
Configuration any_configuration() {
  const auto size = *rc::gen::inRange<size_t>(1, limits::kMembersMax + 1);
  Configuration configuration{{{1, 2}}, {}};
  for (size_t i = 0; i < size; ++i) {
    configuration.members.push_back({"n" + std::to_string(i), Incarnation{i + 1}, "", "",
                                     static_cast<MemberState>(*rc::gen::inRange(1, 5))});
  }
  return configuration;
}

std::set<NodeId> any_set_of(const Configuration& a, const Configuration& b) {
  std::set<NodeId> set;
  for (const Configuration* of : {&a, &b}) {
    for (const Member& member : of->members) {
      if (*rc::gen::arbitrary<bool>()) set.insert(member.id);
    }
  }
  return set;
}

// For any step that a leader may take, every majority before it and every majority after it have a voter in
// common. So there can't be two leaders in a term, or two committed entries at one index.
RC_GTEST_PROP(Configuration, QuorumsOfAdjacentConfigurationsIntersect, ()) {
  const Configuration from = any_configuration();
  const bool valid = from.voters(Half::kOutgoing) > 0 && from.voters(Half::kIncoming) > 0;
  RC_PRE(valid);
  Configuration to = after_joint(from);
  if (!from.is_joint()) {
    for (Member& member : to.members) {
      const bool voter = member.state == MemberState::kVoter;
      const bool moves = *rc::gen::arbitrary<bool>();
      if (moves) member.state = voter ? MemberState::kLeaving : MemberState::kJoining;
    }
    RC_PRE(to.voters(Half::kIncoming) > 0);
  }
  RC_ASSERT(is_lawful_step(from, to));
  const auto quorums_of = [](const Configuration& configuration, const std::set<NodeId>& set) {
    return quorum::has_majority(configuration, [&](const Member& m) { return set.contains(m.id); });
  };
  const std::set<NodeId> before = any_set_of(from, to);
  const std::set<NodeId> after = any_set_of(from, to);
  if (!quorums_of(from, before) || !quorums_of(to, after)) return;
  RC_ASSERT(std::any_of(before.begin(), before.end(), [&](const NodeId& id) { return after.contains(id); }));
}

// Two of three voters are replaced at once. If one majority were enough, two disjoint sets could decide.
bool two_disjoint_sets_decide() {
  const Configuration before = of({true, true, true});
  Configuration joint = before;
  joint.members[0].state = MemberState::kLeaving;
  joint.members[1].state = MemberState::kLeaving;
  joint.members.push_back({"n3", Incarnation{4}, "", "", MemberState::kJoining});
  joint.members.push_back({"n4", Incarnation{5}, "", "", MemberState::kJoining});
  EXPECT_TRUE(is_lawful_step(before, joint));
  const auto decided_by = [](const Configuration& configuration, const std::set<NodeId>& set) {
    return quorum::has_majority(configuration, [&](const Member& m) { return set.contains(m.id); });
  };
  return decided_by(before, {"n0", "n1"}) && decided_by(joint, {"n3", "n4"});
}
TEST(Configuration, AJointOneNeedsBothMajorities) {
  EXPECT_FALSE(two_disjoint_sets_decide());
  const test::MutantGuard guard("kCountOneMajority");
  EXPECT_TRUE(two_disjoint_sets_decide());
}

// The outgoing voters are n0 to n4, and the incoming voters n3 to n5. Each half is tried as the larger one.
TEST(Configuration, TheWeakerHalfOfAJointOneDecides) {
  for (const bool shrinks : {true, false}) {
    Configuration joint = of(std::vector<bool>(6, true));
    for (const size_t i : {0U, 1U, 2U})
      joint.members[i].state = shrinks ? MemberState::kLeaving : MemberState::kJoining;
    joint.members[5].state = shrinks ? MemberState::kJoining : MemberState::kLeaving;
    EXPECT_EQ(quorum::needed(joint), 3U);
    for (unsigned set = 0; set < 64; ++set) {
      const auto holds = [&](const Member& m) { return (set >> (m.incarnation.value - 1) & 1U) != 0; };
      const auto index_of = [&](const Member& m) { return Index{holds(m) ? 9U : 1U}; };
      const int spare = std::min(std::popcount(set & 0b011111U) - 3, std::popcount(set & 0b111000U) - 2);
      EXPECT_EQ(quorum::has_majority(joint, holds), spare >= 0) << set;
      EXPECT_EQ(quorum::spare(joint, holds), static_cast<size_t>(std::max(spare, 0))) << set;
      EXPECT_EQ(quorum::reached_by_majority<Index>(joint, index_of), Index{spare >= 0 ? 9U : 1U}) << set;
    }
  }
}

TEST(Quorum, HalfOfTheVotersIsNotEnough) {
  const auto is_first = [](const Member& m) { return m.id == "n0"; };
  const auto index_of = [&](const Member& m) { return Index{is_first(m) ? 9U : 1U}; };
  for (const std::string_view mutant : {"", "kElectByOneLess", "kCommitByOneLess"}) {
    const test::MutantGuard guard(mutant);
    EXPECT_EQ(quorum::has_majority(of({true, true}), is_first), mutant == "kElectByOneLess");
    EXPECT_EQ(quorum::reached_by_majority<Index>(of({true, true}), index_of) == Index{9},
              mutant == "kCommitByOneLess");
  }
}

TEST(Configuration, ALearnerDoesNotCount) {
  Configuration configuration = of({true, true, true, false});
  const auto by_two = [](const Member& m) { return m.id == "n0" || m.id == "n3"; };
  EXPECT_FALSE(quorum::has_majority(configuration, by_two));
  configuration.members[3].state = MemberState::kVoter;
  EXPECT_FALSE(quorum::has_majority(configuration, by_two)) << "two of four";
  configuration.members[3].state = MemberState::kLearner;
  const auto by_learners = [](const Member& m) { return m.id != "n1" && m.id != "n2"; };
  EXPECT_FALSE(quorum::has_majority(configuration, by_learners));
  configuration.members.push_back({"n4", Incarnation{5}, "", "", MemberState::kLearner});
  EXPECT_FALSE(quorum::has_majority(configuration, by_learners));
  const test::MutantGuard guard("kLearnerCounts");
  EXPECT_TRUE(quorum::has_majority(configuration, by_learners));
}

TEST(Configuration, UnlawfulStepsAreKnown) {
  const Configuration three = of({true, true, true});
  EXPECT_FALSE(is_lawful_step(three, of({true, true}))) << "a voter goes only through a joint configuration";
  EXPECT_FALSE(is_lawful_step(three, of({true, true, true, true})));
  EXPECT_TRUE(is_lawful_step(three, of({true, true, true, false})));
  Configuration joint = three;
  joint.members[2].state = MemberState::kLeaving;
  EXPECT_TRUE(is_lawful_step(three, joint));
  EXPECT_FALSE(is_lawful_step(joint, three)) << "a change that was begun is finished";
  EXPECT_TRUE(is_lawful_step(joint, of({true, true})));
  Configuration other_disk = three;
  other_disk.members[1].incarnation = Incarnation{77};
  EXPECT_FALSE(is_lawful_step(three, other_disk)) << "another disk is another voter";
  Configuration moved = three;
  moved.members[1].peer_address = "elsewhere:7443";
  EXPECT_TRUE(is_lawful_step(three, moved));
}

TEST(Configuration, KnowsAVoterByIdAndDataDirectory) {
  const Configuration configuration = of({true, false});
  EXPECT_TRUE(configuration.is_voter("n0", Incarnation{1}));
  EXPECT_FALSE(configuration.is_voter("n0", Incarnation{9}))
      << "a wiped node is a stranger under its old name";
  EXPECT_FALSE(configuration.is_voter("n1", Incarnation{2})) << "it is a member without a vote";
  EXPECT_FALSE(configuration.is_voter("n2", Incarnation{3}));
  EXPECT_EQ(configuration.voters(), 1U);
  EXPECT_EQ(configuration.find("n1")->id, "n1");
  EXPECT_EQ(configuration.find("n7"), nullptr);
}

}  // namespace
}  // namespace patronus::quorum_test
