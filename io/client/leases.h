// Acquires locks, and keeps them and their leases alive.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "io/client/router.h"

namespace patronus::client {

// Unlike std::chrono::steady_clock, it also counts while the machine is suspended.
struct LockClock {
  using duration = std::chrono::nanoseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<LockClock>;
  [[maybe_unused]] static constexpr bool is_steady = true;
  static time_point now() {
    timespec time{};
    ::clock_gettime(CLOCK_BOOTTIME, &time);
    return time_point(std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec));
  }
};

struct HeldLock {
  std::string name;  // NAMESPACE/NAME
  std::string lease = {};
  uint64_t token = 0;
  LockClock::time_point since = {};  // when the latest successful request for the lock was sent
};

// Acquires the lock under a new lease. Waits for up to `wait`, or forever if that is nullopt; a single
// request waits for at most `poll_max`. On failure, returns the last response.
[[nodiscard]] std::expected<HeldLock, HttpReply> acquire_lock(
    const std::function<HttpReply(const Question&)>& ask, const std::string& name, std::chrono::seconds ttl,
    std::optional<Duration> wait, std::chrono::seconds poll_max);
// The request that revokes a lease. That also releases the lease's locks and removes it from their queues.
[[nodiscard]] Question end_of_lease(const std::string& lease);

enum class Renewal : uint8_t { kDone, kFailed, kLost };
[[nodiscard]] Renewal renew_lease(Router& router, const std::string& lease);
// Also returns kLost if somebody has released the lock by force.
[[nodiscard]] Renewal renew_lock(Router& router, const HeldLock& lock);

inline constexpr int kRenewalsPerTtl = 5;
// The timeout for a Renewer's requests. It leaves time for further attempts before the lease expires.
[[nodiscard]] inline Duration renewal_timeout(Duration ttl) {
  return std::max<Duration>(ttl / kRenewalsPerTtl, std::chrono::milliseconds(500));
}

// Calls `renew` regularly in a background thread, until the Renewer is destroyed or the result is kLost.
class Renewer {
 public:
  Renewer(std::unique_ptr<Router> router, Duration ttl, LockClock::time_point since,
          std::function<Renewal(Router&)> renew);

  // When the last successful renewal was sent. The lease lasts for its time to live after it.
  [[nodiscard]] LockClock::time_point renewed() const { return renewed_; }
  // True if the cluster has reported that the lease or lock is gone. Another client may hold the lock.
  [[nodiscard]] bool is_lost() const { return is_lost_; }

 private:
  std::unique_ptr<Router> router_;
  std::atomic<LockClock::time_point> renewed_;
  std::atomic<bool> is_lost_ = false;
  std::jthread thread_;
};

}  // namespace patronus::client
