// The node that runs a restore: although the log loses, refuses and reorders writes, the restore finishes,
// and each piece is staged once and in order. If it can't finish, it reports why and drops what was staged.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/state/restore/staging.h"
#include "io/contract/limits.h"
#include "io/services/backups/restore_run.h"

namespace patronus::test::restore_run_test {
namespace {

using Stage = RestoreRun::Stage;
using namespace std::chrono_literals;

// A source of pieces, and a log in which writes take effect at once, late, twice or never.
class World {
 public:
  explicit World(size_t pieces) {
    for (size_t i = 0; i < pieces; ++i) {
      std::string row;
      put_staged(row, {"a", std::to_string(1000 + i), "", "value"});
      EXPECT_TRUE(sum.add(row));
      source.push_back(row);
    }
  }
  BeginRestoreOp begin() const { return {"r", Index{9}, 8, {{1, 2}}, sum.rows}; }
  FinishRestoreOp finish() const { return {"r", sum.rows, sum.hash, true}; }

  WriteResult apply(const WriteOp& write) {
    const auto& op = std::get<RestoreOp>(write);
    ++index;
    if (const auto* finishing = std::get_if<FinishRestoreOp>(&op)) {
      WriteResult result;
      result.outcome = staging.may_finish(*finishing);
      if (result.outcome == Outcome::kOk && staging.last()->stage == RestoreStage::kStaging) {
        staging.finish(Index{index}, stamp, {});
        ++finished;
      }
      return result;
    }
    return staging.apply(op, "", Index{index}, stamp, protocol::kNewest, limits::kStateBytesMax, 1);
  }
  // Without `marks_end`, an empty piece after the last one marks the end.
  void feed(RestoreRun& run, size_t rows_max = 1, bool marks_end = true) {
    if (!run.wants_piece()) return;
    run.asked_for_piece();
    EXPECT_FALSE(run.wants_piece()) << "one at a time";
    std::string rows;
    size_t count = 0;
    for (; count < rows_max && read < source.size(); ++count) rows += source[read++];
    run.piece(Blob(std::move(rows)), count, count == 0 || (marks_end && read == source.size()), now);
  }

