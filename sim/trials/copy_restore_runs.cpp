// Trials about a restore into a running cluster: one node writes the snapshot into the log piece by piece,
// whatever the result of each write is.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/state/restore/staged_rows.h"
#include "core/state/restore/staging.h"
#include "io/api/limits.h"
#include "io/api/restore_run.h"
#include "sim/trials/trials.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

// The snapshot that is restored, and the log that takes it: at once, late, twice or never.
class RestoreLog {
 public:
  explicit RestoreLog(uint32_t rows) {
    for (uint32_t i = 0; i < rows; ++i) {
      std::string row;
      put_staged(row, {"exam", "k" + std::to_string(100 + i), "", "a value"});
      if (!sum_.add(row)) throw Violation("files", "a key can't be staged");
      rows_.push_back(std::move(row));
    }
  }
  BeginRestoreOp begin() const { return {"mine", Index{9}, 8, {{1, 2}}, sum_.rows}; }
  FinishRestoreOp finish() const { return {"mine", sum_.rows, sum_.hash, true}; }

  WriteResult take(const RestoreOp& op) {
    ++index_;
    const auto* last = std::get_if<FinishRestoreOp>(&op);
    if (last == nullptr) return staging_.apply(op, "u1", Index{index_}, stamp_, protocol::kNewest);
    WriteResult result;
    result.outcome = staging_.may_finish(*last);
    if (result.outcome == patronus::Outcome::kOk && staging_.last()->stage == RestoreStage::kStaging) {
      staging_.finish(Index{index_}, stamp_, {});
      ++done_;
    }
    return result;
  }
  // Up to three rows at a time. The end is marked in the last piece, or in an empty one after it.
  void read_for(RestoreRun& run, Track& tape, Instant now) {
    if (!run.wants_piece()) return;
    run.asked_for_piece();
    if (run.wants_piece()) throw Violation("files", "a restore reads two pieces at a time");
    std::string piece;
    uint64_t count = 0;
    const uint32_t most = 1 + tape.choose(3);
    for (; count < most && read_ < rows_.size(); ++count) piece += rows_[read_++];
    run.piece(Blob(std::move(piece)), count, count == 0 || (read_ == rows_.size() && tape.chance(500)), now);
  }
  uint64_t done() const { return done_; }
  const Staging& staging() const { return staging_; }
  uint64_t rows() const { return sum_.rows; }

 private:
  std::vector<std::string> rows_;
  size_t read_ = 0;
  StagedSum sum_;
  Staging staging_;
  const Stamp stamp_{1'000, 1'000};
  uint64_t index_ = 0;
  uint64_t done_ = 0;
};

WriteResult restore_refused_as(patronus::Outcome outcome) {
  WriteResult result;
  result.outcome = outcome;
  return result;
}

class CopyRestoreRunTrials final : public Trials {
 public:
  using Trials::Trials;
  std::vector<Trial> all() override {
    return quick({{"a restore gets through the log", true, 120, [this] { a_restore_gets_through(); }}});
  }

 private:
  void a_restore_gets_through();
  void the_log_forgets();
  void patience_ends();
  void refusals_are_explained();
};

}  // namespace

std::unique_ptr<Trials> copy_restore_run_trials(Examination& shared) {
  return std::make_unique<CopyRestoreRunTrials>(shared);
}

void CopyRestoreRunTrials::a_restore_gets_through() {
  for (int i = 0; i < 5; ++i) the_log_forgets();
  patience_ends();
  refusals_are_explained();
}

