// Which path a site's agent uses when it has only its own probes to go by.
#include "io/programs/sdwan/site/liveness.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"

namespace patronus::ctl::agent::liveness_test {
namespace {

using namespace std::chrono_literals;

// Two lines at each end. A path's id is its own line and the peer's.
WatchedPair pair_of(const std::string& key, const std::string& selected = "a1") {
  return {key, {{"a1", "a"}, {"a2", "a"}, {"b1", "b"}, {"b2", "b"}}, selected};
}

class LivenessTest : public ::testing::Test {
 protected:
  LivenessTest() { follow({pair_of("p")}); }

  void follow(std::vector<WatchedPair> pairs) {
    pairs_ = std::move(pairs);
    liveness_.follow(pairs_, now_);
  }
  // Drops the probes of all paths whose id has one of these characters.
  void cut(const std::string& ends) {
    is_lost_ = [ends](size_t, const std::string& path) {
      return path.find_first_of(ends) != std::string::npos;
    };
  }
  void run(Duration time) {
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + 10ms) {
      while (!answers_.empty() && answers_.begin()->first + round_trip_ <= now_) {
        liveness_.answered(answers_.begin()->second, answers_.begin()->first, now_);
        answers_.erase(answers_.begin());
      }
      for (const Liveness::Probe& probe : liveness_.due(now_)) {
        ++probes_;
        if (!is_lost_(probe.place.pair, pairs_[probe.place.pair].paths[probe.place.path].id))
          answers_.emplace(now_, probe.token);
      }
      switches_ += liveness_.take_switches().size();
    }
  }
  std::string used(size_t pair = 0) const {
    const std::optional<size_t> path = liveness_.in_use(pair);
    return path ? pairs_[pair].paths[*path].id : "";
  }

