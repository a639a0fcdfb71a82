// Requests that wait at a node: each is answered once, with its result or at its deadline.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <set>
#include <vector>

#include "core/base/limits.h"
#include "core/node/requests/pending_reads.h"
#include "core/node/requests/pending_writes.h"
#include "core/raft/limits.h"
#include "tests/mutant_guard.h"

namespace patronus::pending_test {
namespace {

Instant at(int64_t ms) { return Instant{0} + std::chrono::milliseconds(ms); }

PendingWrite write(uint64_t request, int64_t deadline_ms = 1000) {
  return {RequestId{request}, Blob("command"), at(deadline_ms), {}, false, Term{}};
}

ClientRead read(uint64_t request, Consistency consistency, uint64_t min_revision = 0,
                int64_t deadline_ms = 1000) {
  return {RequestId{request}, GetQuery{"n", "k"}, consistency, Index{min_revision}, at(deadline_ms)};
}
ClientRead linearizable(uint64_t request, int64_t deadline_ms = 1000) {
  return read(request, Consistency::kLinearizable, 0, deadline_ms);
}

std::vector<uint64_t> take_all_ready(PendingReads& reads, uint64_t applied) {
  std::vector<uint64_t> all;
  while (const auto one = reads.take_ready(Index{applied})) all.push_back(one->request.value);
  return all;
}

class PendingWritesTest : public ::testing::Test {
 protected:
#ifdef PATRONUS_MUTANTS
  // The active mutant is global, so every test resets it.
  void TearDown() override { set_mutant(""); }
#endif
};

TEST_F(PendingWritesTest, EachBootHasItsOwnNumbers) {
  for (uint64_t boot = 1; boot < 5; ++boot) {
    const uint64_t first = PendingWrites(boot).next_sequence();
    EXPECT_GT(first, boot << limits::kSequenceBitsPerBoot);
    EXPECT_LT(first, (boot + 1) << limits::kSequenceBitsPerBoot);
  }
}

#ifdef PATRONUS_MUTANTS
// Without the protection, two boots use the same sequence numbers, and writes of the second look repeated.
TEST_F(PendingWritesTest, TheMutantUsesNumbersTwice) {
  set_mutant("kSequenceFromZero");
  EXPECT_EQ(PendingWrites(1).next_sequence(), PendingWrites(2).next_sequence());
}
#endif

TEST_F(PendingWritesTest, AreFoundAndResolvedOnce) {
  PendingWrites writes(1);
  const uint64_t sequence = writes.next_sequence();
  writes.add(write(7));
  EXPECT_EQ(writes.find(sequence)->request, RequestId{7});
  EXPECT_EQ(writes.find(sequence + 1), nullptr);
  EXPECT_EQ(writes.resolve(sequence)->request, RequestId{7});
  EXPECT_FALSE(writes.resolve(sequence));
  EXPECT_EQ(writes.size(), 0U);
  EXPECT_EQ(writes.deadline(), Instant::never());
}

TEST_F(PendingWritesTest, AreVisitedInTheOrderOfTheirNumbers) {
  PendingWrites writes(1);
  for (uint64_t i = 0; i < 5; ++i) writes.add(write(i, 1000 - static_cast<int64_t>(i)));
  std::vector<uint64_t> seen;
  writes.for_each([&](PendingWrite& one) { seen.push_back(one.request.value); });
  EXPECT_EQ(seen, (std::vector<uint64_t>{0, 1, 2, 3, 4}));
}

TEST_F(PendingWritesTest, TheOneWhoseDeadlineIsFirstExpiresFirst) {
  PendingWrites writes(1);
  writes.add(write(1, 300));
  writes.add(write(2, 100));
  EXPECT_EQ(writes.deadline(), at(100));
  EXPECT_FALSE(writes.take_expired(at(99)));
  EXPECT_EQ(writes.take_expired(at(500))->request, RequestId{2});
  EXPECT_EQ(writes.take_expired(at(500))->request, RequestId{1});
  EXPECT_FALSE(writes.take_expired(at(500)));
}

// The oldest waiting write determines the window, even if all later ones are done: every node must remember
// the numbers in between.
TEST_F(PendingWritesTest, TheWindowBeginsWithTheOldestPendingWrite) {
  PendingWrites writes(1);
  const uint64_t first = writes.next_sequence();
  writes.add(write(1));
  while (writes.has_room(protocol::kOldest)) {
    writes.add(write(2));
    ASSERT_TRUE(writes.resolve(writes.next_sequence() - 1));
  }
  EXPECT_EQ(writes.size(), 1U);
  EXPECT_EQ(writes.resolved_below(), first);
  EXPECT_LT(writes.next_sequence() - first, limits::kWritesInFlightMax) << "within the deduplication window";
  EXPECT_GT(writes.next_sequence() - first, limits::kWritesInFlightMax / 2);
  EXPECT_TRUE(writes.has_room(protocol::kWideWindows));
  EXPECT_TRUE(writes.has_room(protocol::kOldest, true));
  EXPECT_TRUE(writes.resolve(first));
  EXPECT_TRUE(writes.has_room(protocol::kOldest));
  EXPECT_EQ(writes.resolved_below(), writes.next_sequence());
}

TEST_F(PendingWritesTest, TheirBytesAreLimitedAndFreedWhenTheyEnd) {
  PendingWrites writes(1);
  PendingWrite large = write(1);
  large.command = Blob(std::string(limits::kPendingWriteBytesMax / 4, 'x'));
  const auto fill = [&] {
    size_t count = 0;
    for (; writes.has_room(protocol::kOldest); ++count) writes.add(large);
    return count;
  };
  EXPECT_EQ(fill(), 4U);
  EXPECT_TRUE(writes.has_room(protocol::kOldest, true)) << "for the steps that they may be waiting for";
  EXPECT_TRUE(writes.resolve(writes.resolved_below()));
  EXPECT_TRUE(writes.take_expired(large.deadline));
  EXPECT_EQ(fill(), 2U);
}

RC_GTEST_PROP(PendingWritesModel, EachComesOutOnce, ()) {
  PendingWrites writes(3);
  std::set<uint64_t> waiting;
  uint64_t added = 0;
  uint64_t out = 0;
  const int steps = *rc::gen::inRange(1, 60);
  for (int i = 0; i < steps; ++i) {
    switch (*rc::gen::inRange(0, 3)) {
      case 0:
        waiting.insert(writes.next_sequence());
        writes.add(write(++added, *rc::gen::inRange(0, 100)));
        break;
      case 1: {
        if (waiting.empty()) break;
        const uint64_t one = *rc::gen::elementOf(std::vector<uint64_t>(waiting.begin(), waiting.end()));
        RC_ASSERT(writes.resolve(one).has_value());
        waiting.erase(one);
        ++out;
        break;
      }
      default: {
        const Instant now = at(*rc::gen::inRange(0, 100));
        while (const auto expired = writes.take_expired(now)) {
          RC_ASSERT(expired->deadline <= now);
          ++out;
        }
        RC_ASSERT(writes.deadline() > now);
        std::erase_if(waiting, [&](uint64_t one) { return writes.find(one) == nullptr; });
      }
    }
    RC_ASSERT(writes.size() == waiting.size());
    RC_ASSERT(added == out + writes.size());
    RC_ASSERT(writes.resolved_below() == (waiting.empty() ? writes.next_sequence() : *waiting.begin()));
  }
}

TEST(PendingReads, AStaleReadWaitsForItsRevisionOnly) {
  PendingReads reads;
  reads.add(read(1, Consistency::kStale));
  reads.add(read(2, Consistency::kStale, 5));
  EXPECT_FALSE(reads.wants_index());
  EXPECT_EQ(take_all_ready(reads, 0), std::vector<uint64_t>{1});
  EXPECT_EQ(take_all_ready(reads, 4), std::vector<uint64_t>{});
  EXPECT_EQ(take_all_ready(reads, 5), std::vector<uint64_t>{2});
  EXPECT_EQ(reads.size(), 0U);
}

TEST(PendingReads, ALinearizableReadWaitsForAnIndexAndForItToBeApplied) {
  PendingReads reads;
  reads.add(linearizable(1));
  EXPECT_TRUE(reads.wants_index());
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{});
  const uint64_t ticket = reads.ask(at(7));
  EXPECT_EQ(reads.asked_at(), at(7));
  EXPECT_FALSE(reads.wants_index());
  reads.answered(at(8), ticket, Index{9});
  EXPECT_FALSE(reads.asked());
  EXPECT_EQ(take_all_ready(reads, 8), std::vector<uint64_t>{});
  EXPECT_EQ(take_all_ready(reads, 9), std::vector<uint64_t>{1});
}

TEST(PendingReads, AreServedInTheOrderOfTheIndexesThatTheyNeed) {
  PendingReads reads;
  reads.add(read(1, Consistency::kLinearizable, 9));
  reads.add(read(2, Consistency::kLinearizable, 2));
  reads.add(read(3, Consistency::kStale, 4));
  reads.add(linearizable(4));
  reads.answered(at(1), reads.ask(at(0)), Index{5});
  EXPECT_EQ(take_all_ready(reads, 8), (std::vector<uint64_t>{3, 2, 4}));
  EXPECT_EQ(take_all_ready(reads, 9), std::vector<uint64_t>{1});
}

// A read that arrives after the question was sent must not use its answer: the answer might not cover a write
// that was acknowledged in between.
TEST(PendingReads, AReadAfterTheRequestNeedsAnotherRequest) {
  PendingReads reads;
  reads.add(linearizable(1));
  const uint64_t first = reads.ask(at(0));
  reads.add(linearizable(2));
  EXPECT_FALSE(reads.wants_index()) << "one question at a time";
  reads.answered(at(1), first, Index{3});
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{1});
  EXPECT_TRUE(reads.wants_index());
  reads.answered(at(1), reads.ask(at(1)), Index{4});
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{2});
}

