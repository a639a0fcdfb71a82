// Limits of what the HTTP API accepts and answers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/storage/snapshot/limits.h"

namespace patronus::limits {

// Requests.
inline constexpr size_t kBatchBytesMax =
    kWideValueBytesMax + 256 * kKiB;  // keys and values of one batch together
inline constexpr size_t kListItemsMax = 1'000;
inline constexpr size_t kListItemsDefault = 100;
inline constexpr size_t kElementPageBytes = 256 * kKiB;  // then a page of a collection ends
// Of an element that is larger than a row, a page has so many fields, and so many bytes of each text.
inline constexpr size_t kTruncatedFields = 32;
inline constexpr size_t kTruncatedTextBytes = 4 * kKiB;
// To one Redis command that reads, besides the strings that are larger than kWideValueBytesMax.
inline constexpr size_t kHttpRedisReplyBytesMax = 8 * kMiB;
inline constexpr size_t kOperatorBodyBytesMax = 4 * kKiB;
inline constexpr size_t kAccountBodyBytesMax = 16 * kKiB;
inline constexpr size_t kHoldingsShown = 20;       // waiters of a lock, and keys of a lease

// Reports about nodes and copies.
inline constexpr size_t kSettingsBytesKept = 256 * kKiB;  // the cluster's settings with their history
inline constexpr size_t kSettingsBodyMembersMax = 1'024;
inline constexpr size_t kReportedReasonBytesMax = kKiB;
inline constexpr Duration kNodeReportInterval = 2s;  // between a node's reports about its own health
inline constexpr Duration kNodeReportValid = 10s;    // how long such a report counts

// Restore into a running cluster.
inline constexpr size_t kRestoreWindow = 4;  // pieces on their way into the log
inline constexpr Duration kRestoreRenewal =
    1s;  // without a piece; then a restore of a selection says that it lives
inline constexpr Duration kRestoreWriteTimeout = 3s;
inline constexpr Duration kRestoreRetryMin = 100ms;  // until a refused piece is tried again, doubled up to
inline constexpr Duration kRestoreRetryMax = 2s;
inline constexpr Duration kRestorePatience = 60s;         // without progress
inline constexpr Duration kRestoreDiscardPatience = 10s;  // then the leader deletes what is left

// Tokens of nodes that join.
inline constexpr Duration kJoinTokenLife = 1h;
inline constexpr size_t kJoinTokensMax = 100;  // that haven't expired
inline constexpr size_t kJoinNamesMax = 16;    // of one certificate
inline constexpr size_t kJoinNameBytesMax = 253;
inline constexpr size_t kJoinRecordBytesMax = 16 * kKiB;  // each stored or sent certificate, request or list

// Namespaces, groups and the cluster's quota. The node that takes a request checks these, so requests at the
// same moment can exceed them a little.
inline constexpr size_t kConfiguredNamespacesMax = 4'096;
inline constexpr size_t kGroupsMax = 256;
inline constexpr size_t kGroupsOfUserMax = 64;
inline constexpr size_t kQuotaBytesMin = 16 * kMiB;
inline constexpr size_t kRedisNamespaceBytesMax = kNamespaceBytesMax - 3;  // "-15" follows for a database
static_assert(kRedisDatabases <= 100);
static_assert(kGroupsOfUserMax * (kGroupNameBytesMax + 1) <= kHttpHeaderBytesMax / 4, "Remote-Groups fits");

// The memory that a node needs when the cluster's quota and the namespaces' own history budgets are used up.
// The work of clients needs the same room below the default quota as at it.
[[nodiscard]] constexpr uint64_t node_memory_for(uint64_t bytes) {
  return bytes + (bytes > kStateBytesMax ? bytes : kStateBytesMax) / 2 + 256 * kMiB;
}

// The least memory with which a new node is set up.
inline constexpr uint64_t kNodeMemoryMin = 512 * kMiB;
// The inverse of node_memory_for(). Below the minimum, the data keeps its share.
[[nodiscard]] constexpr uint64_t bytes_served_by(uint64_t memory) {
  if (memory >= node_memory_for(kStateBytesMax)) return (memory - 256 * kMiB) / 3 * 2;
  return memory >= kNodeMemoryMin ? memory - node_memory_for(0) : memory / 8;
}
static_assert(bytes_served_by(kNodeMemoryMin) == kNodeMemoryMin / 8);

// Namespaces in metrics and in the cluster's status.
inline constexpr size_t kMeasuredNamespaces = 32;      // the largest of those without settings,
inline constexpr size_t kNamespacesSurveyed = 16'384;  // among the first so many by name
inline constexpr Duration kOutdatedProxyShown = std::chrono::hours(1);
inline constexpr size_t kOutdatedProxiesMax = 4;      // in a node's report
inline constexpr size_t kNamespacesInStatusMax = 32;  // of each list

// Tickets for WebSockets.
inline constexpr Duration kSocketTicketLife = 30s;
inline constexpr Duration kSocketTicketRemembered = 5min;  // after its use

// Second factors, and logins that are confirmed in a browser.
inline constexpr Duration kChallengeLife = 10min;
inline constexpr Duration kFreshLogin = 10min;  // for so long a session may change factors
inline constexpr Duration kDeviceCodeLife = 10min;
inline constexpr size_t kDeviceCodesMax = 2'000;

// Logins at other applications.
inline constexpr Duration kLoginCodeLife = 60s;          // from the dashboard back to the application
inline constexpr Duration kLoginCodeRemembered = 10min;  // after its use
inline constexpr Duration kLoginAttemptLife = 24h;  // until a browser that was sent to the dashboard returns
// Encoded. Longer ones lead to the application's first page.
inline constexpr size_t kReturnPathBytesMax = 7'680;
inline constexpr size_t kRecheckBytesMax = 32 * kKiB;     // of the lines in one request
inline constexpr Duration kApplicationUsePrecision = 1h;  // of the time of a user's last use in the state
inline constexpr int64_t kPersonalTokenSeconds = int64_t{30} * 86'400;
inline constexpr int64_t kPersonalTokenSecondsMax = int64_t{366} * 86'400;
// A code is still remembered when a delayed request brings it again.
static_assert(kLoginCodeRemembered >= 5 * kLoginCodeLife);
static_assert(kSocketTicketRemembered >= 5 * kSocketTicketLife);
static_assert(kReturnPathBytesMax + kKiB / 2 <= kHttpTargetBytesMax, "an encoded path fits into a request");
static_assert(kEntryBytesMax >= kBatchBytesMax + 3 * kBatchOpsMax * 64 + 4 * kKiB, "any batch fits an entry");
static_assert(kHttpBodyBytesMax >= kBatchBytesMax);
static_assert(kCtlAnswerBytesMax > kListBytesMax + kHttpRedisReplyBytesMax +
                                       kRedisWorkMax * kRedisBytesPerWork + kWideKeyBytesMax);
static_assert(kPendingWriteBytesMax >= 4 * kRestoreWindow * kWideStagedPieceBytesMax,
              "others may write meanwhile");
static_assert(kRestoreIdle > 2 * kRestoreWriteTimeout, "who is alive is not given up");
static_assert(kSnapshotPartBytes < kHttpBodyBytesMax);

// In seconds, of the buckets in which metrics and reports count durations.
inline constexpr std::array<double, 16> kLatencyBounds{
    0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 5, 10, 30};

}  // namespace patronus::limits
