// Simulated time: a heap of events. Time jumps to the next event. If there are more events within a second
// than any load explains, that is a violation: nodes answer each other without end.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "sim/world/violation.h"

namespace patronus::sim {

class Events {
 public:
  Instant now() const { return now_; }
  void at(Instant when, std::function<void()> what) {
    size_t place = actions_.size();
    if (free_.empty()) {
      actions_.push_back(std::move(what));
    } else {
      place = free_.back();
      free_.pop_back();
      actions_[place] = std::move(what);
    }
    heap_.push({std::max(when, now_), next_++, place});
  }
  void after(Duration wait, std::function<void()> what) { at(now_ + wait, std::move(what)); }
  bool empty() const { return heap_.empty(); }
  Instant next() const { return heap_.empty() ? Instant::never() : heap_.top().when; }
  uint64_t count() const { return count_; }
  // The largest number of events within one second.
  uint64_t busiest() const { return busiest_; }

  // Runs the next event.
  void step() {
    const std::function<void()> what = std::exchange(actions_[heap_.top().place], nullptr);
    free_.push_back(heap_.top().place);
    now_ = heap_.top().when;
    heap_.pop();
    ++count_;
    if (now_ - second_ >= std::chrono::seconds(1)) {
      second_ = now_;
      in_second_ = 0;
    }
    busiest_ = std::max(busiest_, ++in_second_);
    if (in_second_ > kPerSecondMax)
      throw Violation("storm",
                      "more than " + std::to_string(kPerSecondMax) + " things happen within a second");
    what();
  }

 private:
  struct Item {
    Instant when;
    uint64_t order;  // events at the same time run in the order in which they were added
    size_t place;    // in actions_, so that the heap moves only numbers
    bool operator<(const Item& other) const {
      return when != other.when ? other.when < when : other.order < order;
    }
  };

  static constexpr uint64_t kPerSecondMax = 100'000;

  std::priority_queue<Item> heap_;
  std::vector<std::function<void()>> actions_;
  std::vector<size_t> free_;  // places in actions_
  Instant now_;
  uint64_t next_ = 0;
  uint64_t count_ = 0;
  Instant second_;  // when the current second began
  uint64_t in_second_ = 0;
  uint64_t busiest_ = 0;
};

}  // namespace patronus::sim
