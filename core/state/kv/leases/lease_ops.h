// Operations on leases and locks. Both are stored as keys of the system (leases.cpp says how).
//
// A lease ends unless its client renews it in time. Keys that were written with it are deleted then, and its
// locks are released. A lock has a queue. The first place in it holds the lock, or may take it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/kv/key_ops.h"
#include "core/state/rights/limits.h"
#include "core/state/system_data.h"

namespace patronus {

// Grows with each holder of a lock, over all locks. It is a time in milliseconds since 1970, or higher if
// many clients ask at once. When a lost cluster is continued from an older state, by `patronusctl node
// recover` or a restore, the next token is far above all that may have been given before. 0: none.
using FencingToken = Counter<struct FencingTag>;

// A lock is named by its namespace, '/' and its name, which may contain other slashes.
inline constexpr size_t kLockBytesMax = limits::kNamespaceBytesMax + 1 + limits::kLockNameBytesMax;
// Why a client may not use this lock; nullopt if it may.
[[nodiscard]] std::optional<std::string> lock_fault(std::string_view lock);

struct GrantLeaseOp {
  static constexpr uint8_t kTag = 0;
  LeaseId id;
  int64_t ttl_ms = 0;

  void serialize(auto& ar) {
    ar(id);
    ar(ttl_ms);
    ar.check(id && ttl_ms > 0 && ttl_ms <= limits::kKeyTtlSecondsMax * 1000);
  }
  friend bool operator==(const GrantLeaseOp&, const GrantLeaseOp&) = default;
};
struct RenewLeaseOp {
  static constexpr uint8_t kTag = 1;
  LeaseId id;

  void serialize(auto& ar) { ar(id); }
  friend bool operator==(const RenewLeaseOp&, const RenewLeaseOp&) = default;
};
struct EndLeaseOp {
  static constexpr uint8_t kTag = 2;
  LeaseId id;

  void serialize(auto& ar) { ar(id); }
  friend bool operator==(const EndLeaseOp&, const EndLeaseOp&) = default;
};
// Takes the lock for this lease if nobody is before it in the queue. Otherwise it queues, or keeps its place
// if it has one. Renews the lease in both cases. A client that waits must repeat this within kLockPlaceMs.
struct AcquireLockOp {
  static constexpr uint8_t kTag = 3;
  std::string lock;
  LeaseId lease;
  int64_t ttl_ms = 0;  // creates the lease, which then belongs to the lock; 0: the lease exists
  bool waits = false;  // false: don't queue, and leave the queue

  void serialize(auto& ar) {
    ar(lock, kLockBytesMax);
    ar(lease);
    ar(ttl_ms);
    ar(waits);
    ar.check(lease && ttl_ms >= 0 && ttl_ms <= limits::kKeyTtlSecondsMax * 1000);
  }
  friend bool operator==(const AcquireLockOp&, const AcquireLockOp&) = default;
};
// Releases the lock, or leaves its queue.
struct ReleaseLockOp {
  static constexpr uint8_t kTag = 4;
  std::string lock;
  FencingToken token;
  LeaseId lease{};          // the lease that the lock must belong to; 0: any
  bool only_place = false;  // only leave the queue, if the lock isn't held yet

  void serialize(auto& ar) {
    ar(lock, kLockBytesMax);
    ar(token);
    ar(lease);
    ar(only_place);
  }
  friend bool operator==(const ReleaseLockOp&, const ReleaseLockOp&) = default;
};
using LeaseOp = std::variant<GrantLeaseOp, RenewLeaseOp, EndLeaseOp, AcquireLockOp, ReleaseLockOp>;

[[nodiscard]] constexpr bool is_lease_namespace(std::string_view ns) {
  return ns == kLeaseNamespace || ns == kLockNamespace;
}

// A lease's id as text: 16 hexadecimal digits, as to_hex() writes them. nullopt if it is something else.
[[nodiscard]] std::optional<LeaseId> lease_id(std::string_view text);

struct Lease {
  int64_t ttl_ms = 0;
  bool is_locks = false;  // it was created with a lock, and ends with it unless it has keys

  void serialize(auto& ar) {
    ar(ttl_ms);
    ar(is_locks);
  }
};
// What the creator of a lease might write. Whoever else renews or ends the lease must be permitted as much.
// If it names nothing, the creator had only grants, and only administrators cover it.
struct LeaseScope {
  std::string creator;                  // the id of a user or token
  bool is_open = false;                 // all namespaces that aren't private
  std::vector<std::string> namespaces;  // those that its token names
  std::string owner = {};               // the namespace in whose quota the lease counts; empty if it is open

  [[nodiscard]] bool names(std::string_view ns) const {
    return std::ranges::find(namespaces, ns) != namespaces.end();
  }
  void serialize(auto& ar) {
    ar(creator, limits::kAccountIdBytesMax);
    ar(is_open);
    ar(namespaces, limits::kApiTokenNamespacesMax + 2, 4, limits::kNamespaceBytesMax);
    ar(owner, limits::kNamespaceBytesMax);
  }
  friend bool operator==(const LeaseScope&, const LeaseScope&) = default;
};
// The value of a lease's key.
struct StoredLease {
  Lease lease;
  std::optional<LeaseScope> scope = {};  // none for those of version 1, and the system's own
  // It lives beyond its time until an entry ends it (lease_ends.h). Set when a lease is granted or renewed
  // from protocol::kLargeBatches on, so that the upgrade brings no lease back that has ended. It is encoded
  // as a last byte, since a scope has more than one.
  bool ends_by_entry = false;

  [[nodiscard]] std::string encoded() const;
  [[nodiscard]] static StoredLease of(std::string_view bytes);
};
struct LeaseView {
  int64_t ttl_ms = 0;
  int64_t expires_lease_ms = 0;
  std::optional<LeaseScope> scope = {};
};
// A lock that somebody holds, or is about to take.
struct LockView {
  std::string name;    // without its namespace
  FencingToken token;  // 0: the first in the queue has not taken it yet
  size_t waiting = 0;
};

}  // namespace patronus
