// When the cluster's version rises, and what is refused until then.
#include <gtest/gtest.h>

#include "tests/core/node/lone_node.h"
#include "tests/core/node/small_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::upgrade_test {
namespace {

using namespace std::chrono_literals;

// Node c seems to run the earlier program until it connects again.
struct MixedCluster : SmallCluster {
  MixedCluster() : SmallCluster(std::vector<Program>(3), protocol::kOldest) {}
  protocol::Version version() const { return (*this)["a"].store().version(); }
};

TEST(Upgrade, ANewClusterBeginsAtTheNewestVersion) {
  SmallCluster cluster;
  for (const char* id : {"a", "b", "c"}) EXPECT_EQ(cluster[id].store().version(), protocol::kNewest);
}

TEST(Upgrade, TheVersionRisesOnceAllMembersSpeakIt) {
  MixedCluster cluster;
  cluster.pass(5s);
  EXPECT_EQ(cluster.version(), protocol::kOldest);
  EXPECT_EQ(cluster.write("b", RaiseVersionOp{}), Outcome::kTooOld);
  EXPECT_EQ(cluster.write("b", MemberOp{ReinitNodeOp{"c", Incarnation{3}}}), Outcome::kTooOld);
  cluster.connect("c");
  EXPECT_EQ(cluster.version(), protocol::kNewest);
}

TEST(Upgrade, AMemberThatIsAwayMayBeInTheMiddleOfADowngrade) {
  MixedCluster cluster;
  cluster.disconnect("b");
  cluster.connect("c");
  cluster.pass(5s);
  EXPECT_EQ(cluster.version(), protocol::kOldest);
  cluster.connect("b");
  cluster.pass(1s);
  EXPECT_EQ(cluster.version(), protocol::kNewest);
}

TEST(Upgrade, AHoldKeepsTheLogReadableForTheEarlierVersion) {
  MixedCluster cluster;
  ASSERT_EQ(cluster.write("b", hold_version(true)), Outcome::kOk);
  cluster.connect("c");
  cluster.pass(5s);
  EXPECT_EQ(cluster.write("b", RaiseVersionOp{}), Outcome::kTooOld);
  EXPECT_EQ(cluster["a"].context().needed_protocol(), protocol::kOldest);
  ASSERT_EQ(cluster.write("b", hold_version(false)), Outcome::kOk);
  EXPECT_EQ(cluster.version(), protocol::kNewest);
}

protocol::Version version_after_a_slow_hold() {
  MixedCluster cluster;
  cluster.holds_appends = true;
  EXPECT_EQ(cluster.write("a", hold_version(true)), std::nullopt);
  cluster.connect("c");
  cluster.holds_appends = false;
  cluster.pass(5s);
  EXPECT_TRUE(cluster["a"].store().is_version_held());
  return cluster.version();
}
TEST(Upgrade, AHoldCountsAsSoonAsItIsInTheLog) {
  EXPECT_EQ(version_after_a_slow_hold(), protocol::kOldest);
  const MutantGuard guard("kRaiseDespiteHold");
  EXPECT_EQ(version_after_a_slow_hold(), protocol::kNewest);
}

TEST(Upgrade, WithoutThatProtectionAMemberGetsWhatItCantDecode) {
  const MutantGuard guard("kAppendTooNew");
  EXPECT_EQ(MixedCluster().version(), protocol::kNewest);
}

TEST(Upgrade, AMalformedEntryIsCountedAndStopsNothing) {
  // Of a version that the node speaks, but the cluster doesn't have yet.
  const std::string too_early =
      encode_command({{Incarnation{7}, 1, 1}, {}, MemberOp{ReinitNodeOp{"a", Incarnation{7}}}});
  LoneNode node({{{}, {}, EntryKind::kCommand, {}, Blob("\x01 nonsense")},
                 {{}, {}, EntryKind::kCommand, {}, Blob(too_early)}});
  EXPECT_EQ((*node).context().malformed_entries, 2U);
  EXPECT_TRUE((*node).store().members().to_rebuild().empty());
  EXPECT_EQ(node.write(PutOp{"ns", "key", Blob("value"), "", {}})->outcome, Outcome::kOk);
}

// Later members must speak it too, also after a restart, when this node has met none of them yet.
TEST(Upgrade, TheStateKnowsItsVersion) {
  LoneNode node;
  const Store& store = (*node).store();
  StoreLoader loader(store.base());
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    EXPECT_EQ(loader.add(key, value.text()).message(), "");
  });
  const Result<Store> loaded = std::move(loader).finish(store.hash());
  ASSERT_TRUE(loaded.ok());
  EXPECT_EQ(loaded->checkpoint_end().version, protocol::kNewest);
}

}  // namespace
}  // namespace patronus::test::upgrade_test
