#include "sim/checkers/lock_checker.h"

#include <algorithm>

#include "core/base/bytes.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

std::string locker_name(uint32_t client) { return "lock client " + std::to_string(client + 1); }

}  // namespace

// An answer may be so late that its client already knows that the lease may have ended. Then it says nothing
// about now.
void LockChecker::holds(const std::string& lock, uint32_t client, const Hold& hold, Instant now) {
  Lock& one = locks_[lock];
  if (hold.until > now) {
    for (const auto& [other, held] : one.holders) {
      if (other != client && held.until > now)
        throw Violation("locks", locker_name(client) + " gets " + lock + " with token " +
                                     std::to_string(hold.token) + ", which " + locker_name(other) +
                                     " holds with token " + std::to_string(held.token));
    }
    const bool is_same = hold.token == one.newest.token && hold.lease == one.newest.lease;
    if (hold.token <= one.newest.token && !is_same)
      throw Violation("locks", locker_name(client) + " gets " + lock + " with token " +
                                   std::to_string(hold.token) + ", after somebody had token " +
                                   std::to_string(one.newest.token));
  }
  one.holders[client] = hold;
  if (hold.token > one.newest.token) one.newest = hold;
}

void LockChecker::wrote(const std::string& lock, uint64_t token, uint64_t revision, uint64_t newest) {
  const auto refuse = [&](uint64_t other) {
    throw Violation("locks", "revision " + std::to_string(revision) + " is written with " + lock +
                                 " and token " + std::to_string(token) + ", although token " +
                                 std::to_string(other) + " is newer");
  };
  if (token < newest) refuse(newest);
  std::map<uint64_t, uint64_t>& written = locks_[lock].written;
  const auto at = written.emplace(revision, token).first;
  if (at != written.begin() && std::prev(at)->second > token) refuse(std::prev(at)->second);
  if (std::next(at) != written.end() && std::next(at)->second < token) {
    throw Violation("locks", "revision " + std::to_string(std::next(at)->first) + " is written with " + lock +
                                 " and token " + std::to_string(std::next(at)->second) + ", after token " +
                                 std::to_string(token));
  }
}

void LockChecker::waits(const std::string& lock, uint32_t client, const std::string& lease, HostId node,
                        Instant now) {
  Waiting& waiting = waiting_[client];
  waiting = {lock, lease, node, {}};
  if (is_fair_ && is_first(waiting)) waiting.first_since = now;
}

void LockChecker::expect_the_best(Instant now) {
  is_fair_ = true;
  for (auto& [client, waiting] : waiting_) {
    if (is_first(waiting)) waiting.first_since = now;
  }
}

// A client that waits can only become the first when another one's place is removed.
void LockChecker::after_step(const Host& host, Instant now) {
  if (!is_fair_ || waiting_.empty()) return;
  leases_end_in_time(host);
  const bool has_changed = keys_().released() != released_;
  released_ = keys_().released();
  for (auto& [client, waiting] : waiting_) {
    // A node that was removed may not know it yet, and never hears that the lock is free (seed 4819).
    const bool is_deaf = waiting.node == host.id() && !host.node().vouches(host.clock());
    if (waiting.first_since && is_deaf) waiting.first_since = now;
    if (!waiting.first_since) {
      if (!has_changed || !is_first(waiting)) continue;
      waiting.first_since = now;
      ++handovers_;
    } else if (now - *waiting.first_since > handover_max()) {
      throw Violation("locks", locker_name(client) + " waits for " + waiting.lock +
                                   " and isn't told that it is free since " +
                                   std::to_string((now - *waiting.first_since) / 1ms) + " ms");
    }
  }
}

// Its place in the queue is a key that belongs to its lease, with the token as its value.
bool LockChecker::is_first(const Waiting& waiting) const {
  const std::optional<LeaseId> lease = lease_id(waiting.lease);
  if (!lease) return false;
  const Keys& keys = keys_();
  const Leases leases(keys);
  for (const std::string& key : leases.keys_of(*lease, kLockNamespace, 1)) {
    const std::optional<KeyView> place = keys.get(kLockNamespace, key);
    if (place && leases.may_take(waiting.lock, Leases::token_of(*place))) return true;
  }
  return false;
}

// The leader must write down by itself that a lease has ended. It must not wait for somebody else's write.
void LockChecker::leases_end_in_time(const Host& host) const {
  const Node& node = host.node();
  const std::optional<NextExpiry> next = keys_().next_expiry();
  if (!next || !node.raft().is_leader()) return;
  // Clearing, eviction and garbage are due at time 1, which means at once: they count from the last entry.
  const int64_t due_ms = next->lease_ms == 1 ? keys_().lease_ms() : next->lease_ms;
  const int64_t late_ms = node.cluster_stamp(host.clock()).lease_ms - due_ms;
  if (late_ms > handover_max() / 1ms)
    throw Violation("locks", "clients wait, and a lease that has ended " + std::to_string(late_ms) +
                                 " ms ago still counts");
}

// The client's node learns with the next heartbeat at the latest that the lock is free. It then takes the
// lock with a write, which passes to the leader, to the followers, back, and to the client. Each step may
// have to wait for another one's sync. The rest is a margin, far below the time after which a node asks
// again.
Duration LockChecker::handover_max() const {
  return profile_.heartbeat_interval + 2 * (6 * profile_.latency_max + 3 * profile_.sync_max) + 200ms;
}

}  // namespace patronus::sim
