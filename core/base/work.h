// The unit in which a node counts what its one thread does, and the budgets by which it takes turns. The
// count is deterministic, but not part of the state: it only decides when something is done.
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

// Steps of about 25 ns.
using Work = uint64_t;
inline constexpr Work kWorkPerMicrosecond = 40;

// To copy, hash or encode so many bytes.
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
  // For watchdogs. It is called in the middle of long work, so it must not use the node.
  void report_progress_to(std::function<void()> on_progress) { on_progress_ = std::move(on_progress); }

 private:
  Work done_ = 0;
  Work next_report_ = limits::kProgressWork;
  std::function<void()> on_progress_;
};

// What one kind of work may take of a turn of the event loop. The last piece may exceed it, and the next
// turns pay for that. So all kinds get equal parts of the thread, however large their pieces are.
class TurnBudget {
 public:
  // Charges the budget with all that the meter counts while this lives. Pieces may be nested.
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

  // The meter must outlive it.
  explicit TurnBudget(const WorkMeter& meter) : meter_(meter) {}

  [[nodiscard]] bool is_spent() const {
    return spent_ + (open_pieces_ > 0 ? meter_.done() - began_ : 0) >= of_turn() && !MUTANT(kEndlessTurn);
  }
  // Another turn begins.
  void renew() { spent_ = std::clamp(spent_, of_turn(), limits::kRedisWorkMax) - of_turn(); }
  // The same, without paying for earlier turns.
  void renew_in_full() { spent_ = 0; }
  [[nodiscard]] static Work of_turn() { return CEILING(kTurnWork, limits::kTurnWork); }

 private:
  const WorkMeter& meter_;
  Work spent_ = 0;
  Work began_ = 0;
  int open_pieces_ = 0;
};

}  // namespace patronus
