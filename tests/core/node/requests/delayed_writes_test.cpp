// A follower's writes that wait at the leader for scripts. No process answers here, so each script runs until
// it is ended.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "core/node/scripts/limits.h"
#include "tests/core/node/small_cluster.h"

namespace patronus::delayed_writes_test {

using std::chrono::seconds;

class DelayedWrites : public ::testing::Test {
 protected:
  DelayedWrites() {
    while (cluster_["b"].store().version() < protocol::kPrevious) cluster_.pass(seconds(1));
  }
  // The result of the last one is watched. Its node's own patience is 30 seconds.
  void send_scripts(int count) {
    std::string packed;
    redis::pack(packed, {"eval", "while true do end", "0"});
    for (int i = 0; i < count; ++i)
      EXPECT_EQ(cluster_.write("b", RedisOp{"app", true, 2, {{0, Blob(packed)}}}), std::nullopt);
  }

  test::SmallCluster cluster_;
};

TEST_F(DelayedWrites, AWriteWaitsBeyondItsDeadlineWhileTheLeaderWorksTowardsIt) {
  send_scripts(8);
  cluster_.pass(seconds(35));
  EXPECT_EQ(cluster_.outcome(), std::nullopt);
  cluster_.pass(seconds(10));
  EXPECT_EQ(cluster_.outcome(), Outcome::kOk);
}

TEST_F(DelayedWrites, ANodeThatIsCutOffWaitsNoLongerThanUsual) {
  send_scripts(20);
  cluster_.disconnect("b");
  cluster_.pass(seconds(30));
  EXPECT_EQ(cluster_.outcome(), Outcome::kMaybeApplied);
}

TEST_F(DelayedWrites, TheWaitHasAnEnd) {
  send_scripts(40);
  cluster_.pass(seconds(30) + limits::kWriteDelayMax);
  EXPECT_EQ(cluster_.outcome(), Outcome::kMaybeApplied);
}

}  // namespace patronus::delayed_writes_test
