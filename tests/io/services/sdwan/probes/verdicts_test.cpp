// Which results of probes a leader proposes to the log.
#include "io/services/sdwan/probes/verdicts.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan::verdicts_test {
namespace {

using namespace std::chrono_literals;

class VerdictsTest : public ::testing::Test {
 protected:
  VerdictsTest() {
    add_site("a", 2);
    add_site("b", 1);
    PolicyFields policy{"p", true, "a", "b", PathPreference::kScore, {}, {}, {}};
    apply(PutPolicyOp{"p", true, policy, {}});
    for (const auto& [key, state] : tables_.paths()) paths_.push_back(key);
  }
  void add_site(const std::string& id, size_t endpoints) {
    SiteFields fields{"site " + id, {}, 1};
    for (size_t i = 0; i < endpoints; ++i) {
      fields.endpoints.push_back({"10.0.0." + std::to_string(i) + ":7700", "fiber", 0});
      places_.push_back({id, fields.endpoints.back().address});
    }
    apply(PutSiteOp{id, true, fields, {}});
  }
  void apply(TableOp op) {
    ASSERT_EQ(tables_.apply(op, Index{++index_}, Stamp{1'000, 1'000}).outcome, Outcome::kOk);
  }
  EndpointFinding endpoint(size_t at, bool reachable, int64_t seen = 1'000) {
    return {&places_[at], reachable, seen};
  }
  PathFinding path(size_t at, PathStatus status, uint8_t score, bool settled = true) {
    return {&paths_[at], status, {5'000, 100, 0, score}, settled};
  }
  std::optional<VerdictsOp> take(std::vector<EndpointFinding> endpoints,
                                 std::vector<PathFinding> paths = {}) {
    return keeper_.take(tables_, endpoints, paths, now_);
  }
  void pass(Duration time) { now_ = now_ + time; }

  Tables tables_;
  uint64_t index_ = 0;
  std::vector<EndpointKey> places_;
  std::vector<PathKey> paths_;
  VerdictKeeper keeper_;
  Instant now_{1'000'000'000};
};

TEST_F(VerdictsTest, TellsWhatIsNewOnceAndNotAgainWhileItIsUnderWay) {
  const auto first = take({endpoint(0, true), endpoint(1, false, 0)}, {path(0, PathStatus::kUp, 90, false)});
  ASSERT_TRUE(first);
  ASSERT_EQ(first->endpoints.size(), 2U);
  EXPECT_EQ(first->endpoints[0], (EndpointVerdict{"a", "10.0.0.0:7700", true, 1'000}));
  EXPECT_EQ(first->endpoints[1], (EndpointVerdict{"a", "10.0.0.1:7700", false, 0}));
  ASSERT_EQ(first->paths.size(), 1U);
  pass(2s);
  EXPECT_FALSE(keeper_.may_propose(tables_, now_)) << "it is under way";
  EXPECT_FALSE(take({endpoint(2, true)}));
  pass(limits::kVerdictRetry);
  EXPECT_EQ(take({endpoint(0, true), endpoint(1, false, 0)}, {path(0, PathStatus::kUp, 90, false)}), first)
      << "it was lost";
  apply(*first);
  pass(500ms);
  EXPECT_FALSE(take({endpoint(2, true)})) << "one a second at most";
  pass(500ms);
  EXPECT_FALSE(take({endpoint(0, true), endpoint(1, false, 0)}, {path(0, PathStatus::kUp, 90)}))
      << "all is known";
  const auto second = take({endpoint(0, true), endpoint(2, true)});
  ASSERT_TRUE(second);
  EXPECT_EQ(second->endpoints.size(), 1U);
}

TEST_F(VerdictsTest, TellsWhenAnEndpointWasSeenOnlyNowAndThen) {
  apply(*take({endpoint(0, true, 100'000)}));
  pass(2s);
  EXPECT_FALSE(take({endpoint(0, true, 159'999)}));
  const auto later = take({endpoint(0, true, 160'000)});
  ASSERT_TRUE(later);
  EXPECT_EQ(later->endpoints[0].seen_wall_ms, 160'000);
  apply(*later);
  pass(2s);
  EXPECT_FALSE(take({endpoint(0, false, 150'000)})->endpoints.empty());
  EXPECT_EQ(tables_.endpoint("a", "10.0.0.0:7700")->seen_wall_ms, 160'000);
}

TEST_F(VerdictsTest, TellsOfFiguresAtOnceWhenTheyDifferMuchAndThenFollowsThem) {
  apply(*take({}, {path(0, PathStatus::kUp, 90)}));
  pass(2s);
  for (int i = 0; i < 20; ++i, pass(1s)) EXPECT_FALSE(take({}, {path(0, PathStatus::kUp, 81)}));
  const auto step = [&](const PathFigures& figures) {
    pass(limits::kVerdictInterval);
    const std::optional<VerdictsOp> told = take({}, {{&paths_[0], PathStatus::kUp, figures, true}});
    if (told) apply(*told);
    return told.has_value();
  };
  EXPECT_TRUE(step({5'000, 100, 0, 80})) << "the score";
  EXPECT_TRUE(step({5'000, 100, 0, 76})) << "it goes on to change";
  EXPECT_TRUE(step({5'000, 100, 20'000, 76}));
  EXPECT_TRUE(step({6'000, 100, 20'000, 76}));
  EXPECT_FALSE(step({6'500, 100, 30'000, 74}));
  pass(limits::kFiguresFollowed);
  EXPECT_FALSE(step({10'000, 100, 90'000, 70})) << "not large, and the last large one is long ago";
  EXPECT_FALSE(step({15'999, 100, 0, 76}));
  EXPECT_TRUE(step({16'000, 100, 0, 76})) << "the latency";
}

// A policy with a limit between the two latencies would still use the path.
TEST_F(VerdictsTest, TellsOfSmallChangesThatLast) {
  apply(*take({}, {path(0, PathStatus::kUp, 90)}));
  pass(2s);
  EXPECT_FALSE(take({}, {path(0, PathStatus::kUp, 85)}));
  pass(limits::kFiguresFollowed - 2s);
  EXPECT_FALSE(take({}, {path(0, PathStatus::kUp, 90)})) << "it has passed";
  EXPECT_FALSE(take({}, {path(0, PathStatus::kUp, 85)}));
  pass(limits::kFiguresFollowed - 1s);
  EXPECT_FALSE(take({}, {path(0, PathStatus::kUp, 86)}));
  pass(1s);
  const auto told = take({}, {path(0, PathStatus::kUp, 85)});
  ASSERT_TRUE(told);
  EXPECT_EQ(told->paths[0].score, 85);
}

// The figures of a new leader are mostly chance, but it can already tell that a path went down.
TEST_F(VerdictsTest, TellsOfReachabilityBeforeItsFiguresAreSettled) {
  apply(*take({}, {path(0, PathStatus::kUp, 90, false)}));
  pass(2s);
  EXPECT_FALSE(take({}, {path(0, PathStatus::kDegraded, 40, false)}));
  const auto down = take({}, {path(0, PathStatus::kDown, 0, false)});
  ASSERT_TRUE(down);
  apply(*down);
  pass(2s);
  const auto up = take({}, {path(0, PathStatus::kUp, 90, false)});
  ASSERT_TRUE(up);
  apply(*up);
  pass(2s);
  EXPECT_TRUE(take({}, {path(0, PathStatus::kDegraded, 40, true)}));
}

TEST_F(VerdictsTest, SaysNothingOfWhatIsGone) {
  const EndpointKey gone{"a", "10.0.0.9:7700"};
  const PathKey no_path{"a", "10.0.0.9:7700", "b", "10.0.0.0:7700"};
  EXPECT_FALSE(take({{&gone, true, 1}}, {{&no_path, PathStatus::kUp, {}, true}}));
  // If an endpoint is deleted after a verdict about it was proposed, the leader doesn't wait for that
  // verdict.
  ASSERT_TRUE(take({endpoint(1, true)}));
  apply(PutSiteOp{"a", false, {"site a", {{"10.0.0.0:7700", "fiber", 0}}, 1}, {}});
  pass(1s);
  EXPECT_TRUE(keeper_.may_propose(tables_, now_));
}

TEST_F(VerdictsTest, PutsNoMoreIntoAnEntryThanFits) {
  std::vector<EndpointFinding> found;
  places_.reserve(places_.size() + 400 * limits::kSiteEndpointsMax);
  for (int i = 0; i < 300; ++i) add_site("s" + std::to_string(i), limits::kSiteEndpointsMax);
  for (size_t i = 0; i < places_.size(); ++i) found.push_back(endpoint(i, true));
  size_t told = 0;
  size_t entries = 0;
  while (const auto op = take(found)) {
    EXPECT_LE(op->endpoints.size(), limits::kVerdictsPerEntryMax);
    told += op->endpoints.size();
    ++entries;
    apply(*op);
    pass(limits::kVerdictInterval);
  }
  EXPECT_EQ(told, found.size());
  EXPECT_EQ(entries, 3U);
}

}  // namespace
}  // namespace patronus::sdwan::verdicts_test
