// Long pauses that end-to-end tests would have to wait out. A test program may shorten them, in builds with
// PATRONUS_MUTANTS. This is not for timeouts: a slow machine must not fail because of a shorter one.
#pragma once

#include <algorithm>

#include "core/base/test_hook.h"
#include "core/base/time.h"

namespace patronus {

#ifdef PATRONUS_MUTANTS
// The factor by which the pauses are divided. It is set before main(), or not at all.
inline constinit TestHook<int> haste;

inline Duration hastened(Duration pause) { return pause / std::max(1, haste.get()); }
#else
constexpr Duration hastened(Duration pause) { return pause; }
#endif

}  // namespace patronus
