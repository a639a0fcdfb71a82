// When a node uploads to its archive. The simulator uses smaller values.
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
  // A new base follows when the log since the last one is as large as that, but at least this large.
  uint64_t log_bytes_min = 64 * limits::kMiB;
  // The same for the work of replaying that log: so much for each byte of the base, but at least two seconds.
  Work work_per_base_byte = 8;
  Work log_work_min = 2'000'000 * kWorkPerMicrosecond;
  // Work may cause this many bases in a row that are closer than base_interval_min.
  size_t base_burst = 10;
  Duration base_interval_min = std::chrono::minutes(1);
  Duration base_interval_max = std::chrono::hours(24);  // unless nothing has changed
  size_t segment_bytes = limits::kArchiveSegmentBytes;
  size_t part_bytes = limits::kArchivePartBytes;
  // A node that doesn't upload lists the target this often while the state changes, and nobody reports
  // uploads.
  Duration survey_interval = std::chrono::seconds(5);
  Duration reported_survey_interval = std::chrono::minutes(15);
  Duration leader_survey_interval = std::chrono::minutes(1);
  Duration idle_survey_interval = std::chrono::minutes(5);
  // A target may list an object this much later than it has stored it.
  Duration list_delay_max = std::chrono::seconds(30);
  Duration base_patience = std::chrono::minutes(30);  // for another node's base
  Duration base_retry_min = std::chrono::seconds(5);  // doubled after each failure
  Duration prune_interval = std::chrono::minutes(10);
  Duration shortening_delay = std::chrono::hours(1);  // until a shorter retention deletes
  Duration inspection_interval = std::chrono::hours(24);
  archive::MergeRules merging;
  std::optional<Duration> retention;  // replaces that of each target, since a URL can't name a short one
};

// The pause after another failure.
[[nodiscard]] inline Duration doubled(Duration pause, Duration least, Duration most) {
  return std::clamp(2 * pause, least, most);
}

namespace limits {

// For a new target whose URL has no retention. In a stored URL, an omitted one means kBackupRetention.
inline constexpr Duration kNewArchiveRetention = 7 * 24h;
inline constexpr Duration kArchiveTick = 100ms;
inline constexpr Duration kArchiveHurriedScan = 250ms;  // while `backup now` waits
inline constexpr Duration kArchiveRetryMin = 250ms;
inline constexpr Duration kArchiveRetryMax = 5s;
inline constexpr Duration kArchiveUnseenRetryMax = 1min;  // for a target that only `backup run` may reach
inline constexpr Duration kArchiveBaseRetryMax = 30min;
inline constexpr Duration kArchiveFailureGrace = 30s;  // a target may fail so long before that is reported
inline constexpr Duration kArchiveAlarmShown = 24h;    // unless an operator ends it
inline constexpr Duration kArchiveRecordRetry = 1s;
// The lease clock of the node that has pruned may be ahead of the clock of the node that checks.
inline constexpr Duration kArchiveClockSlack = 1min;
// Empty entries at each tick, until the log has passed what another cluster has written to the archive.
inline constexpr uint64_t kArchivePaddingEntries = 20;
inline constexpr Duration kArchiveVerifyInterval = 24h;
// A verification that nobody has asked for replays only if it needs less memory.
inline constexpr uint64_t kArchiveOwnVerifyBytes = 512 * kMiB;
inline constexpr size_t kArchiveQueriesMax = 8;  // of operators, at a time
inline constexpr Duration kArchiveQueryTimeout = 45s;

}  // namespace limits
}  // namespace patronus
