// What --preset kubernetes sets for a namespace or an application.
#pragma once

#include <cstdint>

namespace patronus::ctl {

// The API server compacts every five minutes, to the revision of five minutes ago. Until then, the budget
// must not be used up.
inline constexpr uint64_t kKubernetesHistoryBytes = uint64_t{256} * 1024 * 1024;

}  // namespace patronus::ctl
