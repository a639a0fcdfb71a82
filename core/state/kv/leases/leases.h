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

// Reads them.
class Leases {
 public:
  explicit Leases(const Keys& keys) : keys_(keys) {}

  // nullopt if there is no such lease, or it has ended.
  [[nodiscard]] std::optional<LeaseView> lease(LeaseId id) const;
  [[nodiscard]] bool lives(LeaseId id) const;
  // All that have not ended, in ascending order.
  [[nodiscard]] std::vector<LeaseId> all() const;
  // When the key expires, or its lease ends, by lease time; 0: never.
  [[nodiscard]] int64_t end_of(const KeyView& entry) const;
  // The lease's keys in this namespace, at most so many.
  [[nodiscard]] std::vector<std::string> keys_of(LeaseId id, std::string_view ns, size_t count_max) const;
  // The first key that belongs to the lease, also if the lease has ended. Null if there is none.
  [[nodiscard]] const Attachment* first_of(LeaseId id) const;
  // How many keys and places in the queues of locks belong to it.
  [[nodiscard]] size_t count_keys(LeaseId id) const;
  // True if the principal may write the namespaces of all keys and locks that end with the lease, or with
  // `only_private` those that are private.
  [[nodiscard]] bool may_delete_all(const Principal& who, LeaseId id, bool only_private) const;

  // The fencing token under which the lock is held; 0 if nobody holds it.
  [[nodiscard]] FencingToken holder(std::string_view lock) const;
  // True if this place is the first in the lock's queue.
  [[nodiscard]] bool may_take(std::string_view lock, FencingToken token) const;
  // The locks of a namespace that are held or waited for, by name, from the first after `after`.
  [[nodiscard]] std::vector<LockView> locks(std::string_view ns, std::string_view after,
                                            size_t count_max) const;
  // Places in the lock's queue: the first one, and the one of this lease.
  [[nodiscard]] std::optional<KeyView> first_place(std::string_view lock) const;
  [[nodiscard]] std::optional<KeyView> place_of(std::string_view lock, LeaseId lease) const;
  // Of a place, or of kLastTokenKey.
  [[nodiscard]] static FencingToken token_of(const KeyView& entry);

  // The namespace in whose quota a lease or a place counts; empty: only in the cluster's.
  [[nodiscard]] static std::string owner_of(std::string_view ns, const KeyView& entry);

 private:
  const Keys& keys_;
};

// Of a lock, or of a place in its queue.
[[nodiscard]] inline std::string_view namespace_of_lock(std::string_view lock) {
  return lock.substr(0, lock.find('/'));
}

}  // namespace patronus
