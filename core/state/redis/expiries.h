// Parses and sets the expiry times of keys. They are in lease time, the cluster's monotonic clock, in
// milliseconds.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/state/redis/call.h"

namespace patronus::redis {

inline constexpr int64_t kMsPerSecond = 1'000;

struct ExpireOptions {
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;

  // True if the options allow the change. A key without expiry (`old_ms` is 0) counts as expiring last.
  [[nodiscard]] bool permit(int64_t old_ms, int64_t new_ms) const {
    return old_ms == 0 ? !xx && !gt : !nx && (!gt || new_ms > old_ms) && (!lt || new_ms < old_ms);
  }
};

// The unit of a time argument: seconds or milliseconds, and relative to now or to 1970.
struct TimeUnit {
  bool is_seconds = true;
  bool is_absolute = false;
};

// Parses argument `at` as an expiry time, and returns it in lease time. The result is clamped between now and
// ten years from now. The number must be positive unless `may_be_negative`.
[[nodiscard]] int64_t read_end(const Call& c, size_t at, TimeUnit unit, bool may_be_negative = false);
// Sets the key's expiry time (0: never), and detaches it from its lease. A time in the past deletes the key.
void set_end(Call& c, const Value& value, int64_t end_ms);

}  // namespace patronus::redis
