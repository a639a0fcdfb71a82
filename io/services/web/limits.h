// Limits of the dashboard's streams.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

inline constexpr Duration kSampleInterval = 1s;         // of /ws/metrics
inline constexpr size_t kEventRowsPerInterval = 8'192;  // with more sites and paths, searches are rarer
inline constexpr Duration kEventInterval = 250ms;       // between searches for new events
inline constexpr size_t kEventsKept = 4'096;            // for clients that read slowly or resume

}  // namespace patronus::limits
