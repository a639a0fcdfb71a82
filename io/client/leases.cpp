#include "io/client/leases.h"

#include <condition_variable>
#include <mutex>
#include <stop_token>
#include <utility>

#include "io/base/limits.h"
#include "io/contract/keys/locks.h"

namespace patronus::client {
namespace {

constexpr std::chrono::seconds kLockRetry{1};
constexpr std::chrono::seconds kLockResponseTime{2};  // added to the wait to give the request's timeout

// The request to acquire the lock. It is idempotent for the same lease, so it also serves to renew the lock.
Question request_for(const HeldLock& lock, std::chrono::seconds wait) {
  const size_t slash = lock.name.find('/');
  auto request = to(contract::kAcquireLock, lock.name.substr(0, slash), lock.name.substr(slash + 1));
  if (wait.count() > 0) request.patience = wait + kLockResponseTime;
  return request.with({lock.lease, 0, wait.count()}).repeatable();
}

}  // namespace

Question end_of_lease(const std::string& lease) { return to(contract::kEndLease, lease).repeatable(); }

std::expected<HeldLock, HttpReply> acquire_lock(const std::function<HttpReply(const Question&)>& ask,
                                                const std::string& name, std::chrono::seconds ttl,
                                                std::optional<Duration> wait, std::chrono::seconds poll_max) {
  using std::chrono::seconds;
  HeldLock lock{name};
  const auto end = wait ? LockClock::now() + *wait : LockClock::time_point::max();
  poll_max = std::clamp(poll_max, seconds(1), std::chrono::floor<seconds>(limits::kLockWaitMax));
  bool was_served = false;  // a lease was granted, so the endpoints and the token are valid
  while (true) {
    const auto begun = LockClock::now();
    HttpReply reply;
    if (lock.lease.empty()) {
      // Safe to repeat: an extra lease just expires.
      reply = ask(to(contract::kGrantLease).with({ttl.count()}).repeatable());
      lock.lease = Answer<contract::Lease>(reply).result.id;
    }
    was_served = was_served || !lock.lease.empty();
    if (!lock.lease.empty()) {
      const seconds left = wait ? std::chrono::ceil<seconds>(end - LockClock::now()) : poll_max;
      reply = ask(request_for(lock, std::clamp(left, seconds(0), poll_max)));
      // Renew the lock at once, because the response may have been delayed.
      lock.since = LockClock::now();
      if (reply.status == 200) reply = ask(request_for(lock, seconds(0)));
      lock.token = Answer<contract::HeldLock>(reply).result.fencing_token;
      if (reply.status == 200) return lock;
    }
    const std::string code = problem_of(reply).code;
    const bool has_ended = code == "lease_not_found";  // for example while no node could be reached
    const bool is_outage = was_served && (reply.status == 0 || reply.status >= 500);
    if (LockClock::now() >= end || (code != "lock_held" && !has_ended && !is_outage)) {
      // Revoke the lease. Otherwise its place in the queue, or the lock itself, would delay other clients.
      if (!lock.lease.empty() && !has_ended) (void)ask(end_of_lease(lock.lease));
      return std::unexpected(std::move(reply));
    }
    if (has_ended) lock.lease.clear();
    // Avoid a busy loop: a node that is draining, or has too many waiting clients, responds at once.
    if (is_outage || LockClock::now() - begun < kLockRetry) std::this_thread::sleep_for(kLockRetry);
  }
}

Renewal renew_lease(Router& router, const std::string& lease) {
  const int status = router.ask(to(contract::kRenewLease, lease).repeatable()).status;
  return status == 200 ? Renewal::kDone : status == 404 ? Renewal::kLost : Renewal::kFailed;
}

Renewal renew_lock(Router& router, const HeldLock& lock) {
  const Answer<contract::HeldLock> held(router.ask(request_for(lock, std::chrono::seconds(0))));
  if (held.status == 200 && held->fencing_token == lock.token) return Renewal::kDone;
  return held.status == 200 || held.status == 404 || held.status == 409 ? Renewal::kLost : Renewal::kFailed;
}

Renewer::Renewer(std::unique_ptr<Router> router, Duration ttl, LockClock::time_point since,
                 std::function<Renewal(Router&)> renew)
    : router_(std::move(router)), renewed_(since) {
  thread_ = std::jthread([this, ttl, renew_once = std::move(renew)](const std::stop_token& stop) {
    const std::stop_callback cancel(stop, [this] { router_->end_by(std::chrono::steady_clock::now()); });
    std::mutex mutex;
    std::unique_lock guard(mutex);
    std::condition_variable_any stopped;
    while (!is_lost_ &&
           !stopped.wait_for(guard, stop, ttl / kRenewalsPerTtl, [&] { return stop.stop_requested(); })) {
      const auto sent = LockClock::now();
      const Renewal renewal = renew_once(*router_);
      if (renewal == Renewal::kDone) renewed_ = sent;
      is_lost_ = renewal == Renewal::kLost;
    }
  });
}

}  // namespace patronus::client