// It refuses writes, loses responses, and receives writes in any order. The restore is woken only at the
// deadline that it gave.
void CopyRestoreRunTrials::the_log_forgets() {
  RestoreLog log(tape_.choose(12));
  Instant now{1'000'000'000};
  RestoreRun run(log.begin(), log.finish(), now);
  std::vector<RestoreRun::Write> sent;
  for (int steps = 0; !run.is_over(); ++steps) {
    expect_that(steps < 20'000, "a restore never ends");
    log.read_for(run, tape_, now);
    while (auto write = run.next_write(now)) sent.push_back(std::move(*write));
    expect_that(sent.size() <= limits::kRestoreWindow, "a restore has too many writes under way");
    if (sent.empty()) {
      if (run.is_over() || run.wants_piece()) continue;
      expect_that(run.deadline() != Instant::never(), "a restore sleeps and does not wake up");
      now = std::max(now, run.deadline());
      continue;
    }
    const auto at = std::next(sent.begin(), tape_.choose(static_cast<uint32_t>(sent.size())));
    const RestoreRun::Write write = std::move(*at);
    sent.erase(at);
    const bool is_the_users =
        std::holds_alternative<BeginRestoreOp>(write.op) || std::holds_alternative<FinishRestoreOp>(write.op);
    expect_that(write.for_user == is_the_users, "a restore writes with wrong rights");
    static constexpr patronus::Outcome kForNow[] = {patronus::Outcome::kBusy, patronus::Outcome::kNoLeader,
                                                    patronus::Outcome::kFull};
    WriteResult answer =
        tape_.chance(250) ? restore_refused_as(kForNow[tape_.choose(3)]) : log.take(write.op);
    if (tape_.chance(150)) answer = restore_refused_as(patronus::Outcome::kMaybeApplied);
    now = now + 1ms;
    run.answered(write.ticket, answer, now);
  }
  expect_that(run.stage() == RestoreRun::Stage::kDone && !run.failure() && log.done() == 1,
              "a restore through a log that forgets fails: " + (run.failure() ? run.failure()->reason : ""));
  expect_that(run.rows_staged() == log.rows() && log.staging().last()->rows == log.rows(),
              "a restore counts its rows wrongly");
}

// Pauses get longer, up to a limit, and short again after each success. In the end what was staged is
// dropped.
void CopyRestoreRunTrials::patience_ends() {
  RestoreLog log(5);
  Instant now{1'000'000'000};
  RestoreRun run(log.begin(), log.finish(), now);
  const auto refuse = [&](Duration pause) {
    const auto write = run.next_write(now);
    if (!write) fail("a restore does not try again after its pause");
    run.answered(write->ticket, restore_refused_as(patronus::Outcome::kNoLeader), now);
    expect_that(run.deadline() == now + pause && !run.next_write(now + pause - 1ns),
                "a restore does not pause for " + std::to_string(in_ms(pause)) + " ms");
    now = now + pause;
  };
  Duration pause = limits::kRestoreRetryMin;
  for (int i = 0; i < 7; ++i) {
    refuse(pause);
    pause = std::min<Duration>(2 * pause, limits::kRestoreRetryMax);
  }
  const auto begun = run.next_write(now);
  if (!begun) fail("a restore does not try again");
  run.answered(begun->ticket, log.take(begun->op), now);
  const Instant moved = now;
  log.read_for(run, tape_, now);
  refuse(limits::kRestoreRetryMin);
  std::optional<RestoreRun::Write> write;
  while (run.stage() == RestoreRun::Stage::kStaging) {
    write = run.next_write(now);
    if (run.stage() != RestoreRun::Stage::kStaging) break;
    if (write) run.answered(write->ticket, restore_refused_as(patronus::Outcome::kNoLeader), now);
    expect_that(run.deadline() > now && now - moved < 2 * limits::kRestorePatience,
                "a restore is never given up");
    now = run.deadline();
  }
  expect_that(now - moved == limits::kRestorePatience && run.stage() == RestoreRun::Stage::kDiscarding,
              "a restore is given up after " + std::to_string(in_ms(now - moved)) + " ms without success");
  WriteResult some_left;
  some_left.number = 2;
  for (int i = 0; i < 3; ++i) {
    if (i > 0) write = run.next_write(now);
    const auto* drop = write ? std::get_if<DropStagedOp>(&write->op) : nullptr;
    if (drop == nullptr) fail("what was staged for a restore that failed is not dropped");
    expect_that(*drop == DropStagedOp{"mine", false} && !write->for_user, "another restore is dropped");
    run.answered(write->ticket, i < 2 ? some_left : WriteResult{}, now);
  }
  expect_that(
      run.stage() == RestoreRun::Stage::kFailed && run.deadline() == Instant::never() && run.failure(),
      "a restore that has failed goes on");
}

void CopyRestoreRunTrials::refusals_are_explained() {
  struct Refused {
    patronus::Outcome outcome;
    const char* word;
    bool is_gone;  // nothing is left that could be dropped
  };
  static constexpr Refused kAll[] = {{patronus::Outcome::kRestoreUnderWay, "another restore", true},
                                     {patronus::Outcome::kNotFound, "another restore", true},
                                     {patronus::Outcome::kRestoreOver, "given up", false},
                                     {patronus::Outcome::kMismatch, "not what the snapshot holds", false},
                                     {patronus::Outcome::kQuotaExceeded, "quota", false},
                                     {patronus::Outcome::kUnauthorized, "session", false},
                                     {patronus::Outcome::kForbidden, "administrator", false}};
  const Instant now{1'000'000'000};
  for (const Refused& refused : kAll) {
    for (const bool has_begun : {false, true}) {
      RestoreLog log(3);
      RestoreRun run(log.begin(), log.finish(), now);
      auto write = run.next_write(now);
      if (has_begun && write) {
        run.answered(write->ticket, log.take(write->op), now);
        log.read_for(run, tape_, now);
        write = run.next_write(now);
      }
      if (!write) fail("a restore writes nothing");
      run.answered(write->ticket, restore_refused_as(refused.outcome), now);
      const std::string reason = run.failure() ? run.failure()->reason : "nothing";
      expect_that(reason.find(refused.word) != std::string::npos,
                  std::string("a restore fails because of '") + refused.word + "' and says: " + reason);
      expect_that(run.is_over() == (refused.is_gone || !has_begun) &&
                      run.next_write(now).has_value() != run.is_over(),
                  "a restore that was refused leaves something, or drops what isn't there: " + reason);
    }
  }
}

}  // namespace patronus::sim
