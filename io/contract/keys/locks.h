// Leases and locks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

constexpr Schema kLeaseSeconds = integer(1, limits::kKeyTtlSecondsMax);
constexpr Schema kLeaseName = optional(text(limits::kAccountIdBytesMax));

struct NewLease {
  BODY();
  int64_t FIELD(ttl_seconds, kLeaseSeconds);
};

struct Lease {
  BODY("Lease");
  std::string FIELD(id);
  int64_t FIELD(ttl_seconds);
  Time FIELD(expires_at, "Extended if the cluster is temporarily without a leader.");
};

struct WantedLock {
  BODY();
  std::optional<std::string> FIELD(
      lease, kLeaseName,
      "The ID of an existing lease. Specify either this field or ttl_seconds, which creates a new lease.");
  int64_t FIELD(ttl_seconds, optional(kLeaseSeconds));
  int64_t FIELD(wait_seconds, defaulted(integer(0, in_ms(limits::kLockWaitMax) / 1000)),
                "How long to wait if another client holds the lock.");
};

struct LockToRelease {
  BODY();
  uint64_t FIELD(fencing_token, optional(integer(1)),
                 "Greater than the fencing token of every previous holder.");
  std::optional<std::string> FIELD(lease, kLeaseName);
};

struct HeldLock : LockToRelease {
  BODY("", includes<LockToRelease>("fencing_token lease"));
};

struct ListedLock {
  BODY();
  std::string FIELD(name);
  uint64_t FIELD(fencing_token, kOrNull, "null if the next holder has not acquired the lock yet.");
  size_t FIELD(waiting, "Number of clients waiting for the lock.");
};

struct LeaseHolder {
  BODY("LeaseHolder");
  std::string FIELD(lease);
  int64_t FIELD(ttl_seconds);
  Time FIELD(expires_at, "When the lease expires unless it is renewed.");
  std::string FIELD(created_by, kOrNull, "The ID of the user or token.");
  std::string FIELD(created_by_name, kOrNull, "The user's email address or the token's name.");
};

struct Holding {
  BODY();
  std::string FIELD_AS("namespace", ns);
  std::string FIELD(name);
  bool FIELD(is_lock);
};

struct ListedLease : LeaseHolder {
  BODY("", extends<LeaseHolder>());
  std::vector<Holding> FIELD(holds, at_most(limits::kHoldingsShown),
                             "The first keys and locks attached to the lease.");
};

struct LockOfCluster : ListedLock {
  BODY("", includes<ListedLock>());
  std::string FIELD_AS("namespace", ns);
  std::optional<LeaseHolder> FIELD(holder);
  std::vector<LeaseHolder> FIELD(waiters, at_most(limits::kHoldingsShown), "The next waiters in the queue.");
};

constexpr Route<Lease, NewLease> kGrantLease{"/api/v1/leases", Method::kPost};
constexpr Route<Lease> kGetLease{"/api/v1/leases/{id}"};
constexpr Route<Lease> kRenewLease{kGetLease.path, Method::kPost};
constexpr Route<> kEndLease{kGetLease.path, Method::kDelete};
constexpr Route<Slice<ListedLock>> kListLocks{"/api/v1/locks/{namespace}"};
constexpr Route<HeldLock, WantedLock> kAcquireLock{"/api/v1/locks/{namespace}/{name}", Method::kPost};
constexpr Route<Nothing, LockToRelease> kReleaseLock{kAcquireLock.path, Method::kDelete};
constexpr Route<Slice<LockOfCluster>> kListAllLocks{"/api/v1/cluster/locks"};
constexpr Route<Slice<ListedLease>> kListAllLeases{"/api/v1/cluster/leases"};

}  // namespace patronus::contract
