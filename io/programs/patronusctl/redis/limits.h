// Limits of patronusctl redis import and export.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kMoveScanKeys = 500;         // that one SCAN is asked for
inline constexpr size_t kMovePieceElements = 1'000;  // that one command is asked for
// Keys are read together up to this many bytes. The size of an element is a guess.
inline constexpr size_t kMoveGroupBytes = 2 * kMiB;
inline constexpr size_t kMoveElementBytes = 512;
inline constexpr size_t kMoveCommandBytes = 512 * kKiB;  // of one that adds several elements
// For a write that the cluster has to stage.
inline constexpr Duration kMovePatience = kLongWritePatience + std::chrono::seconds(15);
inline constexpr size_t kMoveReplyDepthMax = 8;
// An unfinished collection expires so long after its last piece.
inline constexpr int64_t kMoveDraftMs = 600'000;
// Two times of expiry count as equal if they differ by this much, besides the time that the requests took.
inline constexpr int64_t kMoveExpiryToleranceMs = 2'000;
// For a request that the cluster has not carried out, as during an election.
inline constexpr int kMoveAttempts = 20;
inline constexpr std::chrono::milliseconds kMoveRetryPause{500};

}  // namespace patronus::limits
