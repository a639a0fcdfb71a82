// Which followers are offered a snapshot, and how they fetch it.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/snapshot/fetch.h"
#include "core/snapshot/limits.h"
#include "core/snapshot/offers.h"
#include "tests/mutant_guard.h"

namespace patronus::snapshot_exchange_test {
namespace {

using namespace std::chrono_literals;
using test::MutantGuard;

constexpr Instant kStart{1'000'000'000};
constexpr Snapshot kState{Index{50}, 0xabc, 3 * limits::kTransferPartBytes + 100};

TEST(SnapshotOffers, ASnapshotIsMadeWhenNoneIsUsable) {
  SnapshotOffers offers;
  ASSERT_TRUE(offers.begin_making(kStart, Index{40}));
  EXPECT_FALSE(offers.begin_making(kStart, Index{40})) << "it is being made";
  EXPECT_FALSE(offers.offer_to("b", kStart, Index{40}));
  offers.made(kStart, kState);
  EXPECT_FALSE(offers.begin_making(kStart, Index{50})) << "the log goes on after it";
  EXPECT_TRUE(offers.begin_making(kStart, Index{51})) << "something is missing between it and the log";
  EXPECT_FALSE(offers.offer_to("b", kStart, Index{51}));
}

TEST(SnapshotOffers, AFailedSnapshotIsRetriedLater) {
  SnapshotOffers offers;
  ASSERT_TRUE(offers.begin_making(kStart, Index{40}));
  offers.made(kStart, std::nullopt);
  EXPECT_FALSE(offers.begin_making(kStart + limits::kSnapshotRetry - 1ms, Index{40}));
  EXPECT_TRUE(offers.begin_making(kStart + limits::kSnapshotRetry, Index{40}));
}

TEST(SnapshotOffers, EachMemberGetsOffersAtIntervals) {
  SnapshotOffers offers;
  ASSERT_TRUE(offers.begin_making(kStart, Index{40}));
  offers.made(kStart, kState);
  EXPECT_EQ(offers.offer_to("b", kStart, Index{40}), kState);
  EXPECT_FALSE(offers.offer_to("b", kStart + limits::kSnapshotOfferInterval - 1ns, Index{40}));
  EXPECT_EQ(offers.offer_to("c", kStart + 10ms, Index{40}), kState);
  EXPECT_EQ(offers.offer_to("b", kStart + limits::kSnapshotOfferInterval, Index{40}), kState);
  EXPECT_EQ(offers.waiting(), (std::vector<NodeId>{"b", "c"}));
  offers.done("b");
  EXPECT_EQ(offers.waiting(), std::vector<NodeId>{"c"});
  EXPECT_EQ(offers.held_after(kStart + limits::kSnapshotOfferInterval), kState.index);
}

TEST(SnapshotOffers, ANewSnapshotIsOfferedAtOnce) {
  SnapshotOffers offers;
  for (const Snapshot& snapshot : {kState, Snapshot{Index{60}, kState.hash, 100}}) {
    ASSERT_TRUE(offers.begin_making(kStart, snapshot.index));
    offers.made(kStart, snapshot);
    EXPECT_EQ(offers.offer_to("b", kStart, snapshot.index), snapshot);
  }
}

TEST(SnapshotOffers, TheLogAfterASnapshotIsKeptWhileItIsUsed) {
  SnapshotOffers offers;
  EXPECT_FALSE(offers.held_after(kStart));
  ASSERT_TRUE(offers.begin_making(kStart, Index{40}));
  offers.made(kStart, kState);
  EXPECT_FALSE(offers.held_after(kStart)) << "nobody knows of it";
  ASSERT_TRUE(offers.offer_to("b", kStart, Index{40}));
  EXPECT_EQ(offers.held_after(kStart + limits::kSnapshotHold - 1ms), Index{50});
  EXPECT_FALSE(offers.held_after(kStart + limits::kSnapshotHold));
  offers.fetched(Snapshot{kState.index, 1, kState.bytes}, kStart + limits::kSnapshotHold);
  EXPECT_FALSE(offers.held_after(kStart + limits::kSnapshotHold)) << "that was another one";
  offers.fetched(kState, kStart + limits::kSnapshotHold);
  EXPECT_EQ(offers.held_after(kStart + 2 * limits::kSnapshotHold - 1ns), Index{50});
  EXPECT_FALSE(offers.held_after(kStart + 2 * limits::kSnapshotHold));
  EXPECT_EQ(offers.waiting(), std::vector<NodeId>{"b"});
  offers.done("b");
  EXPECT_FALSE(offers.held_after(kStart + limits::kSnapshotHold)) << "who needed it has got it";
}

class Fetch : public ::testing::Test {
 protected:
  // All requested parts arrive and are kept.
  void serve(std::vector<uint64_t> offsets, Instant now) {
    for (const uint64_t offset : offsets) {
      ASSERT_TRUE(fetch_.arrived(fetch_.snapshot(), offset, size_of(offset)));
      fetch_.kept(offset, now);
    }
  }
  static size_t size_of(uint64_t offset) {
    return std::min<uint64_t>(limits::kTransferPartBytes, kState.bytes - offset);
  }

  SnapshotFetch fetch_;
};

TEST_F(Fetch, RequestsPartsUntilAllAreWritten) {
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  const std::vector<uint64_t> asked = fetch_.due(kStart);
  EXPECT_EQ(asked.size(), std::min<size_t>(4, limits::kSnapshotPartsInFlight));
  EXPECT_TRUE(fetch_.due(kStart).empty()) << "no more than a few at a time";
  EXPECT_FALSE(fetch_.is_whole());
  serve(asked, kStart);
  EXPECT_TRUE(fetch_.due(kStart).empty());
  EXPECT_TRUE(fetch_.is_whole());
  EXPECT_EQ(fetch_.bytes_kept(), kState.bytes);
}

// A part counts against the window until it is on the disk. The latest part of each window arrives first.
TEST_F(Fetch, RequestsOneMorePartForEachThatIsWritten) {
  constexpr uint64_t kPart = limits::kTransferPartBytes;
  constexpr uint64_t kParts = limits::kSnapshotPartsInFlight + 5;
  const Snapshot large{Index{50}, 1, kParts * kPart};
  ASSERT_TRUE(fetch_.offered(large, "a", Index{10}, kStart));
  std::vector<uint64_t> asked = fetch_.due(kStart);
  ASSERT_EQ(asked.size(), limits::kSnapshotPartsInFlight);
  for (uint64_t written = 1; written <= kParts; ++written) {
    EXPECT_FALSE(fetch_.is_whole());
    const uint64_t offset = asked.back();
    asked.pop_back();
    ASSERT_TRUE(fetch_.arrived(large, offset, kPart));
    EXPECT_TRUE(fetch_.due(kStart).empty());
    fetch_.kept(offset, kStart);
    fetch_.kept(offset, kStart);
    EXPECT_EQ(fetch_.bytes_kept(), written * kPart) << "a part counts once";
    const uint64_t next = written + limits::kSnapshotPartsInFlight - 1;
    ASSERT_EQ(fetch_.due(kStart), std::vector<uint64_t>(next < kParts ? 1 : 0, next * kPart));
    if (next < kParts) asked.push_back(next * kPart);
  }
  EXPECT_TRUE(fetch_.is_whole());
}

TEST_F(Fetch, OnlyRequestedPartsAreWritten) {
  EXPECT_FALSE(fetch_.under_way() || fetch_.is_whole());
  EXPECT_EQ(fetch_.deadline(), Instant::never());
  EXPECT_FALSE(fetch_.arrived(kState, 0, limits::kTransferPartBytes));
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  EXPECT_FALSE(fetch_.arrived(kState, 0, limits::kTransferPartBytes)) << "nobody has asked yet";
  ASSERT_FALSE(fetch_.due(kStart).empty());
  EXPECT_FALSE(fetch_.arrived(kState, 0, limits::kTransferPartBytes - 1)) << "of another size";
  EXPECT_FALSE(fetch_.arrived(kState, 0, limits::kTransferPartBytes + 1));
  EXPECT_FALSE(fetch_.arrived(kState, 1, limits::kTransferPartBytes)) << "at another offset";
  Snapshot other = kState;
  ++other.hash;
  EXPECT_FALSE(fetch_.arrived(other, 0, limits::kTransferPartBytes)) << "of another one";
  EXPECT_TRUE(fetch_.arrived(kState, 0, limits::kTransferPartBytes));
  EXPECT_FALSE(fetch_.arrived(kState, 0, limits::kTransferPartBytes)) << "a second time";
  EXPECT_EQ(fetch_.bytes_kept(), 0U) << "it is on its way to the disk";
}

// Scenario 28: a lost part is requested again.
TEST_F(Fetch, ALostPartIsRequestedAgain) {
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  const std::vector<uint64_t> asked = fetch_.due(kStart);
  EXPECT_EQ(fetch_.deadline(), kStart + limits::kSnapshotPartRetry);
  EXPECT_TRUE(fetch_.due(kStart + limits::kSnapshotPartRetry - 1ms).empty());
  EXPECT_EQ(fetch_.due(kStart + limits::kSnapshotPartRetry), asked);
  const Instant stalled = kStart + limits::kSnapshotStallTimeout;
  EXPECT_EQ(fetch_.due(stalled - 1ns), asked);
  EXPECT_EQ(fetch_.deadline(), stalled);
}

// On a slow link, the parts wait behind each other. To request them again would only make them wait longer.
TEST_F(Fetch, NoPartIsRequestedAgainWhileOthersArrive) {
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  const std::vector<uint64_t> asked = fetch_.due(kStart);
  ASSERT_GE(asked.size(), 2U);
  const Instant later = kStart + limits::kSnapshotPartRetry - 1ms;
  serve({asked[0]}, later);
  (void)fetch_.due(later);
  EXPECT_TRUE(fetch_.due(later + limits::kSnapshotPartRetry - 1ms).empty());
  EXPECT_EQ(fetch_.deadline(), later + limits::kSnapshotPartRetry);
  SnapshotFetch impatient = fetch_;
  EXPECT_FALSE(fetch_.due(later + limits::kSnapshotPartRetry).empty());
  const MutantGuard guard("kResendOnTime");
  EXPECT_FALSE(impatient.due(later + limits::kSnapshotPartRetry - 1ms).empty());
}

TEST_F(Fetch, AStalledTransferAcceptsAnyOffer) {
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  const std::vector<uint64_t> asked = fetch_.due(kStart);
  serve({asked[0]}, kStart);
  const Snapshot newer{Index{70}, 5, 1000};
  EXPECT_FALSE(fetch_.offered(newer, "b", Index{10}, kStart + 1s)) << "the one under way is coming";
  EXPECT_FALSE(fetch_.offered(kState, "b", Index{10}, kStart + 1s));
  EXPECT_EQ(fetch_.source(), "b") << "whoever has it will do";
  const Instant late = kStart + limits::kSnapshotStallTimeout;
  EXPECT_TRUE(fetch_.due(late).empty()) << "stuck";
  EXPECT_EQ(fetch_.deadline(), Instant::never());
  // Scenario 28: parts that are already here are not fetched again.
  EXPECT_TRUE(fetch_.offered(kState, "c", Index{10}, late));
  EXPECT_EQ(fetch_.bytes_kept(), limits::kTransferPartBytes);
  EXPECT_EQ(fetch_.due(late).size(), asked.size() - 1);
  const Instant later = late + limits::kSnapshotStallTimeout;
  EXPECT_FALSE(fetch_.offered(newer, "b", Index{10}, later - 1ns));
  EXPECT_TRUE(fetch_.offered(newer, "b", Index{10}, later));
  EXPECT_EQ(fetch_.snapshot(), newer);
  EXPECT_EQ(fetch_.source(), "b");
  EXPECT_EQ(fetch_.bytes_kept(), 0U);
  EXPECT_EQ(fetch_.due(later), std::vector<uint64_t>{0});
}

TEST_F(Fetch, AfterAFailedWriteTheNextTransferWaits) {
  ASSERT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart));
  fetch_.abandon(kStart + 10s);
  EXPECT_FALSE(fetch_.under_way());
  EXPECT_TRUE(fetch_.due(kStart).empty());
  EXPECT_FALSE(fetch_.offered(kState, "a", Index{10}, kStart + 9s));
  EXPECT_TRUE(fetch_.offered(kState, "a", Index{10}, kStart + 10s));
}

// Scenario 29: an outdated snapshot is not fetched.
bool an_older_state_is_fetched() {
  SnapshotFetch fetch;
  return fetch.offered(kState, "a", kState.index, kStart);
}
TEST_F(Fetch, AnOlderStateIsNotFetched) {
  EXPECT_FALSE(an_older_state_is_fetched());
  EXPECT_FALSE(fetch_.offered({Index{90}, 1, 0}, "a", Index{1}, kStart)) << "nothing in it";
  EXPECT_FALSE(fetch_.offered({Index{90}, 1, limits::kWideSnapshotBytesMax + 1}, "a", Index{1}, kStart));
  for (const uint64_t bytes : {uint64_t{1}, uint64_t{limits::kWideSnapshotBytesMax}})
    EXPECT_TRUE(SnapshotFetch().offered({Index{2}, 1, bytes}, "a", Index{1}, kStart));
  const MutantGuard guard("kFetchOlder");
  EXPECT_TRUE(an_older_state_is_fetched());
}

}  // namespace
}  // namespace patronus::snapshot_exchange_test
