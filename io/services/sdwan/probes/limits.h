// Limits of the SD-WAN engine and its probes.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/state/sdwan/limits.h"

namespace patronus::limits {

// Verdicts.
inline constexpr size_t kProbeWindow = 60;     // results from which latency, jitter and loss are calculated
inline constexpr size_t kProbesJudged = 8;     // the latest results, which decide about reachability
inline constexpr size_t kProbesToSuspect = 3;  // missed in a row: quick probes follow
inline constexpr size_t kQuickProbes = 5;      // if all of them are missed too, the target is unreachable
inline constexpr size_t kProbesMissedToFall = kProbesToSuspect + kQuickProbes;
inline constexpr size_t kProbesHeardToRise = 8;    // answered in a row: it is reachable again
inline constexpr size_t kFirstVerdictProbes = 20;  // before the first verdict about a path
inline constexpr size_t kDegradedAfter = 3;        // results in a row that are too bad
inline constexpr size_t kRestoredAfter = 8;
inline constexpr uint8_t kScoreDegraded = 50;            // a path with a lower score is degraded
inline constexpr uint8_t kScoreRestored = 60;            // from this score on it isn't any more
inline constexpr uint8_t kScoreChange = 10;              // such a change is written at once
inline constexpr uint32_t kLatencyChangeUs = 10'000;     // the same, if it is also half of the latency
inline constexpr Duration kFiguresFollowed = 60s;        // after such a change, smaller ones are written too:
inline constexpr uint8_t kScoreChangeFollowed = 4;       // of the score,
inline constexpr uint32_t kLossChangeFollowed = 20'000;  // of the loss, in ppm,
inline constexpr uint32_t kLatencyFollowedUs = 1'000;    // of the latency, if it is also a tenth of it
inline constexpr Duration kSeenGranularity = 1min;  // precision of an endpoint's last response in the log
inline constexpr size_t kSeenTimesPerSecond = 100;  // with more endpoints, it is less precise
inline constexpr Duration kVerdictInterval = 1s;
inline constexpr Duration kVerdictBacklogInterval = 250ms;  // after an entry that was at least half full
inline constexpr Duration kVerdictRetry = 5s;  // until a proposal that wasn't applied is repeated
inline constexpr size_t kVerdictScan = 4'096;  // endpoints and paths that are checked in one second

// Probes.
inline constexpr Duration kProbeTimeout = 2s;      // a later response doesn't count
inline constexpr Duration kPathProbeTimeout = 4s;  // includes the way to the first site and back
inline constexpr Duration kProbeRemembered = 10s;  // then a late or repeated response isn't recognized
inline constexpr Duration kQuickProbeSpacing = 100ms;
inline constexpr size_t kProbesPerSecond = 2'000;  // by default; with more targets, each is probed less often
inline constexpr size_t kProbesPerTurn = 64;       // of the engine, or a fiftieth of the rate
inline constexpr size_t kSparePathRoundsMax = 4;   // of which one probes a path that no policy selects
inline constexpr size_t kTargetsSwept = 512;       // sites or paths that a turn compares with the tables
inline constexpr Duration kProbeTurn = 10ms;       // the shortest time between two turns
inline constexpr Duration kProbeStall = 500ms;     // after a longer pause, the probes in flight don't count
inline constexpr size_t kProbesRemembered = 131'072;
inline constexpr size_t kProbeEndpointsForCutOff = 3;  // with fewer, silence may not be this node's fault
inline constexpr size_t kSamplesKept = 600;            // for each endpoint or path
inline constexpr size_t kSamplesKeptAll = 1'000'000;   // in total; with more targets, fewer for each
inline constexpr size_t kSamplesKeptMin = 8;
inline constexpr int64_t kSampleMinutesMax = 60;  // that a request may ask for
inline constexpr size_t kProbeDatagramBytesMax = 512;
inline constexpr int kProbeSocketBytes = 1 << 20;  // for responses that haven't been read yet

// Alarms and metrics.
inline constexpr Duration kSiteHoldDown =
    3s;  // before it is an event; probes have taken some seconds already
inline constexpr size_t kSampledPathsMax = 4'096;  // for /ws/metrics, each second
inline constexpr size_t kAlarmFindingsMax = 20;
inline constexpr int64_t kRouteDiffersAfterMs = 30'000;
inline constexpr size_t kMeasuredObjects = 500;  // sites, paths, policies and alarms with metrics, each

// With more sites and paths than this, what is derived from all of them is kept for a second for each so
// many.
inline constexpr size_t kOverviewRowsPerSecond = 16'384;
inline constexpr size_t kPathChoicesPerPage = 2'048;  // of a list of pairs

// Names of endpoints.
inline constexpr size_t kProbeLookUpsMax = 2;         // at the same time
inline constexpr Duration kProbeNameKept = 60s;       // then it is looked up again
inline constexpr Duration kProbeNameRetry = 5s;       // after a name wasn't found
inline constexpr Duration kProbeNameTrusted = 10min;  // the last known address, while lookups fail

// The responder at the other site.
inline constexpr size_t kForwardsMax = 4'096;  // that wait for another site's response
inline constexpr Duration kForwardTimeout = 2s;
inline constexpr size_t kResponderNoncesKept = 16'384;           // a repeated probe is answered only once
inline constexpr size_t kResponderNamesMax = kWideEndpointsMax;  // a hub probes all other sites

static_assert(kProbesJudged <= kFirstVerdictProbes && kFirstVerdictProbes <= kProbeWindow);
static_assert(kProbesMissedToFall <= kProbesJudged && kProbesHeardToRise <= kProbesJudged);
static_assert(kProbesMissedToFall + kProbesHeardToRise > kProbesJudged, "no window says both");
static_assert(kProbesToSuspect < kProbesMissedToFall);
static_assert(kPathProbeTimeout >= kForwardTimeout + kProbeTimeout);
static_assert(kProbeRemembered > kPathProbeTimeout);
static_assert(kProbesPerSecond * 10 <= kProbesRemembered, "a probe is remembered for kProbeRemembered");
static_assert((kWideEndpointsMax + kWidePathsMax) * kSamplesKeptMin <= kSamplesKeptAll);
static_assert(kProbesPerTurn * 100 >= kProbesPerSecond, "turns are often enough");

}  // namespace patronus::limits
