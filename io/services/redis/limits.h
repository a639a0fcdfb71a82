// Limits of the Redis protocol. Those of commands are in core/base/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/node/activity/limits.h"

namespace patronus::limits {

inline constexpr size_t kRedisWordsMax = 2'100'000;  // of a command
// A write with more words is staged, since it may be more work than one entry can do.
inline constexpr size_t kRedisWordsAtOnce = 30'000;
inline constexpr uint64_t kRedisParsingWork = 32;       // for a command, besides its bytes
inline constexpr size_t kRedisOutputEnough = kMiB;      // then the next command waits until the client reads
inline constexpr size_t kRedisInputEnough = 64 * kKiB;  // then the node stops reading while a command runs
// Instead, while it doesn't read its replies: many clients send all of a pipeline first.
inline constexpr size_t kRedisPipelineBytesMax = 64 * kMiB;
inline constexpr size_t kRedisKeysBytesMax = 96 * kMiB;  // the reply of KEYS
inline constexpr size_t kRedisNameBytesMax = 1'024;      // of CLIENT SETNAME
// Of COMMAND INFO and DOCS, whose replies have about 2 KiB for the name "client".
inline constexpr size_t kRedisCommandNamesMax = 1'024;

inline constexpr size_t kRedisSubscriptionsMax = 65'536;  // of one connection
// What one application's subscriptions at a node count: each name twice, and this.
inline constexpr size_t kRedisSubscriptionOverheadBytes = 512;
// What a connection keeps for each of its subscriptions, and each key that it watches or waits for.
inline constexpr size_t kRedisSubscriberOverheadBytes = 160;
inline constexpr size_t kRedisKeptKeyBytes = 256;
inline constexpr size_t kRedisSubscriptionBytesMax = 16 * kMiB;
inline constexpr size_t kRedisPatternBytesMax = kMiB;    // among them; each message is compared with all
inline constexpr size_t kRedisSentinelChannelsMax = 32;  // of one without a login
// Messages repeat the pattern, also for clients without a login.
inline constexpr size_t kRedisSentinelChannelBytesMax = 64;
inline constexpr Duration kRedisFailoverLook =
    std::chrono::milliseconds(250);  // while a client listens for one
// Unread; then it is disconnected. More messages may come while it reads the largest.
inline constexpr size_t kRedisSubscriberBytesMax = 2 * kRedisValueBytesMax;
// With so many bytes of messages that wait to be passed on, their publishers wait too.
inline constexpr size_t kRedisNewsEnough = kMiB;
inline constexpr uint64_t kRedisDeliveryWork = 12;  // of a message to a subscriber, besides its bytes
inline constexpr Duration kRedisHolderRenewal = 1'500ms;
inline constexpr Duration kRedisHolderRetry = 100ms;
// A waiting client takes an element that those before it have left for so long: their node may be dead.
inline constexpr Duration kRedisOvertaking = 250ms;
// XREADGROUP with a timeout up to this is a poll, which takes no place in the queue of its group.
inline constexpr int64_t kRedisBriefWaitMs = 100;
inline constexpr uint64_t kRedisPollWork = 2'000;  // a command that needs more is no idle poll

inline constexpr Duration kRedisPeakInterval = 1s;                 // between samples of all quotas, for INFO
inline constexpr size_t kRedisLibraryBytesMax = 64;                // of each text of CLIENT SETINFO
inline constexpr size_t kRedisListBytesMax = 2 * kMiB + kMiB / 2;  // of CLIENT LIST, from one node
inline constexpr size_t kRedisMonitorsMax = 8;                     // of one application at a node
inline constexpr size_t kRedisMonitorBytesMax = 8 * kMiB;          // unread; then it is disconnected
inline constexpr Duration kRedisMonitorInterval = 50ms;  // between questions for the commands of all nodes
// What a node keeps between two such questions, and for all of them. With more, the monitors are
// disconnected.
inline constexpr size_t kRedisTapBytesMax = kMiB;
inline constexpr size_t kRedisTapsBytesMax = 32 * kMiB;
inline constexpr Duration kRedisTapLease = 5s;  // after the last question

// Client tracking. Of the bytes that a node has for all applications, one may have as many as are left for
// the others.
inline constexpr size_t kTrackingOverheadBytes = 96;        // of a key or prefix in a table
inline constexpr size_t kTrackedKeysBytesMax = 128 * kMiB;  // then keys are invalidated to make space
inline constexpr size_t kTrackedPrefixesBytesMax = 32 * kMiB;
inline constexpr size_t kTrackedPrefixesMax = 250;  // of one connection
inline constexpr size_t kTrackedPrefixBytesMax = kKiB;
// With more changes that wait to be passed on, or with older ones, all keys are invalidated instead.
inline constexpr size_t kTrackingBacklogBytesMax = 64 * kMiB;
inline constexpr size_t kTrackingBytesMin = 8 * kMiB;  // however little the budget of memory leaves
inline constexpr Duration kTrackingDelayMax = 1s;
// Between checks of the clients' rights and targets, and of whether the node is cut off.
inline constexpr Duration kTrackingLook = 250ms;
inline constexpr size_t kRedirectSourcesMax = 64;  // that a target remembers

static_assert(kRedisListBytesMax + 4 * kRedisNameBytesMax < kActivityReportBytesMax);
static_assert(kRedisTapBytesMax < kActivityReportBytesMax && kRedisTapLease > 2 * kGatherPatience);
static_assert(kRedisCommandBytesMax >= kWideValueBytesMax + kWideKeyBytesMax + kKiB);
static_assert(kRedisWordsAtOnce * kRedisWordAllowance < kRedisWorkMax);
static_assert(kRedisSubscriberBytesMax + kRedisRequestBytesMax < kRedisUnwrittenBytesMax);
static_assert(kRedisKeysBytesMax < kRedisUnwrittenBytesMax);
static_assert(3 * in_ms(kRedisHolderRenewal) < kRedisHolderMs);

}  // namespace patronus::limits
