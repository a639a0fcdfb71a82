// The events of a node repeat what it did. An input that is no event is noticed.
#include "sim/checkers/replay.h"

#include <gtest/gtest.h>

#include <utility>
#include <variant>

#include "sim/world/violation.h"
#include "sim/world/world.h"

namespace patronus::sim::replay_test {
namespace {

using namespace std::chrono_literals;

class ReplayTest : public ::testing::Test {
 protected:
  ReplayTest() {
    Effects effects;
    replay_.before(now_, nullptr);
    node_.start(now_, effects);
    replay_.after(node_, effects);
    note_writes(effects);
  }
  static Boot boot() {
    Boot boot;
    boot.id = "n1";
    boot.incarnation = Incarnation{101};
    boot.peer_address = "n1:7443";
    boot.api_address = "n1:8443";
    boot.election_timeout = 500ms;
    boot.heartbeat_interval = 100ms;
    boot.seed = 5;
    return boot;
  }
  void note_writes(const Effects& effects) {
    for (const Effect& effect : effects) {
      if (const auto* write = std::get_if<Persist>(&effect)) written_ = write->id;
    }
  }
  void step(Event&& event) {
    now_.mono = now_.mono + 100ms;
    Effects effects;
    replay_.before(now_, &event);
    node_.step(now_, std::move(event), effects);
    replay_.after(node_, effects);
    note_writes(effects);
  }

  Now now_{Instant{1'000'000'000}, WallTime{1'700'000'000'000}};
  Replay replay_{boot(), "test", now_};
  Node node_{boot(), "test", now_};
  PersistId written_;
};

TEST_F(ReplayTest, EventsRepeatWhatANodeDid) {
  for (int i = 0; i < 200; ++i) EXPECT_NO_THROW(step(WriteDone{written_, 1ms}));
  EXPECT_TRUE(node_.raft().is_leader()) << "it does something";
}

TEST_F(ReplayTest, AnInputThatIsNoEventIsNoticed) {
  Effects effects;
  node_.step(now_, WriteDone{written_, 1ms}, effects);  // the replay doesn't hear of it
  const auto go_on = [&] {
    for (int i = 0; i < 200; ++i) step(Wake{});
  };
  EXPECT_THROW(go_on(), Violation);
}

TEST(ReplayOfAWorld, ChangesNothing) {
  const Outcome plain = run_world(Tape::from_decisions({}), false);
  const Outcome repeated = run_world(Tape::from_decisions({}), false, {}, true);
  EXPECT_EQ(repeated.violation, "");
  EXPECT_EQ(repeated.trace_hash, plain.trace_hash);
}

}  // namespace
}  // namespace patronus::sim::replay_test