  std::vector<std::string> source;
  StagedSum sum;
  Staging staging;
  Stamp stamp{1000, 1000};
  Instant now{1'000'000'000};
  uint64_t index = 0;
  size_t read = 0;
  uint64_t finished = 0;
};

WriteResult of(Outcome outcome) {
  WriteResult result;
  result.outcome = outcome;
  return result;
}

RC_GTEST_PROP(RestoreRun, FinishesAlthoughTheLogRefusesAndLosesWrites, (uint64_t seed)) {
  Random random(seed);
  World world(random.below(12));
  RestoreRun run(world.begin(), world.finish(), world.now);
  std::vector<RestoreRun::Write> under_way;
  size_t most = 0;
  for (int steps = 0; !run.is_over(); ++steps) {
    RC_ASSERT(steps < 20'000);
    const size_t rows_max = 1 + random.below(3);
    world.feed(run, rows_max, random.below(2) == 0);
    while (auto write = run.next_write(world.now)) under_way.push_back(std::move(*write));
    most = std::max(most, under_way.size());
    if (under_way.empty()) {
      if (run.is_over() || run.wants_piece()) continue;
      RC_ASSERT(run.deadline() != Instant::never());
      world.now = std::max(world.now, run.deadline());
      continue;
    }
    // The writes reach the log in random order.
    const auto at = under_way.begin() + static_cast<std::ptrdiff_t>(random.below(under_way.size()));
    const RestoreRun::Write write = std::move(*at);
    under_way.erase(at);
    static constexpr Outcome kRefusals[] = {Outcome::kBusy, Outcome::kNoLeader, Outcome::kFull};
    const bool is_lost = random.below(6) == 0;
    WriteResult answer = random.below(4) == 0 ? of(kRefusals[random.below(3)]) : world.apply(write.op);
    if (is_lost) answer = of(Outcome::kMaybeApplied);
    world.now = world.now + 1ms;
    run.answered(write.ticket, answer, world.now);
  }
  RC_ASSERT(run.stage() == Stage::kDone);
  RC_ASSERT(world.finished == 1);
  RC_ASSERT(run.rows_staged() == world.sum.rows);
  RC_ASSERT(world.staging.last()->hash == world.sum.hash);
  RC_ASSERT(most <= limits::kRestoreWindow);
}

class RestoreRunTest : public ::testing::Test {
 protected:
  // Applies all writes at once until there is nothing left to do.
  void settle() {
    for (bool moved = true; moved;) {
      moved = run.wants_piece();
      world.feed(run);
      while (const auto write = run.next_write(world.now)) {
        run.answered(write->ticket, world.apply(write->op), world.now);
        moved = true;
      }
    }
  }
  std::vector<RestoreRun::Write> writes() {
    std::vector<RestoreRun::Write> all;
    while (auto write = run.next_write(world.now)) all.push_back(std::move(*write));
    return all;
  }

  World world{3};
  RestoreRun run{world.begin(), world.finish(), world.now};
};

TEST_F(RestoreRunTest, ASelectionIsRenewedWhileNoRowsAreFoundAndWhileTheNodePrepares) {
  BeginRestoreOp begin = world.begin();
  begin.selection = {{"a", "a"}};
  run = RestoreRun(begin, world.finish(), world.now);
  const auto expect_renewal = [&] {
    const RestoreRun::Write write = run.next_write(world.now).value();
    EXPECT_EQ(write.op, WriteOp(begin));
    run.answered(write.ticket, world.apply(write.op), world.now);
  };
  expect_renewal();
  run.piece({}, 0, false, world.now);
  EXPECT_TRUE(writes().empty());
  world.now = world.now + limits::kRestoreRenewal;
  run.piece({}, 0, false, world.now);
  expect_renewal();
  run.set_preparing(true);
  settle();
  for (const bool is_preparing : {true, false}) {
    EXPECT_EQ(run.stage(), Stage::kStaging);
    world.now = run.deadline();
    run.set_preparing(is_preparing);
    expect_renewal();
  }
  settle();
  EXPECT_EQ(run.stage(), Stage::kDone);
}

TEST_F(RestoreRunTest, OnlyTheFirstAndTheLastWriteAreTheUsers) {
  std::vector<bool> for_user;
  while (!run.is_over()) {
    world.feed(run);
    while (const auto write = run.next_write(world.now)) {
      for_user.push_back(write->for_user);
      run.answered(write->ticket, world.apply(write->op), world.now);
    }
  }
  EXPECT_EQ(for_user, (std::vector<bool>{true, false, false, false, true}));
}

TEST_F(RestoreRunTest, AnEmptySnapshotIsRestoredToo) {
  world = World(0);
  run = RestoreRun(world.begin(), world.finish(), world.now);
  settle();
  EXPECT_EQ(run.stage(), Stage::kDone);
  EXPECT_EQ(world.finished, 1U);
}

TEST_F(RestoreRunTest, AnotherRestoreInProgressIsNotDisturbed) {
  ASSERT_EQ(world.apply(BeginRestoreOp{"other", Index{1}, 1, {{1, 2}}, 5}).outcome, Outcome::kOk);
  settle();
  EXPECT_EQ(run.stage(), Stage::kFailed);
  EXPECT_EQ(run.failure()->outcome, Outcome::kRestoreUnderWay);
  EXPECT_EQ(world.staging.last()->begun.id, "other");
  EXPECT_EQ(world.staging.last()->stage, RestoreStage::kStaging);
}

TEST_F(RestoreRunTest, RowsOfAnEarlierRestoreAreDroppedFirst) {
  ASSERT_EQ(world.apply(BeginRestoreOp{"other", Index{1}, 1, {{1, 2}}, 1'000}).outcome, Outcome::kOk);
  const size_t pieces = 3 * limits::kStagedPiecesDroppedPerApplyMax;
  for (uint64_t i = 1; i <= pieces; ++i) {
    std::string row;
    put_staged(row, {"a", std::to_string(1000 + i), "", ""});
    ASSERT_EQ(world.apply(StageRowsOp{"other", i, Blob(row)}).outcome, Outcome::kOk);
  }
  world.stamp.lease_ms += 3'600'000;
  settle();
  EXPECT_EQ(run.stage(), Stage::kDone);
}

TEST_F(RestoreRunTest, ADamagedSourceDropsTheStagedRows) {
  run.answered(writes().at(0).ticket, world.apply(world.begin()), world.now);
  world.feed(run);
  for (const auto& write : writes()) run.answered(write.ticket, world.apply(write.op), world.now);
  ASSERT_TRUE(run.wants_piece());
  run.asked_for_piece();
  run.source_failed("the disk is gone", world.now);
  EXPECT_EQ(run.stage(), Stage::kDiscarding);
  settle();
  EXPECT_EQ(run.stage(), Stage::kFailed);
  EXPECT_EQ(run.failure()->reason, "the disk is gone");
  EXPECT_EQ(world.staging.last()->stage, RestoreStage::kAbandoned);
  EXPECT_EQ(world.staging.bytes(), 0U);
  EXPECT_EQ(world.finished, 0U);
}

TEST_F(RestoreRunTest, ARefusalIsExplainedAndOnlyOwnStagedRowsAreDropped) {
  const std::pair<Outcome, std::string> refusals[] = {{Outcome::kRestoreUnderWay, "another restore"},
                                                      {Outcome::kNotFound, "another restore"},
                                                      {Outcome::kRestoreOver, "aborted"},
                                                      {Outcome::kMismatch, "does not match the snapshot"},
                                                      {Outcome::kQuotaExceeded, "quota"},
                                                      {Outcome::kUnauthorized, "session"},
                                                      {Outcome::kForbidden, "administrator"}};
  for (const auto& [outcome, reason] : refusals) {
    for (const bool has_begun : {false, true}) {
      world = World(3);
      run = RestoreRun(world.begin(), world.finish(), world.now);
      if (has_begun) run.answered(writes().at(0).ticket, world.apply(world.begin()), world.now);
      if (has_begun) world.feed(run);
      run.answered(writes().at(0).ticket, of(outcome), world.now);
      EXPECT_EQ(run.failure().value().outcome, outcome);
      EXPECT_NE(run.failure()->reason.find(reason), std::string::npos) << run.failure()->reason;
      const bool drops = has_begun && reason != "another restore";
      EXPECT_EQ(run.stage(), drops ? Stage::kDiscarding : Stage::kFailed) << reason;
      EXPECT_EQ(writes().size(), drops ? 1U : 0U) << reason;
    }
  }
}

TEST_F(RestoreRunTest, PausesGrowUntilASuccessAndPatienceCountsFromIt) {
  const auto pause_after_refusal = [&] {
    run.answered(writes().at(0).ticket, of(Outcome::kNoLeader), world.now);
    const Instant refused_at = std::exchange(world.now, run.deadline());
    EXPECT_FALSE(run.next_write(world.now - 1ns));
    return world.now - refused_at;
  };
  for (int i = 0; i < 7; ++i)
    EXPECT_EQ(pause_after_refusal(), std::min(limits::kRestoreRetryMin * (1 << i), limits::kRestoreRetryMax));
  run.answered(writes().at(0).ticket, world.apply(world.begin()), world.now);
  const Instant end_of_patience = world.now + limits::kRestorePatience;
  world.feed(run);
  EXPECT_EQ(pause_after_refusal(), limits::kRestoreRetryMin);
  while (world.now < end_of_patience) ASSERT_GT(pause_after_refusal(), 0ns);
  EXPECT_EQ(world.now, end_of_patience);
  for (const uint64_t pieces_left : {2U, 2U, 0U}) {
    const RestoreRun::Write drop = writes().at(0);
    EXPECT_EQ(std::get<DropStagedOp>(std::get<RestoreOp>(drop.op)), (DropStagedOp{"r", false}));
    EXPECT_FALSE(drop.for_user);
    WriteResult dropped;
    dropped.number = pieces_left;
    run.answered(drop.ticket, dropped, world.now);
  }
  EXPECT_EQ(run.stage(), Stage::kFailed);
}

TEST_F(RestoreRunTest, ARestoreWithoutProgressIsAbandoned) {
  settle();
  run = RestoreRun(world.begin(), world.finish(), world.now);
  const Instant began = world.now;
  while (!run.is_over() && world.now - began < 10 * limits::kRestorePatience) {
    for (const auto& write : writes()) run.answered(write.ticket, of(Outcome::kNoLeader), world.now);
    world.now = std::max(world.now + 1ms, std::min(run.deadline(), world.now + 1s));
  }
  EXPECT_EQ(run.stage(), Stage::kFailed);
  EXPECT_GE(world.now - began, limits::kRestorePatience);
  EXPECT_LE(world.now - began, limits::kRestorePatience + 2 * limits::kRestoreDiscardPatience);
  EXPECT_EQ(run.deadline(), Instant::never());
}

TEST_F(RestoreRunTest, ReportsAnUnconfirmedLastEntry) {
  while (run.stage() != Stage::kFinishing) {
    world.feed(run);
    for (const auto& write : writes()) run.answered(write.ticket, world.apply(write.op), world.now);
  }
  while (run.stage() == Stage::kFinishing) {
    for (const auto& write : writes()) run.answered(write.ticket, of(Outcome::kMaybeApplied), world.now);
    world.now = world.now + 500ms;
  }
  EXPECT_EQ(run.failure()->outcome, Outcome::kMaybeApplied);
  EXPECT_NE(run.failure()->reason.find("may or may not have been committed"), std::string::npos);
}

}  // namespace
}  // namespace patronus::test::restore_run_test
