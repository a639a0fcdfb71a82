// The intervals and thresholds for uploads to the archive. The simulator uses smaller values.
//
// An archive consists of bases (full snapshots of the state) and segments of the log that follows each base.
// A survey lists the objects at the target. Work is estimated CPU time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/limits.h"
#include "core/base/work.h"
#include "io/storage/archive/archive_limits.h"
#include "io/storage/archive/merging.h"

namespace patronus {

struct ArchivePace {
  // A new base is uploaded once the log since the last base is larger than both that base and this minimum.
  uint64_t log_bytes_min = 64 * limits::kMiB;
  // A new base is also uploaded once replaying that log would cost this much work per byte of the base, and
  // at least log_work_min (two seconds).
  Work work_per_base_byte = 8;
  Work log_work_min = 2'000'000 * kWorkPerMicrosecond;
  // The replay cost may trigger this many consecutive bases at less than base_interval_min apart.
  size_t base_burst = 10;
  Duration base_interval_min = std::chrono::minutes(1);
  Duration base_interval_max = std::chrono::hours(24);  // unless nothing has changed
  size_t segment_bytes = limits::kArchiveSegmentBytes;
  size_t part_bytes = limits::kArchivePartBytes;
  // How often a node that isn't uploading lists the target, while the state changes and no other node reports
  // uploads.
  Duration survey_interval = std::chrono::seconds(5);
  Duration reported_survey_interval = std::chrono::minutes(15);
  Duration leader_survey_interval = std::chrono::minutes(1);
  Duration idle_survey_interval = std::chrono::minutes(5);
  // A target may list an object this much later than it has stored it.
  Duration list_delay_max = std::chrono::seconds(30);
  Duration base_patience = std::chrono::minutes(30);  // how long to wait for another node to upload a base
  Duration base_retry_min = std::chrono::seconds(5);  // doubled after each failure
  Duration prune_interval = std::chrono::minutes(10);
  Duration shortening_delay = std::chrono::hours(1);  // before a reduced retention takes effect
  Duration inspection_interval = std::chrono::hours(24);
  archive::MergeRules merging;
  std::optional<Duration> retention;  // overrides each target's retention, even below the minimum for URLs
};

// Exponential backoff: the pause after one more failure.
[[nodiscard]] inline Duration doubled(Duration pause, Duration least, Duration most) {
  return std::clamp(2 * pause, least, most);
}

namespace limits {

// The retention of a new target whose URL doesn't specify one. In an already stored URL, the default is
// kBackupRetention.
inline constexpr Duration kNewArchiveRetention = 7 * 24h;
inline constexpr Duration kArchiveTick = 100ms;
inline constexpr Duration kArchiveHurriedScan = 250ms;  // while `backup now` waits
inline constexpr Duration kArchiveRetryMin = 250ms;
inline constexpr Duration kArchiveRetryMax = 5s;
inline constexpr Duration kArchiveUnseenRetryMax = 1min;  // for a target that only `backup run` may reach
inline constexpr Duration kArchiveBaseRetryMax = 30min;
inline constexpr Duration kArchiveFailureGrace = 30s;  // shorter failures of a target aren't reported
inline constexpr Duration kArchiveAlarmShown = 24h;    // unless an operator clears the alarm
inline constexpr Duration kArchiveRecordRetry = 1s;
// The lease clock of the node that has pruned may be ahead of the clock of the node that checks.
inline constexpr Duration kArchiveClockSlack = 1min;
// How many empty entries to append per tick, until the log is longer than what another cluster wrote to the
// archive.
inline constexpr uint64_t kArchivePaddingEntries = 20;
inline constexpr Duration kArchiveVerifyInterval = 24h;
// An automatic verification replays the log only if that needs less memory than this.
inline constexpr uint64_t kArchiveOwnVerifyBytes = 512 * kMiB;
inline constexpr size_t kArchiveQueriesMax = 8;  // concurrent tasks requested by operators
inline constexpr Duration kArchiveQueryTimeout = 45s;

}  // namespace limits
}  // namespace patronus
