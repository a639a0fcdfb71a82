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
  int64_t ttl_seconds = 0;
  Object table() { return {{"ttl_seconds", ttl_seconds, kLeaseSeconds}}; }
};

struct Lease {
  std::string id = {};
  int64_t ttl_seconds = 0;
  Time expires_at = {};

  Object table() {
    return {"Lease",
            {{"id", id},
             {"ttl_seconds", ttl_seconds},
             {"expires_at", expires_at, "Extended if the cluster is temporarily without a leader."}}};
  }
};

struct WantedLock {
  std::optional<std::string> lease = {};
  int64_t ttl_seconds = 0;
  int64_t wait_seconds = 0;

  Object table() {
    return {
        {"lease", lease, kLeaseName,
         "The ID of an existing lease. Specify either this field or ttl_seconds, which creates a new lease."},
        {"ttl_seconds", ttl_seconds, optional(kLeaseSeconds)},
        {"wait_seconds", wait_seconds, defaulted(integer(0, in_ms(limits::kLockWaitMax) / 1000)),
         "How long to wait if another client holds the lock."}};
  }
};

struct LockToRelease {
  uint64_t fencing_token = 0;
  std::optional<std::string> lease = {};

  Object table() {
    return {{"fencing_token", fencing_token, optional(integer(1)),
             "Greater than the fencing token of every previous holder."},
            {"lease", lease, kLeaseName}};
  }
};

struct HeldLock : LockToRelease {
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() { return joined_tables(LockToRelease::table(), {""}, "fencing_token lease"); }
};

struct ListedLock {
  std::string name = {};
  uint64_t fencing_token = 0;
  size_t waiting = 0;

  Object table() {
    return {
        {"name", name},
        {"fencing_token", fencing_token, kOrNull, "null if the next holder has not acquired the lock yet."},
        {"waiting", waiting, "Number of clients waiting for the lock."}};
  }
};

struct LeaseHolder {
  std::string lease = {};
  int64_t ttl_seconds = 0;
  Time expires_at = {};
  std::string created_by = {};
  std::string created_by_name = {};

  Object table() {
    return {"LeaseHolder",
            {{"lease", lease},
             {"ttl_seconds", ttl_seconds},
             {"expires_at", expires_at, "When the lease expires unless it is renewed."},
             {"created_by", created_by, kOrNull, "The ID of the user or token."},
             {"created_by_name", created_by_name, kOrNull, "The user's email address or the token's name."}}};
  }
};

struct Holding {
  std::string ns = {};
  std::string name = {};
  bool is_lock = false;
  Object table() { return {{"namespace", ns}, {"name", name}, {"is_lock", is_lock}}; }
};

struct ListedLease : LeaseHolder {
  std::vector<Holding> holds = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"holds", holds, at_most(limits::kHoldingsShown),
              "The first keys and locks attached to the lease."}},
            &table_of<LeaseHolder>()};
  }
};

struct LockOfCluster : ListedLock {
  std::string ns = {};
  std::optional<LeaseHolder> holder = {};
  std::vector<LeaseHolder> waiters = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return joined_tables(ListedLock::table(), {{"namespace", ns},
                                               {"holder", holder},
                                               {"waiters", waiters, at_most(limits::kHoldingsShown),
                                                "The next waiters in the queue."}});
  }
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
