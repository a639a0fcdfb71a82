// Limits how often something may be tried: one token bucket for each key, refilled at a constant rate.
//
// A bucket is stored as the time when it will be full again (generic cell rate algorithm, ITU-T I.371). So no
// timer refills it, and a full bucket need not be stored. The table has a maximum size. When it is full, the
// least recently used buckets are examined and the fullest one is removed. So a flood of other keys weakens a
// limit only a little and never takes more memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>

#include "core/base/time.h"
#include "io/protocols/auth/limits.h"

namespace patronus::auth {

struct RateLimit {
  uint32_t burst = 10;  // tokens in a full bucket, 1 to limits::kRateLimitBurstMax
  Duration refill{};    // the time for one token, above zero, at most limits::kRateLimitRefillMax
};

// Every call takes constant time. For use on the event loop's thread only. Only the first
// limits::kRateLimitKeyBytesMax bytes of a key count.
class RateLimiter {
 public:
  explicit RateLimiter(RateLimit limit, size_t keys_max = limits::kRateLimitKeysMax);

  // Takes a token; returns false if there is none.
  [[nodiscard]] bool take(std::string_view key, Instant now);

  // Returns a token that take() gave, if the attempt should not count.
  void give_back(std::string_view key);

  // Takes a token that was spent elsewhere, even if none is left. Debt is limited to one more full bucket.
  void charge(std::string_view key, Instant now);
  // Whether more tokens were charged than there were.
  [[nodiscard]] bool is_overdrawn(std::string_view key, Instant now) const;

  // The time until take() succeeds again; zero if it would succeed now.
  [[nodiscard]] Duration retry_after(std::string_view key, Instant now) const;

  [[nodiscard]] size_t size() const { return buckets_.size(); }

 private:
  struct Bucket {
    std::string key;
    Instant full_at;
  };
  using Buckets = std::list<Bucket>;

  // The latest `full_at` of a bucket that still has a token at `now`.
  [[nodiscard]] Instant last_chance(Instant now) const;
  Bucket& bucket_of(std::string_view key, Instant now);
  void make_room(Instant now);
  void forget(Buckets::iterator bucket);

  const RateLimit limit_;
  const size_t keys_max_;
  Buckets buckets_;                                                 // the most recently used first
  std::unordered_map<std::string_view, Buckets::iterator> by_key_;  // keys point into buckets_
};

}  // namespace patronus::auth
