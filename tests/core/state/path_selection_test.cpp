// When a policy leaves its path, what is recorded about it, and how long it was within its limits.
#include "core/state/sdwan/path_selection.h"
#include "core/base/archive.h"

#include <gtest/gtest.h>

#include <string>

#include "core/state/sdwan/tables.h"

namespace patronus::path_selection_test {
namespace {

constexpr int64_t kMinute = 60'000;
constexpr int64_t kHour = 60 * kMinute;

// The policy "p" has the paths 1 and 2, and a limit of 100 ms. It uses the first one, and both are equal.
class PathSelection : public ::testing::Test {
 protected:
  PathSelection() {
    apply(PutSiteOp{"a", true, {"A", {{"a:1", "fiber", 1}, {"a:2", "lte", 1}}, 1}, {}});
    apply(PutSiteOp{"b", true, {"B", {{"b:1", "fiber", 0}}, 1}, {}});
    apply(PutPolicyOp{"p", true, fields_, {}});
    measure(1, 40);
    measure(2, 40);
    pass(kMinute);
  }
  void apply(const TableOp& op) {
    at_ = at_.next();
    ASSERT_EQ(tables_.apply(op, at_, stamp_).outcome, Outcome::kOk);
    tables_.select_paths(at_, stamp_);
  }
  static PathKey path(int number) { return {"a", "a:" + std::to_string(number), "b", "b:1"}; }
  void measure(int number, uint32_t latency_ms, uint32_t jitter_ms = 0, PathStatus status = PathStatus::kUp) {
    apply(VerdictsOp{{}, {{path(number), status, latency_ms * 1'000, jitter_ms * 1'000, 0, 90}}});
  }
  void pass(int64_t ms) {
    stamp_ = {stamp_.lease_ms + ms, stamp_.wall_ms + ms};
    apply(VerdictsOp{});
  }
  std::string used() const {
    const PathKey* key = selected_path(tables_, tables_.pairs().at(0));
    return key == nullptr ? "none" : key->source_endpoint;
  }
  const Selection& selection() const { return *tables_.selection(tables_.pairs().at(0)); }
  double share(int64_t hours) const { return selection().share_within(hours, stamp_.wall_ms).value_or(-1); }