// The answer to an abandoned question may come from a former leader.
TEST(PendingReads, AResponseToAnotherRequestIsIgnored) {
  PendingReads reads;
  reads.add(linearizable(1));
  const uint64_t lost = reads.ask(at(0));
  reads.drop_request();
  EXPECT_TRUE(reads.wants_index());
  reads.answered(at(1), lost, Index{1});
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{});
  const uint64_t again = reads.ask(at(1));
  EXPECT_NE(again, lost);
  reads.answered(at(1), lost, Index{1});
  EXPECT_TRUE(reads.asked());
  reads.answered(at(1), again, Index{2});
  reads.answered(at(1), again, Index{2});
  EXPECT_EQ(take_all_ready(reads, 2), std::vector<uint64_t>{1});
}

// Reads 1 to 3 each have a request under way to a far leader.
class FarReadsTest : public ::testing::Test {
 protected:
  FarReadsTest() {
    reads_.add(linearizable(9));
    reads_.answered(at(64), reads_.ask(at(0)), Index{1});
    EXPECT_TRUE(reads_.take_ready(Index{1}));
    for (int64_t i = 1; i <= 3; ++i) {
      reads_.add(linearizable(static_cast<uint64_t>(i), 1000 * i));
      tickets_.push_back(reads_.ask(at(100 + 2 * i)));
    }
  }

