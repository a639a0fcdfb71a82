// Limits of patronusctl redis import and export.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/limits.h"
#include "core/node/limits.h"

namespace patronus::limits {

inline constexpr size_t kMoveScanKeys = 500;         // that one SCAN is asked for
inline constexpr size_t kMovePieceElements = 1'000;  // that one command is asked for
// Keys are read together up to this many bytes. The size of an element is a guess.
inline constexpr size_t kMoveGroupBytes = 2 * kMiB;
inline constexpr size_t kMoveElementBytes = 512;
inline constexpr size_t kMoveCommandBytes = 512 * kKiB;  // of one that adds several elements
// For a write that the cluster has to stage.
inline constexpr Duration kMoveTimeout = kLongWritePatience + std::chrono::seconds(15);
inline constexpr size_t kMoveReplyDepthMax = 8;
// An unfinished collection expires so long after its last piece.
inline constexpr int64_t kMoveDraftMs = 600'000;
// Two times of expiry count as equal if they differ by this much, besides the time that the requests took.
inline constexpr int64_t kMoveExpiryToleranceMs = 2'000;
// For a request that the cluster has not carried out, as during an election.
inline constexpr int kMoveAttempts = 20;
inline constexpr std::chrono::milliseconds kMoveRetryPause{500};
inline constexpr int kMoveUncertainAttempts = 5;  // for a write that may have been carried out
// A string above kRedisValueBytesMax, such as a bitmap, is read and written in pieces of this size.
inline constexpr size_t kMoveStringPieceBytes = 8 * kMiB;
inline constexpr std::chrono::milliseconds kMoveReplicaPoll{100};

// --follow looks for changes this often, and for new databases less often.
inline constexpr int64_t kFollowPollMs = 50;
inline constexpr int64_t kFollowDatabasesMs = 1'000;
inline constexpr int64_t kFollowProgressMs = 10'000;
// Before the cut-over, a collection is copied again only after a millisecond for so many of its elements.
inline constexpr size_t kFollowElementsPerMs = 10;
// Before --mirror changes a destination, no other client may write to it for this long.
inline constexpr int64_t kFollowDestinationQuietMs = 1'000;
// A cut-over lasts at least this long, so that it notices a writer that still runs.
inline constexpr int64_t kFollowSourceQuietMs = 250;

}  // namespace patronus::limits

namespace patronus::ctl::moving {

// The names of unfinished collections begin with it.
inline constexpr std::string_view kDraftPrefix = "patronusctl-copy:";

}  // namespace patronus::ctl::moving
