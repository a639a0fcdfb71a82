#include "io/programs/driver/busy_heartbeats.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/core/raft/lone_raft.h"
#include "tests/io/node/peers/peer_links_fixture.h"

namespace patronus::test::busy_heartbeats_test {
namespace {

class BusyLeader : public ::testing::Test {
 protected:
  BusyLeader() {
    links_->start(Instant{0});
    links_->dialled(1, Instant{0});
    follower_.feed(std::exchange(links_.output[1], {}));
    links_->received(1, follower_.take_output(), Instant{0});
    links_->send("b", Message{kCluster, Term{2}, Heartbeat{}});
    links_->flush(Instant{0});
    follower_.feed(std::exchange(links_.output[1], {}));
    EXPECT_EQ(follower_.take_messages().size(), 1U);
  }
  // How many heartbeats the follower gets during a turn of this length, or during many short ones that wait
  // for the disk.
  size_t heartbeats_in(Duration turn, bool waits_for_disk = false) {
    const Instant began = raft_.now().mono;
    heartbeats_.end_turn(*raft_, began, false);
    for (Duration since{}; since < turn; since += 25ms)
      waits_for_disk ? heartbeats_.end_turn(*raft_, began + since, true) : heartbeats_.check(began + since);
    follower_.feed(std::exchange(links_.output[1], {}));
    return follower_.take_messages().size();
  }

  Links links_{"a", {{"b", "b:7443"}}};
  peer::Session follower_{peer::Side::kAcceptor, identity("b"), "", Instant{0}};
  BusyHeartbeats heartbeats_{*links_};
  LoneRaft raft_;
};

TEST_F(BusyLeader, RepeatsItsHeartbeatUntilItCountsAsHung) {
  raft_->set_timing(raft_.now(), {.heartbeat = 150ms, .election = 750ms, .contact = 5s});
  EXPECT_EQ(heartbeats_in(1s), 0U) << "it doesn't lead yet";
  raft_.win();
  EXPECT_EQ(heartbeats_in(200ms), 0U);
  EXPECT_EQ(heartbeats_in(1s), 6U);
  EXPECT_EQ(heartbeats_in(60s), heartbeats_in(5s - 750ms));
  EXPECT_EQ(heartbeats_in(60s, true), heartbeats_in(60s));
}

TEST_F(BusyLeader, RepeatsNothingWithTheStandardTimeouts) {
  raft_.win();
  EXPECT_EQ(heartbeats_in(60s), 0U);
}

}  // namespace
}  // namespace patronus::test::busy_heartbeats_test
