// How a node divides its memory, and what it does while checkpoints or its disk don't keep up.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "core/node/memory/budget.h"
#include "core/node/memory/limits.h"
#include "core/raft/limits.h"
#include "tests/core/node/lone_node.h"
#include "tests/core/state/redis_units.h"

namespace patronus::memory_test {
namespace {

using limits::kMiB;

constexpr size_t kTooLittle = 64 * kMiB;

TEST(MemoryBudget, CachesGiveWayFirstAndThenClients) {
  MemoryBudget budget(2'048 * kMiB);
  budget.set(MemoryPool::kData, 1'000 * kMiB);
  const size_t for_clients = budget.clients_max();
  EXPECT_EQ(budget.cached_log_max(), limits::kCachedLogBytesMax);
  budget.set(MemoryPool::kLogCache, budget.cached_log_max());
  budget.set(MemoryPool::kClients, for_clients);
  budget.set(MemoryPool::kCheckpoint, budget.backlog_max());
  EXPECT_EQ(budget.cached_log_max() + budget.cache_max(), 0U);
  EXPECT_EQ(budget.clients_max(), for_clients);
  budget.set(MemoryPool::kRestore, 400 * kMiB);
  EXPECT_LT(budget.clients_max(), for_clients);
}

TEST(MemoryBudget, OneThatIsTooSmallStillLetsTheNodeWork) {
  MemoryBudget budget(kTooLittle);
  budget.set(MemoryPool::kData, 1'000 * kMiB);
  EXPECT_GT(budget.needed(), budget.limit());
  EXPECT_EQ(budget.unclaimed(), 0U);
  EXPECT_GT(budget.clients_max(), limits::kRedisReplyBytesMax);
  EXPECT_EQ(budget.backlog_max(), limits::kBacklogBytesMin);
  EXPECT_TRUE(budget.has_room_to_stage(0, 32 * kMiB));
  EXPECT_FALSE(budget.has_room_to_stage(kMiB, 32 * kMiB));
}

class ShortOfMemory : public ::testing::Test {
 protected:
  ShortOfMemory() {
    for (const std::string id : {"greedy", "quiet"}) {
      const ApiToken token{id, UserRole::kOperator, {}, 0, 0, "u", id};
      (void)node_.write(BatchOp{"_tokens", {}, {{StepKind::kPut, id, Blob(encode(token)), ""}}, {}});
    }
    node_.send(Report{MemoryHeld{.limit = kTooLittle}});
  }
  std::optional<Outcome> write(const std::string& token, WriteOp op) {
    ClientWrite event;
    event.op = std::move(op);
    event.authority = Authority{"", token, UserRole::kOperator};
    const std::optional<Answer> answer = node_.ask(std::move(event));
    return answer ? std::optional(std::get<WriteResult>(*answer).outcome) : std::nullopt;
  }
  std::optional<Outcome> put(const std::string& token, size_t bytes) {
    return write(token, PutOp{token, "k", Blob(std::string(bytes, 'v')), "", {}});
  }
  size_t backlog() { return (*node_).memory().of(MemoryPool::kCheckpoint); }

  test::LoneNode node_;
};

TEST_F(ShortOfMemory, OnlyTheApplicationThatOutrunsTheCheckpointsWaits) {
  node_.holds_checkpoints = true;
  int done = 0;
  while (done < 100 && put("greedy", kMiB / 2)) ++done;
  EXPECT_GT(done, 10);
  EXPECT_LT(backlog(), limits::kBacklogBytesMin);
  std::optional<Outcome> refusal;
  for (int i = 0; i < 30 && !refusal; ++i) refusal = put("greedy", kMiB / 2);
  EXPECT_EQ(refusal, Outcome::kBusy);
  for (int i = 0; i < 100; ++i) ASSERT_EQ(put("quiet", 100), Outcome::kOk);
  const Index held = (*node_).store().applied();
  node_.holds_checkpoints = false;
  node_.take_checkpoint();
  EXPECT_GT((*node_).store().applied(), held);
}

TEST_F(ShortOfMemory, ACheckpointOfAllRowsThatWasLostIsWrittenAgain) {
  node_.holds_checkpoints = true;
  node_.damage_checkpoint();
  const Index durable = (*node_).checkpoint_applied();
  while (!node_.checkpoints.back().end) node_.take_checkpoint();
  node_.checkpoints.clear();
  node_.send(CheckpointTaken{true});
  EXPECT_EQ((*node_).checkpoint_applied(), durable);
  EXPECT_TRUE(node_.checkpoints.at(0).all);
}

TEST(Replay, WaitsForCheckpointsAsNewEntriesDo) {
  Boot boot = test::LoneNode::with_checkpoint(0);
  boot.memory_limit = kTooLittle;
  const Blob value(std::string(kMiB / 2, 'v'));
  for (uint64_t i = 1; i <= 100; ++i) {
    const Command command{{Incarnation{7}, i, i}, {}, PutOp{"n", "k", value, "", {}}};
    boot.entries.push_back({Index{i + 1}, Term{1}, EntryKind::kCommand, {}, Blob(encode_command(command))});
  }
  size_t most = 0;
  Now now{Instant{1'000'000'000}, WallTime{1}};
  Node node(std::move(boot), "test", now);
  Effects effects;
  node.start(now, effects);
  for (int turn = 0; turn < 2'000 && node.store().applied() <= Index{101}; ++turn) {
    now.mono = now.mono + std::chrono::milliseconds(10);
    Effects next;
    node.step(now, Wake{}, next);
    for (const Effect& effect : effects) {
      if (const auto* persist = std::get_if<Persist>(&effect)) node.step(now, WriteDone{persist->id}, next);
    }
    most = std::max(most, node.memory().of(MemoryPool::kCheckpoint));
    effects = std::move(next);
  }
  EXPECT_GE(most, limits::kBacklogBytesMin);
  EXPECT_LT(most, limits::kBacklogBytesMin + 2 * kMiB);
  EXPECT_GT(node.deadline(), now.mono) << "it doesn't spin meanwhile";
}

TEST(FullDisk, KeepsOutWritesButNotItsRemedies) {
  test::LoneNode node;
  node.send(Report{LogRoom{limits::kLogMarginBytes - 1}});
  const auto is_done = [&](WriteOp op) {
    const Index before = (*node).store().applied();
    ClientWrite event;
    event.op = std::move(op);
    (void)node.ask(std::move(event));
    return (*node).store().applied() > before;
  };
  const auto command = [](const std::string& text) { return RedisOp{"n", false, 2, {test::unit_of(text)}}; };
  EXPECT_FALSE(is_done(command("SET k v")));
  EXPECT_FALSE(is_done(command("DEL k; SET k v")));
  EXPECT_TRUE(is_done(command("FLUSHALL")));
  EXPECT_TRUE(is_done(DeleteOp{"n", "k", {}}));
  EXPECT_TRUE(is_done(MemberOp{RemoveNodeOp{"b", true}}));
}

}  // namespace
}  // namespace patronus::memory_test
