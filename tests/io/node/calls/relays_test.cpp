// Which requests wait for other nodes, and for whom this node answers.
#include "io/node/calls/relays.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "io/node/limits.h"

namespace patronus::relays_test {
namespace {

constexpr Instant kLate{100};

TEST(Relays, OnlyTheRequestedNodeAnswers) {
  Relays relays;
  ASSERT_TRUE(relays.begin(1, "b", "user", 10, {}, kLate));
  EXPECT_FALSE(relays.end(1, "c"));
  EXPECT_FALSE(relays.end(2, "b"));
  EXPECT_TRUE(relays.end(1, "b"));
  EXPECT_FALSE(relays.end(1, "b")) << "there is one answer";
}

TEST(Relays, RequestsExpire) {
  Relays relays;
  EXPECT_EQ(relays.deadline(), Instant::never());
  ASSERT_TRUE(relays.begin(1, "b", "user", 10, {}, kLate));
  ASSERT_TRUE(relays.begin(2, "c", "user", 10, Instant{50}, Instant{200}));
  ASSERT_TRUE(relays.begin(3, "c", "user", 10, Instant{60}, Instant{300}));
  EXPECT_EQ(relays.deadline(), kLate);
  EXPECT_EQ(relays.asked_until(Instant{49}), std::set<NodeId>{"b"});
  EXPECT_EQ(relays.asked_until(Instant{50}), (std::set<NodeId>{"b", "c"}));
  EXPECT_TRUE(relays.take_late(Instant{99}).empty());
  ASSERT_EQ(relays.take_late(kLate).size(), 1U);
  const auto lost = relays.take_lost("c");
  ASSERT_EQ(lost.size(), 2U);
  EXPECT_EQ(lost[0].ticket, 2U);
  EXPECT_EQ(relays.deadline(), Instant::never());
}

TEST(Relays, OneClientLeavesSpaceForOthers) {
  Relays relays;
  uint64_t ticket = 0;
  while (relays.begin(++ticket, "b", "greedy", 1'000'000, {}, kLate)) {
  }
  EXPECT_TRUE(relays.begin(++ticket, "b", "other", 1'000'000, {}, kLate));
  EXPECT_TRUE(relays.end(1, "b"));
  EXPECT_TRUE(relays.begin(1, "b", "greedy", 100, {}, kLate));
}

TEST(Relays, AnswersForOthersAreCountedAndLimited) {
  Relays relays;
  const ConnId first = relays.admit({"b", 7, {}}).value();
  EXPECT_EQ(relays.asker(1), nullptr) << "that is a client's connection";
  ASSERT_NE(relays.asker(first), nullptr);
  for (size_t i = 1; i < limits::kRelaysServedMax; ++i) EXPECT_TRUE(relays.admit({"c", i, {}}));
  EXPECT_FALSE(relays.admit({"c", 1, {}}));
  EXPECT_EQ(relays.take_asker(first).ticket, 7U);
  EXPECT_EQ(relays.asker(first), nullptr);
  EXPECT_TRUE(relays.admit({"c", 1, {}}));
}

}  // namespace
}  // namespace patronus::relays_test
