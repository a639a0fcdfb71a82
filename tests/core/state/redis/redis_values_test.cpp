#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/state/redis/text.h"
#include "core/state/redis/values.h"

namespace patronus::redis::values_test {
namespace {

TEST(ListPositions, KeepTheOrderWhereverElementsAreAddedAndRemoved) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    std::vector<std::string> list{position_after("")};
    size_t at = 0;
    for (int i = 0; i < 1'000; ++i) {
      // Mostly beside the last one, where fractions get long.
      at =
          random.below(10) == 0 ? random.below(list.size() + 1) : std::min(at + random.below(2), list.size());
      const std::string position = at == 0             ? position_before(list.front())
                                   : at == list.size() ? position_after(list.back())
                                                       : position_between(list[at - 1], list[at]);
      ASSERT_TRUE(at == 0 || list[at - 1] < position);
      ASSERT_TRUE(at == list.size() || position < list[at]);
      list.insert(list.begin() + static_cast<std::ptrdiff_t>(at), position);
      if (random.below(3) == 0)
        list.erase(list.begin() + static_cast<std::ptrdiff_t>(random.below(list.size())));
    }
  }
}

TEST(ListPositions, StayShortAtTheEnds) {
  std::string first = position_after("");
  std::string last = first;
  for (int i = 0; i < 70'000; ++i) {
    ASSERT_TRUE(position_before(first) < first && position_after(last) > last);
    first = position_before(first);
    last = position_after(last);
  }
  EXPECT_EQ(first.size(), 4U);
  EXPECT_EQ(last.size(), 4U);
}

TEST(Scores, AreEncodedInTheirOrder) {
  using Limits = std::numeric_limits<double>;
  std::string before;
  for (const double score : {-Limits::infinity(), Limits::lowest(), -1.5, -Limits::denorm_min(), 0.0,
                             Limits::denorm_min(), 1.0, Limits::max(), Limits::infinity()}) {
    EXPECT_LT(before, encode_score(score));
    before = encode_score(score);
    EXPECT_EQ(score_in(before + "member"), score);
  }
  EXPECT_EQ(encode_score(-0.0), encode_score(0.0));
}

TEST(StreamIds, AreEncodedInTheirOrder) {
  std::string before;
  for (const uint64_t ms : {uint64_t{0}, uint64_t{255}, uint64_t{256}, UINT64_MAX}) {
    for (const uint64_t sequence : {uint64_t{0}, uint64_t{1}, uint64_t{65'536}, UINT64_MAX}) {
      EXPECT_LT(before, encode_id({ms, sequence}));
      before = encode_id({ms, sequence});
      EXPECT_EQ(id_in(before), (StreamId{ms, sequence}));
    }
  }
}

std::string sum(const std::string& a, const std::string& b) {
  return (Decimal::of(a).value() + Decimal::of(b).value()).text();
}

TEST(Decimal, AddsLikeWholeNumbers) {
  Random random(1);
  const auto draw = [&] { return static_cast<int64_t>(random.below(2'000'000) >> random.below(20)) - 1'000; };
  for (int i = 0; i < 2'000; ++i) {
    const int64_t a = draw();
    const int64_t b = -draw();
    const std::string thousandths = sum(std::to_string(a) + "e-3", std::to_string(b) + "E-3");
    ASSERT_EQ(sum(thousandths + "e3", "0"), std::to_string(a + b));
  }
}

TEST(Decimal, IsExactToSeventeenPlaces) {
  EXPECT_EQ(sum("0.1", "0.2"), "0.3");
  EXPECT_EQ(sum("10.50", "-10.5"), "0");
  EXPECT_EQ(sum("-.5", "+0.25"), "-0.25");
  EXPECT_EQ(sum("5.0e3", "2.0e2"), "5200");
  EXPECT_EQ(sum("99999999999999999999.99999999999999999", "1e-17"), "100000000000000000000");
  EXPECT_EQ(sum("-5e-18", "0"), "-0.00000000000000001");
  EXPECT_EQ(sum("-4e-18", "0"), "0");
}

TEST(Decimal, RefusesWhatIsNoFiniteNumber) {
  for (const char* text : {"", ".", "-", "e1", "1e", "1e+", " 1", "1 ", "1.2.3", "--1", "inf", "nan",
                           "1e99999", "1e99999999999"})
    EXPECT_FALSE(Decimal::of(text)) << text;
}

}  // namespace
}  // namespace patronus::redis::values_test
