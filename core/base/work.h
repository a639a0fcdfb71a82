// Deterministic accounting of CPU time. A node counts estimated work instead of reading a clock, and gives
// each kind of work a budget per turn (one iteration of the event loop). The count is not part of the
// replicated state: it only decides when something is done.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {

// One unit of work is about 25 ns of CPU time.
using Work = uint64_t;
inline constexpr Work kWorkPerMicrosecond = 40;

// The work needed to copy, hash or encode this many bytes.
[[nodiscard]] constexpr Work work_of_bytes(size_t bytes) { return bytes / limits::kRedisBytesPerWork; }

class WorkMeter {
 public:
  void add(Work work) {
    done_ += work;
    if (done_ < next_report_) return;
    next_report_ = done_ + limits::kProgressWork;
    if (on_progress_) on_progress_();
  }
  [[nodiscard]] Work done() const { return done_; }
  // Sets a callback that shows a watchdog that long work is progressing. It is called in the middle of that
  // work, so it must not use the node.
  void report_progress_to(std::function<void()> on_progress) { on_progress_ = std::move(on_progress); }

 private:
  Work done_ = 0;
  Work next_report_ = limits::kProgressWork;
  std::function<void()> on_progress_;
};

// The work that one kind of task may do per turn of the event loop. The last task of a turn may exceed the
// budget; the excess is deducted from the next turns. So all kinds get equal shares of the thread, however
// large their tasks are.
class TurnBudget {
 public:
  // A scope guard: all work that the meter counts during its lifetime is charged to the budget. Guards may be
  // nested.
  class [[nodiscard]] Piece {
   public:
    explicit Piece(TurnBudget& budget) : budget_(budget) {
      if (budget_.open_pieces_++ == 0) budget_.began_ = budget_.meter_.done();
    }
    Piece(const Piece&) = delete;
    Piece& operator=(const Piece&) = delete;
    ~Piece() {
      if (--budget_.open_pieces_ == 0) budget_.spent_ += budget_.meter_.done() - budget_.began_;
    }

   private:
    TurnBudget& budget_;
  };

  // The meter must outlive the budget.
  explicit TurnBudget(const WorkMeter& meter) : meter_(meter) {}

  [[nodiscard]] bool is_spent() const {
    return spent_ + (open_pieces_ > 0 ? meter_.done() - began_ : 0) >= of_turn() && !MUTANT(kEndlessTurn);
  }
  // Call this when a turn begins. Any excess of earlier turns is carried over.
  void renew() { spent_ = std::clamp(spent_, of_turn(), limits::kRedisWorkMax) - of_turn(); }
  // Like renew(), but discards the excess of earlier turns.
  void renew_in_full() { spent_ = 0; }
  // The budget of one turn.
  [[nodiscard]] static Work of_turn() { return CEILING(kTurnWork, limits::kTurnWork); }

 private:
  const WorkMeter& meter_;
  Work spent_ = 0;
  Work began_ = 0;
  int open_pieces_ = 0;
};

}  // namespace patronus
