// Times at which keys expire, as commands give them.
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

  // A key that never expires counts as one that expires last.
  [[nodiscard]] bool permit(int64_t old_ms, int64_t new_ms) const {
    return old_ms == 0 ? !xx && !gt : !nx && (!gt || new_ms > old_ms) && (!lt || new_ms < old_ms);
  }
};

// In seconds or milliseconds, from now on or since 1970.
struct TimeUnit {
  bool is_seconds = true;
  bool is_absolute = false;
};

// Reads the word as a lease time. Times of the past become the present, and those beyond ten years become
// that. Unless `may_be_negative`, the number must be above 0.
[[nodiscard]] int64_t read_end(const Call& c, size_t at, TimeUnit unit, bool may_be_negative = false);
// Lets the key end at that time instead of with its lease; 0: never. It is deleted if that time has come.
void set_end(Call& c, const Value& value, int64_t end_ms);

}  // namespace patronus::redis
