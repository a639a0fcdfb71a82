// How long a history keeps its points, and in which detail. All times are in seconds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "io/storage/history/limits.h"

namespace patronus::history {

struct Level {
  int64_t step = 0;  // between two points
  int64_t kept = 0;  // after that they go to the next level
  int64_t block =
      0;  // the time that one stored block covers at most; older points are moved a block at a time
};
inline constexpr int64_t kDaySeconds = 86'400;
inline constexpr std::array<Level, 3> kLevels{{
    {1, 3'600, 900},
    {60, 2 * kDaySeconds, 900},
    {900, 30 * kDaySeconds, 14'400},
}};

// Shortens the times while the file is too large. Call it at every write.
class Retention {
 public:
  void follow(uint64_t bytes, int64_t monotonic);
  int64_t kept(size_t level) const { return kLevels[level].kept >> halvings_; }

 private:
  static constexpr int kHalvingsMax = 6;
  // Until a change has had its effect.
  static constexpr int64_t kShortenAfter = 180;
  static constexpr int64_t kExtendAfter = 3'600;

  int halvings_ = 0;
  std::optional<int64_t> changed_;
};

// Says whether ages can be trusted. If the clock has jumped forward by mistake, everything looks old, and
// would be thinned or deleted. Such mistakes are usually corrected soon.
class ClockCheck {
 public:
  // True if the clock hasn't jumped for ten minutes. Call it at every write.
  [[nodiscard]] bool is_steady(int64_t wall, int64_t monotonic);

 private:
  static constexpr int64_t kJump = 30;
  static constexpr int64_t kPatience = 600;

  int64_t offset_ = 0;
  std::optional<int64_t> steady_since_;
};

// The length of a response's steps, so that there are at most `points`.
[[nodiscard]] int64_t step_for(int64_t from, int64_t to, int64_t points);

}  // namespace patronus::history
