// Summaries of measurements, and how they are stored.
#include "io/storage/history/point.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <vector>

namespace patronus::history::point_test {
namespace {

// Some seconds in order, with and without values.
std::vector<Point> draw_points() {
  std::vector<Point> points;
  int64_t at = *rc::gen::inRange<int64_t>(0, 2'000'000'000);
  const int count = *rc::gen::inRange(1, 200);
  for (int i = 0; i < count; ++i) {
    at += *rc::gen::inRange<int64_t>(1, 5);
    Point point{at, {}};
    for (int column = 0; column < 3; ++column) {
      const int value = *rc::gen::inRange(-1, 1'000);
      point.values.push_back(value < 0 ? Summary{} : Summary::of(value));
    }
    points.push_back(std::move(point));
  }
  return points;
}

TEST(Points, ABlockMayHavePointsFromBeforeAColumnWasAdded) {
  const Summary one = Summary::of(1);
  const std::vector<Point> mixed{{60, {one}}, {120, {one, one}}};
  EXPECT_EQ(decode_points(encode_points(mixed)), (std::vector<Point>{{60, {one, {}}}, {120, {one, one}}}));
}

TEST(Summary, MeansAreWeightedByTime) {
  Summary all = Summary::of(10);
  all.add({1, 2, 3, 9});
  EXPECT_EQ(all.min, 1);
  EXPECT_EQ(all.max, 10);
  EXPECT_FLOAT_EQ(all.mean, 2.8F);
  EXPECT_EQ(all.seconds, 10U);
  all.add({});
  EXPECT_EQ(all.seconds, 10U);
}

TEST(Summary, TakesNoValuesThatJsonLacks) {
  EXPECT_EQ(Summary::of(std::nan("")).mean, 0);
  EXPECT_TRUE(std::isfinite(Summary::of(1e300).max));
}

RC_GTEST_PROP(Points, NothingGetsLostWhenTheyAreMerged, ()) {
  const std::vector<Point> points = draw_points();
  const int64_t step = *rc::gen::element<int64_t>(1, 7, 60, 900);
  const std::vector<Point> merged = summarise(points, step);
  RC_ASSERT(std::is_sorted(merged.begin(), merged.end(),
                           [](const Point& a, const Point& b) { return a.at < b.at; }));
  const auto total = [](const std::vector<Point>& of) {
    Summary all;
    for (const Point& point : of) all.add(point.values[0]);
    return all;
  };
  const Summary before = total(points);
  const Summary after = total(merged);
  RC_ASSERT(before.seconds == after.seconds && before.min == after.min && before.max == after.max);
  RC_ASSERT(std::abs(before.mean - after.mean) <= 1e-3F * (1 + std::abs(before.mean)));
  for (const Point& point : merged) RC_ASSERT(point.at % step == 0);
  // In two stages the result is the same, as when points grow old.
  if (step == 900) {
    const std::vector<Point> twice = summarise(summarise(points, 60), 900);
    RC_ASSERT(twice.size() == merged.size());
    for (size_t i = 0; i < merged.size(); ++i) RC_ASSERT(twice[i].values[1].max == merged[i].values[1].max);
  }
}

RC_GTEST_PROP(Points, AreReadAsTheyWereStored, ()) {
  const std::vector<Point> points = draw_points();
  RC_ASSERT(decode_points(encode_points(points)) == points);
  const std::vector<Point> minutes = summarise(points, 60);
  RC_ASSERT(decode_points(encode_points(minutes)) == minutes);
}

RC_GTEST_PROP(Points, AnyBytesAreReadOrRefused, (const std::string& bytes)) {
  (void)decode_points(bytes);
  std::string damaged = encode_points(draw_points());
  damaged[*rc::gen::inRange<size_t>(0, damaged.size())] ^= static_cast<char>(*rc::gen::inRange(1, 255));
  (void)decode_points(damaged);
}

TEST(Points, ATimeBefore1970HasItsStepToo) {
  EXPECT_EQ(summarise(std::vector<Point>{{-1, {Summary::of(1)}}}, 60)[0].at, -60);
}

}  // namespace
}  // namespace patronus::history::point_test
