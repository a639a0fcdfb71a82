// Requested leadership transfers: the node asks the leader repeatedly until the log shows the new leader, or
// the request is refused or too late.
#include "core/node/limits.h"
#include "core/node/transfer_requests.h"

#include <gtest/gtest.h>

namespace patronus::pending_transfers_test {
namespace {

using namespace std::chrono_literals;

const Instant kBegan{1'000'000'000};

ClientTransfer wish(uint64_t request, const NodeId& target = {}) {
  return {RequestId{request}, target, "user u", kBegan + 10s};
}

class PendingTransfersTest : public ::testing::Test {
 protected:
  PendingTransfersTest() { pending.set_boot(3); }
  PendingTransfers pending;
};

TEST_F(PendingTransfersTest, AsksAtOnceAndThenAtAnInterval) {
  pending.add(wish(1), "a", Term{5}, kBegan);
  EXPECT_EQ(pending.deadline(), kBegan);
  const auto ticket = pending.take_due("a", Term{5}, kBegan);
  ASSERT_TRUE(ticket);
  EXPECT_EQ(*ticket >> limits::kSequenceBitsPerBoot, 3U);
  EXPECT_FALSE(pending.take_due("a", Term{5}, kBegan));
  EXPECT_EQ(pending.deadline(), kBegan + limits::kTransferRetry);
  EXPECT_EQ(pending.take_due("a", Term{5}, kBegan + limits::kTransferRetry), ticket);
}

TEST_F(PendingTransfersTest, AnyOtherLeaderSatisfiesARequestWithoutATarget) {
  pending.add(wish(1), "a", Term{5}, kBegan);
  EXPECT_FALSE(pending.take_satisfied("a", Term{5}));
  EXPECT_FALSE(pending.take_satisfied("a", Term{6})) << "the same one again";
  EXPECT_FALSE(pending.take_satisfied("b", Term{4})) << "an entry of former times";
  // The leader is known, but its entry isn't applied yet. The node must not ask again, or wake up in a loop.
  EXPECT_FALSE(pending.take_due("b", Term{6}, kBegan));
  EXPECT_GT(pending.deadline(), kBegan);
  const auto met = pending.take_satisfied("b", Term{6});
  ASSERT_TRUE(met);
  EXPECT_EQ(met->client.request, RequestId{1});
  EXPECT_TRUE(pending.empty());
}

TEST_F(PendingTransfersTest, TheNamedTargetMustLead) {
  pending.add(wish(1, "c"), "a", Term{5}, kBegan);
  EXPECT_FALSE(pending.take_satisfied("b", Term{6}));
  EXPECT_TRUE(pending.take_due("b", Term{6}, kBegan)) << "whoever leads instead is asked to hand over";
  EXPECT_TRUE(pending.take_satisfied("c", Term{7}));
  // Also for a node that was leader before: it lost leadership in the meantime and must get it again.
  pending.add(wish(2, "a"), "a", Term{5}, kBegan);
  EXPECT_TRUE(pending.take_satisfied("a", Term{9}));
}

TEST_F(PendingTransfersTest, ARefusalEndsItOnce) {
  pending.add(wish(1), "a", Term{5}, kBegan);
  const auto ticket = pending.take_due("a", Term{5}, kBegan);
  EXPECT_FALSE(pending.resolve(*ticket + 1));
  EXPECT_TRUE(pending.resolve(*ticket));
  EXPECT_FALSE(pending.resolve(*ticket));
}

TEST_F(PendingTransfersTest, RequestsExpireAndTheirNumberIsLimited) {
  for (size_t i = 0; i < limits::kTransfersInFlightMax; ++i) {
    ASSERT_TRUE(pending.has_room());
    pending.add(wish(i), "a", Term{5}, kBegan);
  }
  EXPECT_FALSE(pending.has_room());
  EXPECT_FALSE(pending.take_expired(kBegan + 9s));
  size_t ended = 0;
  while (pending.take_expired(kBegan + 10s)) ++ended;
  EXPECT_EQ(ended, limits::kTransfersInFlightMax);
  EXPECT_EQ(pending.deadline(), Instant::never());
}

TEST_F(PendingTransfersTest, EachRequestHasItsOwnTimes) {
  ClientTransfer urgent = wish(2);
  urgent.deadline = kBegan + 2ms;
  pending.add(wish(1), "a", Term{5}, kBegan);
  pending.add(urgent, "a", Term{5}, kBegan + 1ms);
  for (const uint64_t request : {1U, 2U})
    EXPECT_EQ(pending.at(pending.take_due("a", Term{5}, kBegan + 1ms).value()).client.request.value, request);
  EXPECT_EQ(pending.deadline(), urgent.deadline);
  EXPECT_EQ(pending.take_expired(urgent.deadline).value().client.request, RequestId{2});
  EXPECT_EQ(pending.size(), 1U);
}

}  // namespace
}  // namespace patronus::pending_transfers_test
