// Limits of the history of findings and alarms.
#pragma once

#include <cstddef>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

// These two limits apply separately to cluster events and to network alarms, so that alarms can't push out
// cluster events.
inline constexpr size_t kOpenEventsMax = 100;  // plus one event that summarizes the rest
inline constexpr size_t kEndedEventsKept = 400;
inline constexpr size_t kStoredEventsMax = 2'000;  // holds even while the deletion of old events lags
inline constexpr Duration kEndedEventAgeMax = 90 * 24h;
inline constexpr size_t kEventTextBytesMax = 600;  // for each text of an event
inline constexpr size_t kEventKeyBytes = 512;      // an upper bound on a key's quota use, without its value
inline constexpr size_t kEventsPerWrite = 24;
inline constexpr size_t kEventsDroppedPerWrite = 48;

inline constexpr Duration kRecorderInterval = 1s;   // between two checks of the findings
inline constexpr size_t kAlarmScanSecondsMax = 10;  // the longest time between two alarm scans
inline constexpr size_t kSitesPerSecond = 2'000;    // this many sites and paths add 1 s between alarm scans
inline constexpr Duration kEventStall = 5s;         // after a longer pause, the recorder starts afresh

// Hold-down times: how long a problem must last before it becomes an event.
inline constexpr Duration kEventHoldDown = 8s;
inline constexpr Duration kRestartHoldDown = 30s;  // for a node that was shut down, or isn't ready yet
inline constexpr Duration kUpgradeHoldDown = 5min;
// A shorter problem becomes an event if it occurs this many times, with gaps of at most kEventEpisodeGap.
inline constexpr size_t kEventEpisodes = 4;
inline constexpr Duration kEventEpisodeGap = 2min;
// With more, problems that are gone are forgotten at once.
inline constexpr size_t kProblemsTrackedMax = 1'000;

// Quiet times: how long a problem must be gone before its event ends. If the problem comes back, the quiet
// time rises to twice the time that it was gone.
inline constexpr Duration kEventQuiet = 10s;
inline constexpr Duration kAlarmQuiet = 75s;
inline constexpr Duration kBackupQuiet = 45s;  // a new leader reports a failing target after half a minute
inline constexpr Duration kEventQuietMax = 5min;
inline constexpr Duration kNewLeaderQuiet = 10s;  // extra time for a new leader to hear from all nodes
inline constexpr Duration kFlapWriteInterval = 10s;

// A shorter time without a leader, plus two contact timeouts, does not count as an outage.
inline constexpr Duration kOutageMin = 5s;
inline constexpr Duration kNodeMaintenanceMax = 2h;

// Outages (outages.h).
inline constexpr Duration kWitnessWait = 5s;       // then the leader estimates the start of an outage
inline constexpr Duration kEstimateAgeMax = 1min;  // an outage that ended earlier is not estimated
inline constexpr size_t kLeaderContactsKept = 8;

// Absences of nodes (absences.h).
inline constexpr Duration kObservationJitter = 2s;  // members are probed and observed once a second
inline constexpr Duration kAbsenceRecordWait = 3s;  // for an event that the leader is about to write
inline constexpr Duration kAbsenceAgeMax = 2 * kEventQuietMax;  // by then its event has ended
inline constexpr size_t kAbsencesKept = 8;                      // for each member

static_assert(2 * (kOpenEventsMax + 1 + kEndedEventsKept) + kEventsPerWrite < kStoredEventsMax);
static_assert(1 + kEventsPerWrite + 2 * kEventsDroppedPerWrite <= kBatchOpsMax);
static_assert(kEventsPerWrite < kEventsDroppedPerWrite);

}  // namespace patronus::limits
