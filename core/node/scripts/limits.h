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

// What one answer brings along of the keys that a script has listed. It ends after either.
inline constexpr size_t kScriptKeysAhead = 256;
inline constexpr size_t kScriptBytesAhead = 256 * kKiB;
// A key that a script declares comes with its children, if it has no more than these.
inline constexpr size_t kScriptChildrenMax = 4;
// A process tells the leader of its calls once they have so many bytes, or the work of a turn.
inline constexpr size_t kScriptUntoldBytes = 256 * kKiB;
// A lane's overlay keeps entries that are applied already, until they are so much work.
inline constexpr Work kScriptKeptWork = kRedisEntryWork;
// A script that took so long, and was outdated, runs ahead of time at its next attempt (Lane::time_ahead()).
inline constexpr Duration kSlowScriptTime = std::chrono::milliseconds(50);
inline constexpr Duration kSlowScriptKept = std::chrono::seconds(20);
inline constexpr Duration kScriptAheadMax = std::chrono::milliseconds(kStagedRequestIdleMs * 4 / 5);
// A leader says so often which writes wait for scripts, and their nodes believe it for so long.
inline constexpr Duration kDelayReportInterval = std::chrono::milliseconds(250);
inline constexpr Duration kWriteDelayMax = 2 * std::chrono::seconds(kScriptSecondsMax) + kLongWritePatience;

}  // namespace patronus::limits

namespace patronus::scripts {

inline constexpr std::string_view kTooLarge =
    "ERR a script's calls and its reply have at most 32 MiB each, so nothing was done";

// How long a script may run whose database 0 is this namespace.
[[nodiscard]] inline Duration time_limit(const Registry& registry, std::string_view first_namespace) {
  const Application* owner = registry.application(registry.owner_of(first_namespace));
  return std::chrono::seconds(owner != nullptr ? owner->script_seconds.value_or(limits::kScriptSeconds)
                                               : limits::kScriptSeconds);
}

}  // namespace patronus::scripts