  PendingReads reads_;
  std::vector<uint64_t> tickets_;
};

TEST_F(FarReadsTest, AResponseServesItsOwnReadsAndEarlierOnes) {
  reads_.answered(at(170), tickets_[1], Index{5});
  EXPECT_EQ(take_all_ready(reads_, 100), (std::vector<uint64_t>{1, 2}));
  reads_.answered(at(171), tickets_[0], Index{4});
  reads_.answered(at(171), tickets_[2] + 1, Index{4});
  EXPECT_EQ(take_all_ready(reads_, 100), std::vector<uint64_t>{});
  reads_.answered(at(172), tickets_[2], Index{6});
  EXPECT_EQ(take_all_ready(reads_, 5), std::vector<uint64_t>{});
  EXPECT_EQ(take_all_ready(reads_, 6), std::vector<uint64_t>{3});
}

TEST_F(FarReadsTest, TheMutantServesLaterOnesToo) {
  const test::MutantGuard mutant("kIndexForLaterReads");
  reads_.answered(at(170), tickets_[0], Index{5});
  EXPECT_EQ(take_all_ready(reads_, 100), (std::vector<uint64_t>{1, 2, 3}));
}

TEST_F(FarReadsTest, ThoseOfLostRequestsShareTheNextOne) {
  EXPECT_EQ(reads_.take_expired(at(1000))->read.request, RequestId{1});
  reads_.drop_request();
  const uint64_t again = reads_.ask(at(1000));
  reads_.answered(at(1001), tickets_[2], Index{5});
  EXPECT_EQ(take_all_ready(reads_, 100), std::vector<uint64_t>{});
  reads_.answered(at(1064), again, Index{5});
  EXPECT_EQ(take_all_ready(reads_, 100), (std::vector<uint64_t>{2, 3}));
}

