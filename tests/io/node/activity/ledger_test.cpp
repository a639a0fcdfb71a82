#include "io/node/activity/ledger.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

namespace patronus::activity::ledger_test {
namespace {

using std::chrono::milliseconds;

TEST(Ledger, EstimatesQuantilesWithoutRequestsThatWait) {
  Ledger ledger("shop");
  ledger.count({.command = "blpop"});
  EXPECT_EQ(ledger.last(1).quantile_ms(0.5), std::nullopt);
  for (int i = 0; i < 98; ++i) ledger.count({.command = "get", .latency = milliseconds(2)});
  for (int i = 0; i < 2; ++i) ledger.count({.command = "eval", .latency = milliseconds(700)});
  const Period period = ledger.last(1);
  EXPECT_NEAR(period.quantile_ms(0.5).value(), 2, 0.5);
  EXPECT_NEAR(period.quantile_ms(0.99).value(), 600, 100);
  EXPECT_EQ(period.quantile_ms(1), 700);
}

TEST(Ledger, KeepsFifteenMinutesAndItsTotals) {
  Ledger ledger("shop");
  for (size_t i = 0; i < 2 * limits::kActivityPeriods; ++i) {
    ledger.end_period();
    ledger.count({.command = "get", .has_failed = true});
  }
  EXPECT_EQ(ledger.periods().size(), limits::kActivityPeriods);
  EXPECT_EQ(ledger.last(6).errors, 6U);
  for (size_t i = 0; i < limits::kActivityPeriods; ++i) ledger.end_period();
  EXPECT_EQ(ledger.periods().size(), 1U) << "an idle application takes no memory for them";
  EXPECT_EQ(ledger.since_start().requests, 2 * limits::kActivityPeriods);
}

TEST(Ledger, AConnectionCountsForOneApplicationUntilItEnds) {
  const auto shop = std::make_shared<Ledger>("shop");
  const auto blog = std::make_shared<Ledger>("blog");
  {
    Client client(Protocol::kHttp, 1, {}, Instant{});
    client.join(shop);
    shop->end_period();
    client.join(blog);
    EXPECT_EQ(shop->periods().at(0).connections, 0U);
    EXPECT_EQ(shop->periods().at(1).connections, 1U);
    EXPECT_EQ(blog->last(6).connections, 1U);
  }
  EXPECT_EQ(blog->last(6).connections, 0U);
}

TEST(Period, NodesAddUpButEachKnowsAllEvictions) {
  Period sum{.requests = 2, .evictions = 7, .largest_bytes = 9, .connections = 1};
  sum.join({.requests = 3, .evictions = 7, .largest_bytes = 5, .connections = 2});
  EXPECT_EQ(std::tuple(sum.requests, sum.evictions, sum.largest_bytes, sum.connections),
            std::tuple(5, 7, 9, 3));
}

TEST(BusyKeys, FindsAHotKeyAmongManyInARegularPattern) {
  BusyKeys keys;
  size_t samples = 0;
  for (int i = 0; i < 400'000; ++i) {
    if (!keys.wants_sample()) continue;
    ++samples;
    keys.add("shop", i % 8 == 1 ? "hot" : std::to_string(i));
  }
  const std::vector<KeyCount> counts = keys.counts();
  const KeyCount& busiest = *std::ranges::max_element(counts, {}, &KeyCount::requests);
  EXPECT_EQ(busiest.key, "hot");
  EXPECT_NEAR(static_cast<double>(busiest.requests), 50'000, 7'500);
  EXPECT_EQ(counts.size(), limits::kBusyKeysKept);
  EXPECT_LT(samples, 8'000U);
  for (size_t i = 0; i < 2 * limits::kRecentPeriods; ++i) keys.end_period();
  EXPECT_TRUE(keys.counts().empty());
}

TEST(Arguments, AreShortenedLikeThoseOfRedis) {
  const std::vector<std::string_view> args{"123456", "a", "b", "c"};
  EXPECT_EQ(shortened(args, {4, 4, 100}),
            (std::vector<std::string>{"1234... (2 more bytes)", "a", "b", "c"}));
  EXPECT_EQ(shortened(args, {3, 9, 100}),
            (std::vector<std::string>{"123456", "a", "... (2 more arguments)"}));
  EXPECT_EQ(shortened(args, {9, 9, 6}), (std::vector<std::string>{"123456", "... (3 more arguments)"}));
}

}  // namespace
}  // namespace patronus::activity::ledger_test
