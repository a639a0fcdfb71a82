// Leases and locks. They are keys of the system, so that expiry, quota, checkpoints, snapshots and hash work
// for them as for all keys:
//
//   _leases  id in hexadecimal             expires when the lease ends; its value is a StoredLease
//   _locks   lock, '\n', fencing token     a place in the lock's queue. It belongs to the client's lease; its
//                                          value is the token
//   _locks   '\n'                          the last token of any lock
//
// Each new place gets a higher token than all before it, so a queue is in order of arrival. The first place
// that hasn't expired holds the lock, or may take it. A waiting client's place expires after kLockPlaceMs.
// Once the client has taken the lock, expires_lease_ms is 0, and the place ends only with the lease.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/kv/keys.h"
#include "core/state/kv/leases/lease_ops.h"

namespace patronus {

inline constexpr std::string_view kLastTokenKey = "\n";

// Read-only access to leases and locks. A place is a client's entry in the queue of a lock.
class Leases {
 public:
  explicit Leases(const Keys& keys) : keys_(keys) {}

  // nullopt if there is no such lease, or it has ended.
  [[nodiscard]] std::optional<LeaseView> lease(LeaseId id) const;
  [[nodiscard]] bool lives(LeaseId id) const;
  // The ids of all leases that have not ended, in ascending order.
  [[nodiscard]] std::vector<LeaseId> all() const;
  // The lease time (ms) at which the key expires or its lease ends; 0: never.
  [[nodiscard]] int64_t end_of(const KeyView& entry) const;
  // At most `count_max` of the lease's keys in this namespace.
  [[nodiscard]] std::vector<std::string> keys_of(LeaseId id, std::string_view ns, size_t count_max) const;
  // The first key that belongs to the lease, also if the lease has ended. Null if there is none.
  [[nodiscard]] const Attachment* first_of(LeaseId id) const;
  // The number of keys and lock queue entries that belong to the lease.
  [[nodiscard]] size_t count_keys(LeaseId id) const;
  // True if `who` may write all namespaces in which the lease has keys or locks. With `only_private`, it
  // checks only private namespaces.
  [[nodiscard]] bool may_delete_all(const Principal& who, LeaseId id, bool only_private) const;

  // The fencing token under which the lock is held; 0 if nobody holds it.
  [[nodiscard]] FencingToken holder(std::string_view lock) const;
  // True if the place with this token is the first in the lock's queue.
  [[nodiscard]] bool may_take(std::string_view lock, FencingToken token) const;
  // The locks of a namespace that are held or waited for, by name, from the first after `after`.
  [[nodiscard]] std::vector<LockView> locks(std::string_view ns, std::string_view after,
                                            size_t count_max) const;
  // Places in the lock's queue: the first one, and the one of this lease.
  [[nodiscard]] std::optional<KeyView> first_place(std::string_view lock) const;
  [[nodiscard]] std::optional<KeyView> place_of(std::string_view lock, LeaseId lease) const;
  // The token that is stored in a place, or in kLastTokenKey.
  [[nodiscard]] static FencingToken token_of(const KeyView& entry);

  // The namespace in whose quota a lease or a place counts; empty: only in the cluster's.
  [[nodiscard]] static std::string owner_of(std::string_view ns, const KeyView& entry);

 private:
  const Keys& keys_;
};

// Takes the name of a lock, or the key of a place in its queue.
[[nodiscard]] inline std::string_view namespace_of_lock(std::string_view lock) {
  return lock.substr(0, lock.find('/'));
}

}  // namespace patronus
