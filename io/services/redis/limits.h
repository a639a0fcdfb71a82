// Limits of the Redis protocol. Those of commands are in core/base/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/node/activity/limits.h"

namespace patronus::limits {

inline constexpr size_t kRedisWordsMax = 200'002;       // of a command
inline constexpr uint64_t kRedisParsingWork = 32;       // for a command, besides its bytes
inline constexpr size_t kRedisOutputEnough = kMiB;      // then the next command waits until the client reads
inline constexpr size_t kRedisInputEnough = 64 * kKiB;  // then the node stops reading while a command runs
// Instead, while it doesn't read its replies: many clients send all of a pipeline first.
inline constexpr size_t kRedisPipelineBytesMax = 64 * kMiB;
inline constexpr size_t kRedisKeysBytesMax = 96 * kMiB;  // the reply of KEYS
inline constexpr size_t kRedisNameBytesMax = 1'024;      // of CLIENT SETNAME

inline constexpr size_t kRedisSubscriptionsMax = 65'536;  // of one connection
// What one application's subscriptions at a node count: each name twice, and this.
inline constexpr size_t kRedisSubscriptionOverheadBytes = 512;
inline constexpr size_t kRedisSubscriptionBytesMax = 16 * kMiB;
inline constexpr size_t kRedisPatternBytesMax = kMiB;    // among them; each message is compared with all
inline constexpr size_t kRedisSentinelChannelsMax = 32;  // of one without a login
inline constexpr Duration kRedisFailoverLook =
    std::chrono::milliseconds(250);                            // while a client listens for one
inline constexpr size_t kRedisSubscriberBytesMax = 32 * kMiB;  // unread; then it is disconnected
// With so many bytes of messages that wait to be passed on, their publishers wait too.
inline constexpr size_t kRedisNewsEnough = kMiB;
inline constexpr uint64_t kRedisDeliveryWork = 12;  // of a message to a subscriber, besides its bytes
inline constexpr Duration kRedisHolderRenewal = 1'500ms;
inline constexpr Duration kRedisHolderRetry = 100ms;
// A waiting client takes an element that those before it have left for so long: their node may be dead.
inline constexpr Duration kRedisOvertaking = 250ms;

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

static_assert(kRedisListBytesMax + 4 * kRedisNameBytesMax < kActivityReportBytesMax);
static_assert(kRedisTapBytesMax < kActivityReportBytesMax && kRedisTapLease > 2 * kGatherPatience);
static_assert(kRedisCommandBytesMax >= kWideValueBytesMax + kWideKeyBytesMax + kKiB);
static_assert(kRedisKeysBytesMax < kRedisUnwrittenBytesMax);
static_assert(3 * in_ms(kRedisHolderRenewal) < kRedisHolderMs);

}  // namespace patronus::limits
