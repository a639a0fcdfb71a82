// What the state remembers about wanted, leaving and removed nodes, also after a restart.
#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::test::member_rules_test {
namespace {

using enum Outcome;

class MemberRules : public WithAndWithoutRestarts {
 protected:
  void TearDown() override { ceilings.set(nullptr); }

  // The node's addresses are made of `by`.
  Outcome admit(const NodeId& id, uint64_t disk, uint64_t replaces = 0, const std::string& by = "x") {
    return run(AdmitNodeOp{id, Incarnation{disk}, by + ":1", by + ":2", by, Incarnation{replaces}});
  }
  Outcome run(const MemberOp& op) {
    const WriteResult result = write(op);
    EXPECT_EQ(result.id, result.outcome == kOk
                             ? std::visit([](const auto& alternative) { return alternative.id; }, op)
                             : "");
    return result.outcome;
  }
  void configure_b(uint64_t disk, MemberState state = MemberState::kVoter) {
    configure({kWriter, {"b", Incarnation{disk}, "", "", state}});
  }
  [[nodiscard]] bool was_removed(uint64_t disk) const {
    return store.members().was_removed(Incarnation{disk});
  }
  [[nodiscard]] bool b_is(const WantedNode& expected) const {
    return store.members().wanted().at("b") == expected;
  }
};
INSTANTIATE_TEST_SUITE_P(Restarts, MemberRules, testing::Bool());

TEST_P(MemberRules, AWantedNodeHasItsAddressesAndWhoAdmittedIt) {
  EXPECT_TRUE(store.members().wanted().at("a") == (WantedNode{Incarnation{1}, "a:1", "a:2", Index{1}, ""}));
  EXPECT_EQ(admit("b", 2, 9), kPreconditionFailed) << "there is no disk to replace";
  EXPECT_EQ(admit("b", 0, 0, "operator"), kOk);
  EXPECT_TRUE(b_is({{}, "operator:1", "operator:2", store.applied(), "operator", true}));
  EXPECT_EQ(admit("b", 2, 0, "own"), kOk);
  EXPECT_TRUE(b_is({Incarnation{2}, "operator:1", "own:2", store.applied(), "operator", true}));
  EXPECT_EQ(admit("b", 3, 2, "wiped"), kOk);
  const Index since = store.applied();
  EXPECT_TRUE(b_is({Incarnation{3}, "wiped:1", "wiped:2", since, "wiped", false}));
  EXPECT_FALSE(was_removed(2)) << "that disk never was a member, so it may be the newer one";
  EXPECT_EQ(admit("b", 3, 3, "moved"), kOk);
  EXPECT_TRUE(b_is({Incarnation{3}, "moved:1", "moved:2", since, "wiped", false}));

  run(RemoveNodeOp{"b", false});
  EXPECT_TRUE(store.members().leaving().empty()) << "it is in no configuration";
  run(AdmitNodeOp{"b", {}, "", "", "operator", {}});
  admit("b", 4, 0, "own");
  EXPECT_TRUE(b_is({Incarnation{4}, "own:1", "own:2", store.applied(), "operator", true}));
}

TEST_P(MemberRules, ARemovalNeedsAWantedVoterThatStays) {
  admit("b", 2);
  configure_b(2, MemberState::kLearner);
  EXPECT_EQ(run(RemoveNodeOp{"a", true}), kWouldBreakQuorum);
  configure_b(2);
  admit("b", 3, 2);
  EXPECT_EQ(run(RemoveNodeOp{"a", true}), kWouldBreakQuorum) << "the voter's disk was replaced";
  configure_b(3, MemberState::kJoining);
  EXPECT_EQ(run(RemoveNodeOp{"a", false}), kOk);
  configure_b(3);
  EXPECT_TRUE(store.members().leaving().at("a") == (LeavingNode{Incarnation{1}, false}));
  configure({{"a", Incarnation{9}, "", "", MemberState::kVoter}});
  EXPECT_TRUE(store.members().leaving().empty()) << "that is another disk";
}

TEST_P(MemberRules, OnlyTheLatestRemovedDisksAndLostClustersAreRemembered) {
  static Ceilings low{};
  low[static_cast<size_t>(Ceiling::kRemovedNodes)] = 2;
  ceilings.set(&low);
  for (const uint64_t disk : {2U, 3U, 4U, 0U}) {
    admit("b", disk);
    run(ReinitNodeOp{"b"});
    EXPECT_EQ(store.members().rebuilds_now("b", Incarnation{disk}), disk != 0);
    EXPECT_EQ(run(RemoveNodeOp{"b", false}), kOk);
  }
  EXPECT_TRUE(!was_removed(2) && was_removed(3) && was_removed(4) && !was_removed(0));

  std::deque<ClusterId> lost;
  for (uint64_t i = 1; i <= limits::kFormerClustersKept + 1; ++i) {
    admit("b", 10 + i);
    run(ReinitNodeOp{"b"});
    if (i > 1) lost.push_back(store.members().configuration().cluster_id);
    configure({kWriter}, {{2, i}});
    EXPECT_TRUE(was_removed(10 + i) && store.members().to_rebuild().empty());
  }
  EXPECT_TRUE(store.members().former() == lost);
}

}  // namespace
}  // namespace patronus::test::member_rules_test
