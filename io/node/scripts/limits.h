// Limits of the process for scripts. Those that the leader knows too are in core/base/limits.h.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kLuaRunBytesMax = 128 * kMiB;   // that one run of a script adds to its interpreter
inline constexpr int kLuaDepthMax = 1'000;              // of tables in a reply or in MessagePack
inline constexpr size_t kLuaInterpretersMax = 32;       // then the least recently used one goes
inline constexpr size_t kLuaKeptBytesMax = 64 * kMiB;   // of all interpreters, between runs
inline constexpr size_t kLuaKnownBytesMax = 64 * kMiB;  // of the copies of keys; then they are forgotten
inline constexpr size_t kLuaDigestsMax = 16'384;        // of scripts that are taken to be loaded
// After the leader has undone a unit, the process waits for the reply of every call for so long.
inline constexpr int64_t kLuaCautionMs = 10'000;
// What the process may map beyond its program. It also bounds cjson, which bypasses Lua's allocator.
inline constexpr size_t kLuaProcessBytesMax = 1'024 * kMiB;

}  // namespace patronus::limits
