#include "sim/world/host_clock.h"

#include <chrono>

namespace patronus::sim {

using namespace std::chrono_literals;

Instant HostClock::when_shows(Instant shown) const {
  const int64_t wanted = (shown - offset_).ns;
  const int64_t rate = 1'000'000 + rate_ppm_;
  if (rate_ppm_ == 0) return Instant{wanted};
  return Instant{(wanted / rate + 1) * 1'000'000};
}

Now HostClock::at(Instant now) const {
  const Duration time = measured(now);
  return {Instant{} + offset_ + time, WallTime{kEpochMs + time / 1ms + wall_skew_ms_}};
}

void HostClock::set_wall_right(Instant now) { wall_skew_ms_ = (now - (Instant{} + measured(now))) / 1ms; }

}  // namespace patronus::sim
