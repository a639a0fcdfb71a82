// Limits of the SD-WAN's routes.
#pragma once

#include "core/state/sdwan/limits.h"

namespace patronus::limits {

inline constexpr size_t kImportJsonMembersMax = 32 * kSitesMax;
// After this many errors, the rest of a sheet isn't checked.
inline constexpr size_t kImportErrorsMax = 1'000;
inline constexpr size_t kImportItemsShown = 100;   // changes or errors in the response
inline constexpr size_t kAlarmPoliciesShown = 50;  // policies listed per alarm

}  // namespace patronus::limits