  Liveness liveness_;
  std::vector<WatchedPair> pairs_;
  Instant now_ = Instant{} + 100s;
  Duration round_trip_ = 20ms;
  std::function<bool(size_t, const std::string&)> is_lost_ = [](size_t, const std::string&) { return false; };
  std::multimap<Instant, uint64_t> answers_;  // by the time of their probes
  size_t probes_ = 0;
  size_t switches_ = 0;
};

TEST_F(LivenessTest, ProbesAWorkingPathOnceASecond) {
  run(60s);
  EXPECT_EQ(probes_, 60U);
  EXPECT_EQ(used(), "a1");
}

TEST_F(LivenessTest, LeavesACutLineForTheFirstPathThatAnswers) {
  run(5'100ms);
  cut("a");
  run(1'900ms);
  EXPECT_EQ(used(), "a1");
  run(1'100ms);
  EXPECT_EQ(used(), "b1");
  run(60s);
  EXPECT_EQ(switches_, 1U);
}

TEST_F(LivenessTest, LeavesALineThatIsCutAtThePeer) {
  cut("1");
  run(3s);
  EXPECT_EQ(used(), "a2");
}

TEST_F(LivenessTest, ReturnsWhenTheSelectedPathAnswersSteadily) {
  cut("a");
  run(10s);
  cut("");
  run(6s);
  EXPECT_EQ(used(), "b1");
  run(3s);
  EXPECT_EQ(used(), "a1");
}

TEST_F(LivenessTest, StaysAwayFromALineThatKeepsFailing) {
  for (int i = 0; i < 20; ++i) {
    cut("a");
    run(5s);
    cut("");
    run(12s);
  }
  EXPECT_EQ(switches_, 3U);
  run(10s);
  EXPECT_EQ(used(), "a1");
}

TEST_F(LivenessTest, KeepsASlowPathThatLosesOneProbeInTwenty) {
  round_trip_ = 600ms;
  Random random(1);
  is_lost_ = [&](size_t, const std::string& path) { return path == "a1" && random.below(20) == 0; };
  run(1h);
  EXPECT_EQ(switches_, 0U);
}

TEST_F(LivenessTest, KeepsItsPathWhileAllAreDeadAndTakesTheFirstThatIsRepaired) {
  run(5s);
  cut("ab");
  run(60s);
  EXPECT_EQ(switches_, 0U);
  cut("a1");
  run(5s);
  EXPECT_EQ(used(), "b2");
}

TEST_F(LivenessTest, FollowsTheClusterIfThePeerNeverAnswers) {
  cut("ab");
  run(100s);
  EXPECT_EQ(used(), "a1");
  EXPECT_LT(probes_, 250U);
  follow({pair_of("p", "b2")});
  EXPECT_EQ(used(), "b2");
}

TEST_F(LivenessTest, TakesANewSelectionAtOnce) {
  run(5s);
  follow({pair_of("p", "b2")});
  EXPECT_EQ(used(), "b2");
}

TEST_F(LivenessTest, DoesNotFollowTheClusterOntoALineThatItHasFoundDead) {
  cut("a");
  run(5s);
  follow({pair_of("p", "a2")});
  run(20s);
  EXPECT_EQ(used(), "b1");
  EXPECT_EQ(switches_, 1U);
}

TEST_F(LivenessTest, FollowsTheClusterBackToARepairedLineWithinARoundTrip) {
  cut("a");
  run(5s);
  follow({pair_of("p", "b1")});
  cut("");
  run(3min);
  EXPECT_EQ(used(), "b1");
  liveness_.update(0, pair_of("p", "a1"), now_);
  run(50ms);
  EXPECT_EQ(used(), "a1");
}

TEST_F(LivenessTest, KeepsItsDetourWhenOtherPairsAndTheOrderChange) {
  cut("a");
  run(5s);
  WatchedPair reordered = pair_of("p");
  std::reverse(reordered.paths.begin(), reordered.paths.end());
  follow({pair_of("new", "b2"), reordered});
  EXPECT_EQ(used(0), "b2");
  EXPECT_EQ(used(1), "b1");
}

TEST_F(LivenessTest, WatchesItsLastPathWhileTheClusterSelectsNone) {
  follow({pair_of("p", ""), pair_of("new", "")});
  cut("a");
  run(5s);
  EXPECT_EQ(used(0), "b1");
  EXPECT_EQ(used(1), "");
}

TEST_F(LivenessTest, BeginsWithThePathOfAnEarlierProcess) {
  WatchedPair pair = pair_of("other");
  pair.used_before = "b2";
  follow({pair});
  EXPECT_EQ(used(), "b2");
  run(10s);
  EXPECT_EQ(used(), "a1");
}

TEST_F(LivenessTest, IgnoresCopiesOfAnAnswer) {
  const Instant sent = now_;
  const uint64_t token = liveness_.due(now_).at(0).token;
  cut("a");
  for (int i = 0; i < 35; ++i) {
    liveness_.answered(token, sent, now_);
    run(100ms);
  }
  EXPECT_EQ(used(), "b1");
}

TEST_F(LivenessTest, AHubStaysWithinItsRate) {
  constexpr size_t kPairs = 16'000;
  std::vector<WatchedPair> pairs;
  pairs.reserve(kPairs);
  for (size_t i = 0; i < kPairs; ++i) pairs.push_back(pair_of("spoke" + std::to_string(i)));
  follow(std::move(pairs));
  run(8s);
  EXPECT_NEAR(static_cast<double>(probes_), kPairs, 100);

  is_lost_ = [](size_t pair, const std::string& path) { return pair == 9'000 && path[1] == '1'; };
  run(11s);
  EXPECT_EQ(used(9'000), "a2");
  EXPECT_EQ(switches_, 1U);

  cut("a");
  for (int second = 0; second < 45; ++second) {
    probes_ = 0;
    run(1s);
    EXPECT_LE(probes_, kPeerProbesPerSecond + 2 * limits::kProbesPerTurn);
  }
  for (size_t i = 0; i < kPairs; ++i) ASSERT_EQ(used(i)[0], 'b') << i;
}

}  // namespace
}  // namespace patronus::ctl::agent::liveness_test
