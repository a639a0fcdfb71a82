// Limits of the Redis protocol.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/limits.h"

namespace patronus::limits {

inline constexpr size_t kRedisRequestBytesMax =
    kWideValueBytesMax + 64 * kKiB;                          // all words of a command together
inline constexpr size_t kRedisWordsMax = 2 * kEditsMax + 1;  // MSET with as many keys as possible
// Commands that a client sends at once are handled in groups, each with one request to the core.
inline constexpr size_t kRedisGroupMax = 1'024;
// Values of one group that APPEND, EXPIRE and others store again, though the client doesn't send them.
inline constexpr size_t kRedisKeptBytesMax = 8 * kMiB;
inline constexpr size_t kRedisOutputEnough = kMiB;  // then the next command waits until the client reads
inline constexpr size_t kRedisReplyBytesMax = 16 * kMiB;   // the values of one MGET
inline constexpr size_t kRedisInputEnough = 64 * kKiB;     // then the node stops reading while a command runs
inline constexpr size_t kRedisInputBytesMax = 128 * kMiB;  // unfinished commands of all clients
inline constexpr size_t kRedisUnwrittenBytesMax = 128 * kMiB;  // replies that clients haven't read yet
inline constexpr size_t kRedisNameBytesMax = 128;              // of CLIENT SETNAME

// SCAN.
inline constexpr size_t kRedisScanMax = 10'000;           // keys that one call looks at
inline constexpr size_t kRedisMatchCostMax = 50'000'000;  // characters that it compares with its pattern
inline constexpr size_t kRedisCursorsMax = 1'024;         // that a node remembers
inline constexpr size_t kRedisCursorSearchMax =
    20'000;  // keys, and latest changes, that it looks at to find another node's cursor

static_assert(kEntryBytesMax >= kRedisRequestBytesMax + kEditsMax * 28 + 4 * kKiB,
              "any command fits an entry");
static_assert(kRedisRequestBytesMax >= kWideValueBytesMax + kWideKeyBytesMax + kKiB);

}  // namespace patronus::limits
