// When a link counts as up, slow or down.
#include <gtest/gtest.h>

#include "core/node/links/link_meter.h"

namespace patronus::link_meter_test {
namespace {

using namespace std::chrono_literals;

constexpr Duration kSilence = 5s;

class MeteredLink : public testing::Test {
 protected:
  void probe(size_t count, Duration round_trip) {
    for (size_t i = 0; i < count; ++i) {
      meter_.responded(now_, now_ + round_trip);
      now_ = now_ + 1s;
    }
  }
  LinkState state() const { return meter_.state(now_, kSilence); }

  Instant now_{7'000'000'000};
  LinkMeter meter_{now_};
};

TEST_F(MeteredLink, IsUnknownAtFirstAndDownAfterTheSilence) {
  EXPECT_EQ(state(), LinkState::kUnknown);
  EXPECT_EQ(meter_.state(now_ + kSilence + 1ms, kSilence), LinkState::kDown);
  probe(1, 2ms);
  EXPECT_EQ(meter_.report("b", now_, kSilence), (LinkReport{"b", LinkState::kUp, 2'000, 2'000, 0}));
  EXPECT_EQ(meter_.report("b", now_ + kSilence, kSilence), (LinkReport{"b", LinkState::kDown}));
}

TEST_F(MeteredLink, ADistantPeerIsNotSlow) {
  probe(limits::kLinkSamples, 300ms);
  EXPECT_EQ(state(), LinkState::kUp);
}

TEST_F(MeteredLink, StallsMakeItSlowUntilNearlyAllHaveLeftTheWindow) {
  probe(limits::kLinkSamples, 1ms);
  probe(limits::kLinkStallsSlow - 1, 400ms);
  EXPECT_EQ(state(), LinkState::kUp);
  probe(1, 400ms);
  EXPECT_EQ(state(), LinkState::kSlow);
  EXPECT_EQ(meter_.report("b", now_, kSilence).stalled_percent, 16);
  probe(limits::kLinkSamples - limits::kLinkStallsClear - 1, 1ms);
  EXPECT_EQ(state(), LinkState::kSlow);
  probe(1, 1ms);
  EXPECT_EQ(state(), LinkState::kUp);
}

TEST_F(MeteredLink, APauseOfThePeerIsOneStall) {
  probe(1, 1ms);
  for (Duration sent = 0s; sent < 20s; sent += 1s) meter_.responded(now_ + sent, now_ + 20s);
  now_ = now_ + 20s;
  EXPECT_EQ(state(), LinkState::kUp);
}

TEST_F(MeteredLink, IgnoresResponsesToProbesThatItCannotHaveSent) {
  meter_.responded(now_ - 1s, now_);
  meter_.responded(Instant::never(), now_);
  EXPECT_EQ(state(), LinkState::kUnknown);
}

}  // namespace
}  // namespace patronus::link_meter_test