  PolicyFields fields_{"P", true, "a", "b", PathPreference::kLatency, 100'000, {}, {}};
  Tables tables_;
  Index at_;
  Stamp stamp_{1, 1'000 * kHour};
};

TEST_F(PathSelection, StaysIfAnotherPathIsBetterByLessThanTheMargin) {
  measure(2, 33);
  pass(kHour);
  EXPECT_EQ(used(), "a:1");
  measure(2, 20, 25);
  pass(kHour);
  EXPECT_EQ(used(), "a:1") << "the jitter explains the difference";
}

TEST_F(PathSelection, TakesAClearlyBetterPathAfterTheHoldTime) {
  measure(2, 20);
  pass(2 * kMinute);
  measure(2, 40);
  measure(2, 20);
  pass(2 * kMinute);
  EXPECT_EQ(used(), "a:1") << "the hold time began again";
  pass(kMinute);
  EXPECT_EQ(used(), "a:2");
  EXPECT_EQ(selection().switches.back(),
            (PathSwitch{stamp_.wall_ms, path_number(path(1)), path_number(path(2)), SwitchReason::kBetter}));
}

TEST_F(PathSelection, LeavesAnUnusablePathInTheSameEntry) {
  measure(1, 0, 0, PathStatus::kDown);
  EXPECT_EQ(used(), "a:2");
  EXPECT_EQ(selection().switches.back().reason, SwitchReason::kDown);
  measure(2, 101);
  EXPECT_EQ(used(), "none");
  EXPECT_EQ(selection().switches.back(),
            (PathSwitch{stamp_.wall_ms, path_number(path(2)), 0, SwitchReason::kLatency, 101'000}));
}

TEST_F(PathSelection, HasNoHoldTimeWhileTheFirstResultsArrive) {
  measure(1, 200);
  measure(2, 200);
  measure(2, 90);
  pass(5'000);
  measure(1, 10);
  EXPECT_EQ(used(), "a:1");
}

TEST_F(PathSelection, FollowsAUsersChangeAtOnce) {
  apply(PutSiteOp{"a", false, {"A", {{"a:1", "fiber", 2}, {"a:2", "lte", 1}}, 1}, {}});
  EXPECT_EQ(used(), "a:1");
  fields_.prefer = PathPreference::kCost;
  apply(PutPolicyOp{"p", false, fields_, {}});
  EXPECT_EQ(used(), "a:2");
  EXPECT_EQ(selection().switches.back().reason, SwitchReason::kChanged);
  apply(PutSiteOp{"a", false, {"A", {{"a:1", "fiber", 2}}, 1}, {}});
  EXPECT_EQ(used(), "a:1");
  apply(DeletePolicyOp{"p", {}});
  EXPECT_EQ(std::get<SelectionTable&>(Tables::tables(tables_)).size(), 0U);
}

TEST_F(PathSelection, CountsTheTimeWithinTheLimitsButNotWhileDisabled) {
  pass(3 * kHour - kMinute);
  EXPECT_EQ(share(24), 1);
  measure(1, 200);
  measure(2, 200);
  pass(kHour);
  EXPECT_EQ(share(24), 0.75) << "an outage counts while it lasts";
  fields_.enabled = false;
  apply(PutPolicyOp{"p", false, fields_, {}});
  pass(48 * kHour);
  EXPECT_EQ(share(24), -1);
  fields_.enabled = true;
  apply(PutPolicyOp{"p", false, fields_, {}});
  measure(1, 40);
  pass(4 * kHour);
  EXPECT_EQ(share(24), 1);
  EXPECT_EQ(share(168), 0.875);
}

TEST_F(PathSelection, KeepsABoundedRecordThatCanBeLoaded) {
  measure(2, 200);
  for (int hour = 0; hour < 1'000; ++hour) {
    measure(1, 200);
    pass(kHour / 4);
    measure(1, 40);
    pass(3 * kHour / 4);
  }
  EXPECT_EQ(selection().switch_count, 2'001U);
  EXPECT_NEAR(share(720), 0.75, 0.001);
  EXPECT_EQ(deserialized<Selection>(serialized(selection())), selection());
  stamp_.wall_ms -= 500 * kHour;
  tables_.set_back(stamp_);
  EXPECT_NEAR(share(24), 0.75, 0.01);
  EXPECT_LE(selection().switches.back().wall_ms, stamp_.wall_ms);
}

TEST_F(PathSelection, WithoutAPathWithinTheLimitsTheBestThatWorksIsTheSecondChoice) {
  const auto slow = [&](int number, uint8_t score) {
    apply(VerdictsOp{{}, {{path(number), PathStatus::kDegraded, 200'000, 0, 0, score}}});
  };
  slow(1, 40);
  EXPECT_EQ(selection().second_choice, 0U);
  slow(2, 75);
  EXPECT_EQ(used(), "none");
  EXPECT_EQ(selection().second_choice, path_number(path(2)));
  EXPECT_EQ(deserialized<Selection>(serialized(selection())), selection());
  slow(1, 84);
  EXPECT_EQ(selection().second_choice, path_number(path(2))) << "not better by the margin";
  slow(1, 85);
  EXPECT_EQ(selection().second_choice, path_number(path(1)));
  measure(1, 0, 0, PathStatus::kDown);
  EXPECT_EQ(selection().second_choice, path_number(path(2)));
  measure(1, 40);
  EXPECT_EQ(selection().second_choice, 0U);
}

// A node that loads a snapshot looks at all pairs, so the others must too.
TEST_F(PathSelection, AnUpgradeGivesUntouchedPairsTheirSecondChoice) {
  tables_.follow(protocol::kUplinks - 1);
  measure(1, 200);
  measure(2, 200);
  EXPECT_EQ(selection().second_choice, 0U);
  tables_.follow(protocol::kUplinks);
  pass(1);
  EXPECT_EQ(selection().second_choice, path_number(path(1)));
}

}  // namespace
}  // namespace patronus::path_selection_test
