// Limits of the SD-WAN's tables. Decoders and apply() read them, so they belong to a cluster version.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kTableIdBytesMax = 32;
inline constexpr size_t kTableNameBytesMax = 128;
inline constexpr size_t kEndpointAddressBytesMax = 128;
inline constexpr size_t kInterfaceTypeBytesMax = 32;
inline constexpr size_t kSitesMax = 16'384;
inline constexpr size_t kSiteEndpointsMax = 8;
inline constexpr size_t kEndpointsMax = 20'000;  // of all sites
inline constexpr size_t kSiteTagsMax = 8;
inline constexpr size_t kSiteTagBytesMax = 64;
inline constexpr size_t kPathSwitchesKept = 200;                 // of each policy
inline constexpr size_t kComplianceHoursKept = size_t{30} * 24;  // of each policy
inline constexpr size_t kPoliciesMax = 1'024;
inline constexpr size_t kPathsMax = 4'096;             // of all policies
inline constexpr size_t kTableRowBytesMax = 4 * kKiB;  // including overhead
inline constexpr size_t kImportedRowOverhead = 320;    // quota bytes per imported row, besides its own size
// From protocol::kSiteRouting on; table_limits() has those of a cluster.
inline constexpr size_t kWideEndpointsMax = 40'000;
inline constexpr size_t kWidePoliciesMax = 16'384;
inline constexpr size_t kWidePathsMax = 65'536;
inline constexpr size_t kPairsMax = 32'768;  // each is a policy with one of its source sites
// With more pairs than this, each pair keeps fewer path switches, and its lapses are merged by day once they
// are a day old.
inline constexpr size_t kPairsWithLongHistoryMax = 1'024;
inline constexpr size_t kPathSwitchesKeptOfMany = 20;
inline constexpr size_t kNetworksMax = 16;  // of a site or policy
inline constexpr uint16_t kPolicyPriorityMax = 1'000;
inline constexpr size_t kGatewayBytesMax = 45;
inline constexpr size_t kInterfaceNameBytesMax = 15;  // as in Linux
inline constexpr size_t kTimeZoneBytesMax = 64;
inline constexpr uint16_t kRecurrenceMinutesMax = 24 * 60;
inline constexpr uint64_t kCostMicrosMax = 1'000'000'000'000;
inline constexpr uint32_t kThresholdUsMax = 60'000'000;
inline constexpr size_t kVerdictsPerEntryMax = 1'024;  // this many endpoint results, and as many path results
inline constexpr size_t kSiteInvitationsMax = 4'096;
inline constexpr size_t kInvitedSitesMax = 4 * kSitesMax;  // of all invitations together
inline constexpr size_t kAgentSecretHashBytesMax = 64;
inline constexpr size_t kAgentHostBytesMax = 64;
inline constexpr size_t kAgentVersionBytesMax = 32;
inline constexpr size_t kAgentMessageBytesMax = 200;
// This many heartbeats, and as many route reports.
inline constexpr size_t kAgentReportsPerEntryMax = 1'024;
// In lease time, which stands still while the cluster has no leader.
inline constexpr int64_t kAgentHeartbeatMs = 25'000;  // minimum interval between logged heartbeats
inline constexpr int64_t kAgentSilenceMs = 75'000;

static_assert(kSitesMax <= kKeptKeyInputsMax, "every site keeps its probe key");
static_assert(2 * (kTableIdBytesMax + kEndpointAddressBytesMax) + 4 <= kRowKeyBytesMax, "any path has a row");
static_assert(kTableRowBytesMax >
              512 + kTableNameBytesMax +
                  kSiteEndpointsMax * (kEndpointAddressBytesMax + kInterfaceTypeBytesMax + 256));
static_assert(kSitesMax * (kTableIdBytesMax + 4) + kKiB <= kEntryBytesMax, "one invitation names all sites");
static_assert(2 * kAgentReportsPerEntryMax * (kAgentMessageBytesMax + 256) <= kEntryBytesMax);
static_assert(kVerdictsPerEntryMax * (5 * (kTableIdBytesMax + kEndpointAddressBytesMax) + 64) <
              kEntryBytesMax);

}  // namespace patronus::limits
