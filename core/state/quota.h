// How much a write may add to the state, or to a namespace.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/result.h"

namespace patronus {

namespace protocol {
// Namespaces count in the cluster's quota, which the voters' memory can lower. What nodes hold for Redis
// clients counts for their application. A key can be given a TTL in a full namespace.
inline constexpr Version kCountedMemory = 5;
}  // namespace protocol

// The quota with its reserve.
[[nodiscard]] constexpr size_t with_reserve(size_t quota, protocol::Version version) {
  return quota + (version >= protocol::kQuotaByGrowth ? quota / limits::kStateReserveShare : 0);
}

// What the keys of a restore may count while they are staged. Long writes of cluster version 3 can take a
// state to several times its quota.
[[nodiscard]] constexpr size_t staging_limit(size_t quota, protocol::Version version) {
  const size_t excess = version >= protocol::kOwnQuotaRestores
                            ? limits::kLongWritesMax * std::min(quota, limits::kStateBytesMax)
                            : 0;
  return with_reserve(std::max(quota, limits::kStagingBytesMax), version) + excess;
}

// Up to where a write may fill a quota.
// kUnlimited is for the cluster's settings, since the quota can't be raised without them, and for
// revocations. Their size has other limits. kDeliveries is like kLeased in the quota of a namespace, and like
// kOrdinary in that of the cluster.
enum class Share : uint8_t { kEdits, kOrdinary, kLeased, kSystem, kUnlimited, kDeliveries };

// Beyond the quota there is a reserve for what keeps applications alive: leases, locks, and the system's
// other keys. Keys with a lease may take half of it, so they can't push the leases themselves out.
struct Room {
  size_t edits = 0;  // limits::kEditsReservedShare
  size_t ordinary = 0;
  size_t leased = 0;
  size_t system = 0;

  [[nodiscard]] static Room of(size_t used, size_t quota, protocol::Version version) {
    const size_t reserve = with_reserve(quota, version) - quota;
    const size_t not_for_edits =
        version >= protocol::kQuotaByGrowth ? quota / limits::kEditsReservedShare : 0;
    const auto left_of = [used](size_t limit) { return limit - std::min(limit, used); };
    return {left_of(quota - not_for_edits), left_of(quota), left_of(quota + reserve / 2),
            left_of(quota + reserve)};
  }
  [[nodiscard]] size_t left_for(Share share) const {
    if (share == Share::kEdits) return edits;
    if (share == Share::kDeliveries) return ordinary;
    if (share == Share::kUnlimited) return SIZE_MAX;
    return share == Share::kOrdinary ? ordinary : share == Share::kLeased ? leased : system;
  }
};

// For a write that takes access away, although it may add a record.
[[nodiscard]] constexpr Share share_of_revocation(protocol::Version version) {
  return version >= protocol::kReservedQuota ? Share::kUnlimited : Share::kSystem;
}

// How much more `after` is; 0 if it is less.
[[nodiscard]] constexpr size_t growth(size_t before, size_t after) { return after - std::min(before, after); }

[[nodiscard]] inline WriteResult namespace_is_full(std::string_view ns, size_t quota) {
  WriteResult result = done(std::string(ns), quota);
  result.outcome = Outcome::kQuotaExceeded;
  return result;
}

}  // namespace patronus
