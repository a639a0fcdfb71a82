// What is recorded once a second.
#include "io/services/history/recorder.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

namespace patronus::history::recorder_test {
namespace {

using namespace std::chrono_literals;

class RecorderTest : public ::testing::Test {
 protected:
  RecorderTest() {
    status_.id = "a";
    status_.nodes.resize(3);
    status_.nodes[0].id = "a";
    status_.nodes[0].lag_entries = 7;
    status_.nodes[1].id = "b";
    status_.nodes[1].healthy = true;
    status_.nodes[2].id = "c";
  }
  Now at(Duration time) const { return {Instant{} + time, WallTime{1'700'000'000'000 + in_ms(time)}}; }
  std::vector<Record> take(Duration time, const Recorder::Totals& totals = {}) {
    return recorder_.take(at(time), status_, totals);
  }

  Recorder recorder_;
  Status status_;
};

TEST_F(RecorderTest, HasTheNodeAndTheOthers) {
  recorder_.wrote_log(2ms);
  recorder_.wrote_log(4ms);
  (void)take(1s, {100, 1, {}});
  recorder_.wrote_log(2ms);
  recorder_.wrote_log(4ms);
  const std::vector<Record> records = take(3s, {140, 2, 5ms});
  ASSERT_EQ(records.size(), 3U);
  EXPECT_EQ(records[0].track, "node");
  const std::vector<Summary>& values = records[0].points.at(0).values;
  ASSERT_EQ(values.size(), kNodeColumns.size());
  EXPECT_EQ(values[0], (Summary{2, 3, 4, 1}));
  EXPECT_EQ(values[1], Summary::of(0));
  EXPECT_EQ(values[2], Summary::of(7));
  EXPECT_EQ(values[3], Summary::of(20)) << "requests in a second";
  EXPECT_EQ(values[4], Summary::of(50)) << "percent of a processor";
  EXPECT_EQ(values[5], Summary::of(5));
  EXPECT_EQ(records[1].track, "peer/b");
  EXPECT_EQ(records[1].points.at(0).values.at(0), Summary::of(100));
  EXPECT_EQ(records[2].points.at(0).values.at(0), Summary::of(0));
}

TEST_F(RecorderTest, ASecondWithoutWritesSaysNothingAboutTheDisk) {
  EXPECT_EQ(take(1s)[0].points[0].values[0].seconds, 0U);
}

TEST_F(RecorderTest, PausesAreMeasuredExactly) {
  const auto pause_at = [&](Duration time) { return take(time)[0].points[0].values[1].max; };
  recorder_.follow_leader(false, Instant{} + 100ms);
  recorder_.follow_leader(false, Instant{} + 110ms);
  recorder_.follow_leader(true, Instant{} + 120ms);
  recorder_.follow_leader(true, Instant{} + 200ms);
  EXPECT_FLOAT_EQ(pause_at(1s), 20) << "shorter than the time between two samples";
  EXPECT_FLOAT_EQ(pause_at(2s), 0);
  recorder_.follow_leader(false, Instant{} + 2500ms);
  EXPECT_FLOAT_EQ(pause_at(3s), 500);
  EXPECT_FLOAT_EQ(pause_at(4s), 1'500);
  recorder_.follow_leader(true, Instant{} + 4100ms);
  EXPECT_FLOAT_EQ(pause_at(5s), 1'600);
  EXPECT_FLOAT_EQ(pause_at(6s), 0);
}

}  // namespace
}  // namespace patronus::history::recorder_test
