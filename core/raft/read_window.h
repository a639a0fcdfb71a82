// Paces the requests that confirm linearizable reads: a leader's rounds of heartbeats, or a follower's
// ReadIndex requests. A read needs a request that began after the read arrived. With a short round trip, one
// request is in flight, and new reads are batched for the next request. With a long round trip, requests are
// pipelined at a fraction of the round trip, so that a read doesn't wait for two round trips.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus {

class ReadWindow {
 public:
  // The number of requests in flight.
  size_t size() const { return in_flight_.size(); }
  bool has(uint64_t number) const {
    return !in_flight_.empty() && in_flight_.front().number <= number && number <= in_flight_.back().number;
  }
  // The earliest time at which another request may begin.
  Instant opens_at() const {
    if (in_flight_.empty()) return Instant{};
    if (quickest_ < limits::kFarRoundTrip || size() >= limits::kReadQuestionsMax) return Instant::never();
    return in_flight_.back().began + quickest_ / limits::kReadQuestionsPerRoundTrip;
  }

  // Numbers must rise.
  void begin(Instant now, uint64_t number) { in_flight_.push_back({number, now}); }
  // A response also confirms all earlier requests, since their reads began even earlier.
  void answered(Instant now, uint64_t number) {
    while (!in_flight_.empty() && in_flight_.front().number <= number) {
      note_round_trip(now, now - in_flight_.front().began);
      in_flight_.pop_front();
    }
  }
  // Forgets all requests in flight.
  void clear() { in_flight_.clear(); }

 private:
  struct InFlight {
    uint64_t number;
    Instant began;
  };

  // Tracks the minimum of recent round trips, because under load most responses also wait for a CPU.
  void note_round_trip(Instant now, Duration took) {
    if (took > quickest_ && now < quickest_until_) return;
    quickest_ = took;
    quickest_until_ = now + limits::kNearMemory;
  }

  std::deque<InFlight> in_flight_;
  Duration quickest_{};
  Instant quickest_until_;
};

}  // namespace patronus
