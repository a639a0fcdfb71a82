// Limits of the process for scripts. Those that the leader knows too are in core/base/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kLuaRunBytesMax = 128 * kMiB;   // memory that one run of a script may allocate
inline constexpr int kLuaDepthMax = 1'000;              // nesting of tables in a reply or in MessagePack
inline constexpr size_t kLuaInterpretersMax = 32;       // above this, the least recently used is dropped
inline constexpr size_t kLuaKeptBytesMax = 64 * kMiB;   // memory of all interpreters between runs
inline constexpr size_t kLuaKnownBytesMax = 64 * kMiB;  // cached keys; above this, the cache is cleared
inline constexpr size_t kLuaDigestsMax = 16'384;        // digests of scripts that are assumed to be loaded
// After the leader has rolled back a script because a deferred call failed, the process defers no call for
// this long.
inline constexpr int64_t kLuaCautionMs = 10'000;
// What the process may map beyond its program. It also bounds cjson, which bypasses Lua's allocator.
inline constexpr size_t kLuaProcessBytesMax = 1'024 * kMiB;

}  // namespace patronus::limits
