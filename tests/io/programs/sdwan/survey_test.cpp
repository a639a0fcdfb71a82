// How often an agent probes a path that it measures, and when it tells the cluster.
#include "io/programs/sdwan/site/survey.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace patronus::ctl::agent::survey_test {
namespace {

using namespace std::chrono_literals;

// One idle path on a metered line.
class SurveyTest : public ::testing::Test {
 protected:
  SurveyTest() { believe(std::nullopt); }
  void believe(std::optional<bool> is_up, Duration usual = 160s) {
    scan_.watch(1, Scan::Watch{usual, 1s, is_up, true}, now_);
  }
  // Returns the number of probes.
  size_t run(Duration time, bool answers) {
    size_t probes = 0;
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + 100ms) {
      for (const uint64_t token : scan_.due(now_)) {
        ++probes;
        scan_.sent(token, now_);
        if (answers) scan_.answered(token, now_, now_ + 30ms);
      }
      for (const Scan::Finding& found : scan_.findings(now_, 10)) {
        told_.push_back(found.is_up);
        told_loss_ppm_ = found.figures.loss_ppm;
      }
    }
    return probes;
  }

  Scan scan_;
  Instant now_ = Instant{} + 1h;
  std::vector<bool> told_;
  uint32_t told_loss_ppm_ = 0;
};

TEST_F(SurveyTest, GetsAFirstResultQuicklyAndThenRests) {
  EXPECT_EQ(run(10s, true), 8U);
  EXPECT_EQ(told_, std::vector{true});
  believe(true);
  EXPECT_EQ(run(480s, true), 3U);
  EXPECT_EQ(told_, std::vector{true});
}

TEST_F(SurveyTest, RepeatsAStateUntilTheClusterShowsIt) {
  run(20s, true);
  EXPECT_EQ(told_.size(), 3U);
}

TEST_F(SurveyTest, FollowsUpAMissAtOnce) {
  run(10s, true);
  believe(true);
  run(175s, false);
  EXPECT_EQ(scan_.is_up(1), false);
  EXPECT_FALSE(told_.back());
  believe(false);
  EXPECT_EQ(run(600s, false), 0U);
}

TEST_F(SurveyTest, ProbesAtOnceWhenThePathIsNeeded) {
  run(10s, true);
  believe(true, 1s);
  EXPECT_EQ(run(10s, true), 10U);
}

TEST_F(SurveyTest, MeasuresTheLossOnceMoreBeforeThePathRests) {
  believe(true, 1s);
  run(100s, true);
  for (int i = 0; i < 10; ++i) {
    run(1s, false);
    run(3s, true);
  }
  EXPECT_GT(told_loss_ppm_, 100'000U);
  believe(true);
  EXPECT_LE(run(200s, true), 61U);
  EXPECT_LT(told_loss_ppm_, 50'000U);
  EXPECT_LE(run(480s, true), 3U);
}

}  // namespace
}  // namespace patronus::ctl::agent::survey_test