TEST(PendingReads, ExpireWithOrWithoutAnIndex) {
  PendingReads reads;
  reads.add(linearizable(1, 100));
  reads.add(read(2, Consistency::kStale, 50, 200));
  EXPECT_EQ(reads.deadline(), at(100));
  EXPECT_FALSE(reads.take_expired(at(99)));
  auto expired = reads.take_expired(at(300));
  EXPECT_EQ(expired->read.request, RequestId{1});
  EXPECT_FALSE(expired->has_index);
  EXPECT_FALSE(reads.wants_index()) << "nobody is left to ask for";
  expired = reads.take_expired(at(300));
  EXPECT_EQ(expired->read.request, RequestId{2});
  EXPECT_TRUE(expired->has_index);
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{});
}

TEST(PendingReads, AResponseForAnExpiredReadIsIgnored) {
  PendingReads reads;
  reads.add(linearizable(1, 100));
  reads.add(linearizable(2, 1000));
  const uint64_t ticket = reads.ask(at(0));
  EXPECT_TRUE(reads.take_expired(at(100)));
  reads.answered(at(1), ticket, Index{1});
  EXPECT_EQ(take_all_ready(reads, 100), std::vector<uint64_t>{2});
}

TEST(PendingReads, HaveABound) {
  PendingReads reads;
  for (size_t i = 0; i < limits::kReadsInFlightMax; ++i) {
    ASSERT_TRUE(reads.has_room());
    reads.add(linearizable(i));
  }
  EXPECT_FALSE(reads.has_room());
}

// Whatever happens in any order, each read is returned exactly once.
RC_GTEST_PROP(PendingReadsModel, EachComesOutOnce, ()) {
  PendingReads reads;
  std::set<uint64_t> waiting;
  uint64_t ticket = 0;
  uint64_t added = 0;
  const int steps = *rc::gen::inRange(1, 80);
  for (int i = 0; i < steps; ++i) {
    const auto some = *rc::gen::inRange<uint64_t>(0, 10);
    switch (*rc::gen::inRange(0, 6)) {
      case 0:
      case 1:
        waiting.insert(++added);
        reads.add(read(added, *rc::gen::element(Consistency::kStale, Consistency::kLinearizable), some,
                       *rc::gen::inRange(0, 100)));
        break;
      case 2:
        if (reads.next_request() <= at(10 * i)) ticket = reads.ask(at(10 * i));
        break;
      case 3:
        reads.answered(at(10 * i), *rc::gen::element(ticket, ticket - 1, ticket + 1, uint64_t{1}),
                       Index{some});
        break;
      case 4:
        reads.drop_request();
        break;
      default:
        while (const auto one = reads.take_ready(Index{some})) {
          RC_ASSERT(one->min_revision <= Index{some});
          RC_ASSERT(waiting.erase(one->request.value) == 1U);
        }
        if (const auto one = reads.take_expired(at(static_cast<int64_t>(some) * 10))) {
          RC_ASSERT(waiting.erase(one->read.request.value) == 1U);
        }
    }
    RC_ASSERT(reads.size() == waiting.size());
  }
  while (const auto one = reads.take_expired(at(1000)))
    RC_ASSERT(waiting.erase(one->read.request.value) == 1U);
  RC_ASSERT(waiting.empty());
  RC_ASSERT(reads.deadline() == Instant::never());
}

}  // namespace
}  // namespace patronus::pending_test
