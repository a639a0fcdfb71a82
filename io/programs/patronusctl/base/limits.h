// Limits of the command line.
#pragma once

#include "io/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kStateFileBytesMax = 1'024 * kMiB;  // of state import
inline constexpr size_t kCtlPagesMax = 10'000;
inline constexpr Duration kCtlTimeoutMax = 10min;

}  // namespace patronus::limits
