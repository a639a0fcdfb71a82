// How long the pieces of a checkpoint wait for clients' writes.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "io/storage/checkpoint/checkpoint_throttle.h"
#include "io/storage/limits.h"

namespace patronus::checkpoint_throttle_test {
namespace {

using namespace std::chrono_literals;

Checkpoint last_piece() {
  Checkpoint piece;
  piece.end.emplace();
  return piece;
}

class CheckpointThrottleTest : public ::testing::Test {
 protected:
  // The delay of a piece that comes after this time, just after a write of so many bytes.
  Duration after(Duration time, size_t log_bytes, const Checkpoint& piece = {}) {
    now_ = now_ + time;
    if (log_bytes > 0) throttle_.log_written(log_bytes, now_);
    return throttle_.delay_of(piece, now_);
  }

 private:
  CheckpointThrottle throttle_;
  Instant now_;
};

TEST_F(CheckpointThrottleTest, ACheckpointOfOnePieceNeverWaits) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(after(1ms, 500, last_piece()), 0ms);
}

TEST_F(CheckpointThrottleTest, PiecesWaitOnlyWhileClientsWrite) {
  EXPECT_EQ(after(1ms, 0), 0ms);
  EXPECT_EQ(after(1ms, 0), 0ms);
  EXPECT_EQ(after(1ms, 500), limits::kCheckpointDelayMax);
  EXPECT_EQ(after(limits::kCheckpointIdleTime, 0), limits::kCheckpointDelayMax);
  EXPECT_EQ(after(1ms, 0), 0ms);
}

TEST_F(CheckpointThrottleTest, TheFasterTheLogGrowsTheShorterTheyWait) {
  EXPECT_EQ(after(1ms, 500), 0ms);
  EXPECT_EQ(after(10ms, 5 * limits::kCheckpointDelayLogBytes), 2ms);
}

TEST_F(CheckpointThrottleTest, AnUrgentPieceDoesNotWait) {
  Checkpoint urgent;
  urgent.is_urgent = true;
  EXPECT_EQ(after(1ms, 500), 0ms);
  EXPECT_EQ(after(1ms, 500), limits::kCheckpointDelayMax);
  EXPECT_EQ(after(1ms, 500, urgent), 0ms);
}

TEST_F(CheckpointThrottleTest, EachCheckpointHasItsOwnTime) {
  EXPECT_EQ(after(1ms, 500), 0ms);
  EXPECT_EQ(after(limits::kCheckpointSpreadTime, 500), 0ms);
  EXPECT_EQ(after(1ms, 500, last_piece()), 0ms);
  EXPECT_EQ(after(1ms, 500), 0ms);
  EXPECT_EQ(after(1ms, 500), limits::kCheckpointDelayMax);
}

RC_GTEST_PROP(CheckpointThrottleProperty, DelaysCostLimitedTimeAndLog, ()) {
  const auto bytes_max = *rc::gen::inRange<size_t>(2, 1'000'000);
  CheckpointThrottle throttle;
  Instant now;
  Duration waited = throttle.delay_of({}, now);
  size_t log_bytes = 0;
  for (size_t piece = 0; piece < 5'000; ++piece) {
    const size_t bytes = 1 + piece * 7'919 % bytes_max;
    throttle.log_written(bytes, now);
    log_bytes += bytes;
    const Duration delay = throttle.delay_of({}, now);
    RC_ASSERT(delay.count() == 0 || log_bytes < limits::kCheckpointSpreadLogBytes);
    waited += delay;
    now = now + delay + 100us;
  }
  RC_ASSERT(waited.count() <= (limits::kCheckpointSpreadTime + limits::kCheckpointDelayMax).count());
}

}  // namespace
}  // namespace patronus::checkpoint_throttle_test
