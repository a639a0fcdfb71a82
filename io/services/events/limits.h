// Limits of the history of findings and alarms.
#pragma once

#include <cstddef>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

// These two count for the cluster and for the network apart, so that alarms push nothing else out.
inline constexpr size_t kOpenEventsMax = 100;  // and one event for the rest
inline constexpr size_t kEndedEventsKept = 400;
inline constexpr size_t kStoredEventsMax = 2'000;  // also while dropping lags behind
inline constexpr Duration kEndedEventAgeMax = 90 * 24h;
inline constexpr size_t kEventTextBytesMax = 600;  // each of its texts
inline constexpr size_t kEventKeyBytes = 512;      // more than a key counts in the quota, besides its value
inline constexpr size_t kEventsPerWrite = 24;
inline constexpr size_t kEventsDroppedPerWrite = 48;

inline constexpr Duration kRecorderInterval = 1s;   // between two looks at the findings
inline constexpr size_t kAlarmScanSecondsMax = 10;  // between two looks at the alarms
inline constexpr size_t kSitesPerSecond = 2'000;    // with more sites and paths, alarms are seen less often
inline constexpr Duration kEventStall = 5s;         // after a longer pause, the recorder starts afresh

// How long a problem lasts before it is an event.
inline constexpr Duration kEventHoldDown = 8s;
inline constexpr Duration kRestartHoldDown = 30s;  // for a node that was shut down, or isn't ready yet
inline constexpr Duration kUpgradeHoldDown = 5min;
// A shorter one is an event if it comes so often, each time within kEventEpisodeGap.
inline constexpr size_t kEventEpisodes = 4;
inline constexpr Duration kEventEpisodeGap = 2min;
inline constexpr size_t kProblemsTrackedMax = 1'000;  // beyond it, those that went away are forgotten at once

// How long a problem is away before its event ends. After a return it is twice the time that it was away.
inline constexpr Duration kEventQuiet = 10s;
inline constexpr Duration kAlarmQuiet = 75s;
inline constexpr Duration kBackupQuiet = 45s;  // a new leader reports a failing target after half a minute
inline constexpr Duration kEventQuietMax = 5min;
inline constexpr Duration kNewLeaderQuiet = 10s;  // is added until a new leader has heard everybody
inline constexpr Duration kFlapWriteInterval = 10s;

inline constexpr Duration kOutageMin = 5s;  // beyond two contact timeouts
inline constexpr Duration kNodeMaintenanceMax = 2h;

static_assert(2 * (kOpenEventsMax + 1 + kEndedEventsKept) + kEventsPerWrite < kStoredEventsMax);
static_assert(1 + kEventsPerWrite + 2 * kEventsDroppedPerWrite <= kBatchOpsMax);
static_assert(kEventsPerWrite < kEventsDroppedPerWrite);

}  // namespace patronus::limits
