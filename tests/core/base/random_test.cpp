#include "core/base/random.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <array>

namespace patronus::random_test {
namespace {

// xoshiro256** with the state that SplitMix64 gives for seed 0. These numbers must never change, or simulator
// seeds would get another meaning.
TEST(Random, IsReproducible) {
  Random a(42);
  Random b(42);
  Random c(43);
  bool differs = false;
  for (int i = 0; i < 100; ++i) {
    const uint64_t v = a.next();
    EXPECT_EQ(v, b.next());
    differs = differs || v != c.next();
  }
  EXPECT_TRUE(differs);
  EXPECT_EQ(Random(0).next(), 0x99ec5f36cb75f2b4U);
}

RC_GTEST_PROP(Random, StaysBelowItsBound, (uint64_t seed)) {
  Random random(seed);
  const auto bound = *rc::gen::inRange<uint64_t>(1, uint64_t{1} << 32);
  for (int i = 0; i < 20; ++i) RC_ASSERT(random.below(bound) < bound);
  for (int i = 0; i < 20; ++i)
    RC_ASSERT(random.duration_below(std::chrono::milliseconds(3)) < std::chrono::milliseconds(3));
  RC_ASSERT(random.duration_below(Duration{0}) == Duration{0});
}

TEST(Random, ReachesBothEndsOfASmallRange) {
  Random random(7);
  std::array<int, 4> seen{};
  for (int i = 0; i < 400; ++i) ++seen[random.below(4)];
  for (const int n : seen) EXPECT_GT(n, 50);
}

TEST(Random, SpreadsDurationsOverTheirRange) {
  Random random(7);
  std::array<int, 4> seen{};
  for (int i = 0; i < 400; ++i)
    ++seen.at(static_cast<size_t>(in_ms(random.duration_below(std::chrono::milliseconds(100))) / 25));
  for (const int n : seen) EXPECT_GT(n, 50);
  EXPECT_NE(random.nonzero(), 0U);
}

}  // namespace
}  // namespace patronus::random_test
