// Limits of patronusctl redis import and export.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/limits.h"
#include "core/node/limits.h"

namespace patronus::limits {

inline constexpr size_t kMoveScanKeys = 500;         // the COUNT of a SCAN
inline constexpr size_t kMoveChunkElements = 1'000;  // collection elements that one read requests
// Keys are read together up to this many bytes. The size of an element is a guess.
inline constexpr size_t kMoveGroupBytes = 2 * kMiB;
inline constexpr size_t kMoveElementBytes = 512;
inline constexpr size_t kMoveCommandBytes = 512 * kKiB;  // for a command that adds several elements
// The timeout of a write that is so large that the cluster has to stage it.
inline constexpr Duration kMoveTimeout = kLongWritePatience + std::chrono::seconds(15);
inline constexpr size_t kMoveReplyDepthMax = 8;
// A draft, which is a collection that is still being copied, expires this long after its last write.
inline constexpr int64_t kMoveDraftMs = 600'000;
// Two times of expiry count as equal if they differ by this much, besides the time that the requests took.
inline constexpr int64_t kMoveExpiryToleranceMs = 2'000;
// How often to send a request that the cluster has not executed, for example during an election.
inline constexpr int kMoveAttempts = 20;
inline constexpr std::chrono::milliseconds kMoveRetryPause{500};
inline constexpr int kMoveUncertainAttempts = 5;  // for a write that may have been carried out
// A string above kRedisValueBytesMax, such as a bitmap, is read and written in chunks of this size.
inline constexpr size_t kMoveStringChunkBytes = 8 * kMiB;
inline constexpr std::chrono::milliseconds kMoveReplicaPoll{100};

// --follow looks for changes this often, and for new databases less often.
inline constexpr int64_t kFollowPollMs = 50;
inline constexpr int64_t kFollowDatabasesMs = 1'000;
inline constexpr int64_t kFollowProgressMs = 10'000;
// Before the cutover, a collection with N elements is copied again at most every N / kFollowElementsPerMs
// milliseconds.
inline constexpr size_t kFollowElementsPerMs = 10;
// Before --mirror changes a destination, no other client may write to it for this long.
inline constexpr int64_t kFollowDestinationQuietMs = 1'000;
// A cut-over lasts at least this long, so that it notices a writer that still runs.
inline constexpr int64_t kFollowSourceQuietMs = 250;

}  // namespace patronus::limits

namespace patronus::ctl::moving {

// The key prefix of drafts: collections that are still being copied.
inline constexpr std::string_view kDraftPrefix = "patronusctl-copy:";

}  // namespace patronus::ctl::moving
