#include "io/storage/history/thinning.h"

#include <algorithm>
#include <cstdlib>

namespace patronus::history {

void Retention::follow(uint64_t bytes, int64_t monotonic) {
  if (!changed_) changed_ = monotonic - kShortenAfter;
  const int64_t age = monotonic - *changed_;
  if (bytes > limits::kHistoryBytesMax && halvings_ < kHalvingsMax && age >= kShortenAfter) {
    ++halvings_;
    changed_ = monotonic;
  } else if (bytes < limits::kHistoryBytesMax / 3 && halvings_ > 0 && age >= kExtendAfter) {
    --halvings_;
    changed_ = monotonic;
  }
}

bool ClockCheck::is_steady(int64_t wall, int64_t monotonic) {
  const int64_t offset = wall - monotonic;
  if (!steady_since_ || std::abs(offset - offset_) > kJump) steady_since_ = monotonic;
  offset_ = offset;
  return monotonic - *steady_since_ >= kPatience;
}

int64_t step_for(int64_t from, int64_t to, int64_t points) {
  static constexpr int64_t kSteps[] = {1,   2,   5,     10,    15,    30,     60,     120,    300,
                                       600, 900, 1'800, 3'600, 7'200, 14'400, 21'600, 43'200, 86'400};
  const int64_t range = std::max<int64_t>(1, to - from);
  for (const int64_t step : kSteps) {
    // A range that doesn't begin with a step touches one more.
    if (range / step + 1 < points) return step;
  }
  return range / std::max<int64_t>(1, points - 2) + 1;
}

}  // namespace patronus::history
