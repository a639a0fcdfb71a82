// The settings of a namespace, and the groups of users that its grants refer to. Each is stored in a system
// key that is named after the namespace or group.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/accounts/limits.h"
#include "core/state/rights/role.h"

namespace patronus {

// kWrite includes kRead.
enum class Action : uint8_t { kRead = 1, kWrite = 2 };

enum class Grantee : uint8_t { kGroup = 1, kUser = 2, kToken = 3 };
[[nodiscard]] constexpr std::string_view grantee_text(Grantee kind) {
  return kind == Grantee::kGroup ? "group" : kind == Grantee::kUser ? "user" : "token";
}

struct Grant {
  Grantee kind = Grantee::kGroup;
  std::string name;  // of a group; the id of a user or token
  Action access = Action::kRead;

  void serialize(auto& ar) {
    ar(kind, Grantee::kToken);
    ar(name, limits::kAccountIdBytesMax);
    ar(access, Action::kWrite);
  }
  friend bool operator==(const Grant&, const Grant&) = default;
};

namespace protocol {
// Both policies evict keys with a short TTL last, since Redis clients use such keys as locks.
inline constexpr Version kShortTtlsLast = 5;
}  // namespace protocol
// A TTL is short if at most this much of it is left. It determines what an entry does.
inline constexpr int64_t kShortTtlMs = 60'000;

enum class Eviction : uint8_t {
  kNone = 1,      // a write that doesn't fit is refused
  kExpiring = 2,  // it removes keys that have a time to live, the nearest expiry first
  kOldest = 3,    // it removes keys without a lease, the least recently written first
  // Valid only in a namespace's own settings: it overrides the application's policy with kNone.
  // Registry::settings() never returns it.
  kNever = 4,
};
[[nodiscard]] constexpr std::string_view eviction_text(Eviction eviction) {
  return eviction == Eviction::kNone ? "none" : eviction == Eviction::kExpiring ? "expiring" : "oldest";
}

struct NamespaceSettings {
  std::optional<uint64_t> quota_bytes = {};    // nullopt: only the cluster's quota applies
  std::optional<uint64_t> history_bytes = {};  // nullopt: it shares limits::kChangeLogBytesMax with others
  Eviction eviction = Eviction::kNone;
  bool is_private = false;  // roles below admin give no access
  std::vector<Grant> grants = {};
  // The upgrade to protocol::kClosedAccess has made the namespace private. Running programs may still use it
  // with older tokens (ApiToken::is_earlier), so those tokens keep the access of their roles.
  bool admits_earlier_tokens = false;

  void serialize(auto& ar) {
    ar(quota_bytes);
    ar(history_bytes);
    ar.check(quota_bytes.value_or(0) <= limits::kQuotaBytesMax &&
             history_bytes.value_or(0) <= limits::kHistoryBudgetMax);
    ar(eviction, ar.has(protocol::kEvictionByAge) ? Eviction::kNever : Eviction::kExpiring);
    ar(is_private);
    ar(grants, limits::kGrantsMax, 6);
    if (!ar.has(protocol::kClosedAccess) || !ar.continues(admits_earlier_tokens)) return;
    ar(admits_earlier_tokens);
    ar.check(admits_earlier_tokens && is_private);
  }
  friend bool operator==(const NamespaceSettings&, const NamespaceSettings&) = default;
};

// Makes a namespace private while it has no settings. It outlives the token or settings that have caused it,
// since a program may go on writing there.
struct Closure {
  bool has_databases = false;  // it also covers the Redis databases of this name
  bool admits_earlier_tokens = false;

  void serialize(auto& ar) {
    ar(has_databases);
    ar(admits_earlier_tokens);
  }
  friend bool operator==(const Closure&, const Closure&) = default;
};

// Replaces the last group of a login rule when that is deleted, so that the rule admits nobody. No group can
// have this name.
inline constexpr std::string_view kDeletedGroup = "(deleted)";

struct Group {
  std::vector<std::string> users;  // ids, in ascending order; some may have been deleted since

  void serialize(auto& ar) { ar(users, limits::kUsersMax, 4, limits::kAccountIdBytesMax); }
  friend bool operator==(const Group&, const Group&) = default;
};

}  // namespace patronus
