// Limits of scripts that the leader and its processes share. They only decide what a leader proposes, so any
// release may change them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/work.h"
#include "core/node/limits.h"
#include "core/state/rights/registry.h"

namespace patronus::limits {

// Limits of the keys that one answer prefetches for a script. Prefetching stops at either limit.
inline constexpr size_t kScriptKeysAhead = 256;
inline constexpr size_t kScriptBytesAhead = 256 * kKiB;
// A declared key is sent with its children (kChildSeparator) if it has at most this many.
inline constexpr size_t kScriptChildrenMax = 4;
// A process sends its buffered calls to the leader once they reach this size, or the work of one turn.
inline constexpr size_t kScriptUntoldBytes = 256 * kKiB;
// A lane's overlay keeps already applied entries until their work reaches this limit; then it is rebuilt.
inline constexpr Work kScriptKeptWork = kRedisEntryWork;
// If a script took this long and its result was outdated, its next attempt runs ahead of time
// (Lane::time_ahead()).
inline constexpr Duration kSlowScriptTime = std::chrono::milliseconds(50);
inline constexpr Duration kSlowScriptKept = std::chrono::seconds(20);
inline constexpr Duration kScriptAheadMax = std::chrono::milliseconds(kStagedRequestIdleMs * 4 / 5);
// At this interval, a leader tells other nodes which of their writes wait for scripts. A node extends the
// timeout of such a write by at most kWriteDelayMax.
inline constexpr Duration kDelayReportInterval = std::chrono::milliseconds(250);
inline constexpr Duration kWriteDelayMax = 2 * std::chrono::seconds(kScriptSecondsMax) + kLongWritePatience;

}  // namespace patronus::limits

namespace patronus::scripts {

inline constexpr std::string_view kTooLarge =
    "ERR a script's calls and its reply have at most 32 MiB each, so nothing was done";

// The time limit for scripts of the application whose Redis database 0 is this namespace.
[[nodiscard]] inline Duration time_limit(const Registry& registry, std::string_view first_namespace) {
  const Application* owner = registry.application(registry.owner_of(first_namespace));
  return std::chrono::seconds(owner != nullptr ? owner->script_seconds.value_or(limits::kScriptSeconds)
                                               : limits::kScriptSeconds);
}

}  // namespace patronus::scripts
