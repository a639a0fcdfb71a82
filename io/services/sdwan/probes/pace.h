// Limits the number of probes per second. Probes that are late may follow in one burst, of at most one turn
// of the loop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "core/base/time.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {

class Pace {
 public:
  explicit Pace(size_t per_second)
      : spacing_(Duration(std::chrono::seconds(1)) / static_cast<int64_t>(per_second)),
        burst_(std::max(limits::kProbesPerTurn, per_second / 50)) {}

  size_t burst() const { return burst_; }
  bool allows(Instant now) const { return next_ <= now; }
  void sent(Instant now) {
    next_ = std::max(next_, now - spacing_ * static_cast<int64_t>(burst_)) + spacing_;
  }

 private:
  Duration spacing_;
  size_t burst_;
  Instant next_;
};

}  // namespace patronus::sdwan
