// The clocks of one simulated machine. They begin at any time, may run too fast or too slow, and the wall
// clock may be wrong.
#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace patronus::sim {

// What all wall clocks show when a run begins.
inline constexpr int64_t kEpochMs = 1'700'000'000'000;

class HostClock {
 public:
  // What the monotonic clock shows when the run begins.
  void set_offset(Duration offset) { offset_ = offset; }
  // The clocks' error in parts per million; positive: too fast.
  void set_rate(int64_t ppm) { rate_ppm_ = ppm; }
  void set_wall_skew(int64_t ms) { wall_skew_ms_ = ms; }
  int64_t wall_skew_ms() const { return wall_skew_ms_; }
  // Makes the wall clock right, also after it has run too fast or too slow.
  void set_wall_right(Instant now);

  // What the clocks show at this simulated time.
  Now at(Instant now) const;
  // The simulated time at which the monotonic clock shows `shown`, or shortly after.
  Instant when_shows(Instant shown) const;

 private:
  // The time since the run began, as this clock measures it.
  Duration measured(Instant now) const { return Duration{now.ns + now.ns / 1'000'000 * rate_ppm_}; }

  Duration offset_{};
  int64_t rate_ppm_ = 0;
  int64_t wall_skew_ms_ = 0;
};

}  // namespace patronus::sim
