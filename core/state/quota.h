// How much a write may add to the state, or to a namespace.
//
// The reserve is extra space beyond the quota. A Share is a class of writes, which decides how much of quota
// and reserve a write may fill. A Room has the free bytes for each class.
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
// From this version on: namespaces count in the cluster's quota; the voters' memory can lower that quota;
// what nodes hold for Redis clients counts for their application; and a key can be given a TTL in a full
// namespace.
inline constexpr Version kCountedMemory = 5;
}  // namespace protocol

// The quota with its reserve.
[[nodiscard]] constexpr size_t with_reserve(size_t quota, protocol::Version version) {
  return quota + (version >= protocol::kQuotaByGrowth ? quota / limits::kStateReserveShare : 0);
}

// The most quota bytes that the staged keys of a restore may have. It exceeds the quota, because in cluster
// version 3 long writes can grow a state to several times its quota.
[[nodiscard]] constexpr size_t staging_limit(size_t quota, protocol::Version version) {
  const size_t excess = version >= protocol::kOwnQuotaRestores
                            ? limits::kLongWritesMax * std::min(quota, limits::kStateBytesMax)
                            : 0;
  return with_reserve(std::max(quota, limits::kStagingBytesMax), version) + excess;
}

// The class of a write, which decides how far it may fill a quota (see Room). kUnlimited is for the cluster's
// settings, since they are needed to raise the quota, and for revocations. Other limits bound their size.
// kDeliveries is like kLeased in a namespace's quota, and like kOrdinary in the cluster's.
enum class Share : uint8_t { kEdits, kOrdinary, kLeased, kSystem, kUnlimited, kDeliveries };

// The free bytes for each class of writes. The reserve beyond the quota is for what keeps applications alive:
// leases, locks, and other system keys. Keys with a lease may use only half of it, so they can't crowd out
// the leases themselves.
struct Room {
  size_t edits = 0;  // stops short of the quota by limits::kEditsReservedShare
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

// The class of a write that revokes access. It must succeed in a full cluster, even if it adds a record.
[[nodiscard]] constexpr Share share_of_revocation(protocol::Version version) {
  return version >= protocol::kReservedQuota ? Share::kUnlimited : Share::kSystem;
}

// Saturating subtraction: `after - before`, or 0 if that would be negative.
[[nodiscard]] constexpr size_t growth(size_t before, size_t after) { return after - std::min(before, after); }

[[nodiscard]] inline WriteResult namespace_is_full(std::string_view ns, size_t quota) {
  WriteResult result = done(std::string(ns), quota);
  result.outcome = Outcome::kQuotaExceeded;
  return result;
}

}  // namespace patronus
