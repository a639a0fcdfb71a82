// A simulated line delays and loses what it was told to.
#include "io/programs/sdwan/responder/simulated_line.h"

#include <gtest/gtest.h>

namespace patronus::ctl::simulated_line_test {
namespace {

using namespace std::chrono_literals;

Instant at(Duration time) { return Instant{} + time; }

// How many of 1,000 datagrams arrive that are sent one each millisecond from this moment on.
size_t arrivals(const LineFaults& faults, Duration from) {
  SimulatedLine line(faults, 1);
  for (int i = 0; i < 1'000; ++i) line.put(at(from + i * 1ms), {}, "probe");
  size_t count = 0;
  while (line.take(at(1h))) ++count;
  return count;
}

TEST(SimulatedLine, DelaysEachDatagram) {
  SimulatedLine line({.delay = 40ms, .jitter = 10ms}, 1);
  EXPECT_EQ(line.next(), Instant::never());
  line.put(at(1s), {}, "probe");
  EXPECT_GE(line.next(), at(1040ms));
  EXPECT_LT(line.next(), at(1050ms));
  EXPECT_FALSE(line.take(at(1039ms)));
  const auto arrived = line.take(at(1050ms));
  ASSERT_TRUE(arrived);
  EXPECT_EQ(arrived->bytes, "probe");
  EXPECT_FALSE(line.take(at(1h)));
}

TEST(SimulatedLine, LosesAShare) {
  EXPECT_EQ(arrivals({}, 0s), 1'000U);
  EXPECT_EQ(arrivals({.loss_pct = 100}, 0s), 0U);
  const size_t count = arrivals({.loss_pct = 20}, 0s);
  EXPECT_GT(count, 700U);
  EXPECT_LT(count, 900U);
}

TEST(SimulatedLine, IsDownFromTimeToTime) {
  const LineFaults flapping{.outage = 10s, .outage_every = 60s};
  EXPECT_EQ(arrivals(flapping, 5s), 0U);
  EXPECT_EQ(arrivals(flapping, 10s), 1'000U);
  EXPECT_EQ(arrivals(flapping, 65s), 0U);
}

TEST(SimulatedLine, HoldsALimitedNumber) {
  SimulatedLine line({.delay = 1s}, 1);
  for (size_t i = 0; i < 2 * SimulatedLine::kDatagramsMax; ++i) line.put(at(0s), {}, "probe");
  size_t count = 0;
  while (line.take(at(1h))) ++count;
  EXPECT_EQ(count, SimulatedLine::kDatagramsMax);
}

}  // namespace
}  // namespace patronus::ctl::simulated_line_test
