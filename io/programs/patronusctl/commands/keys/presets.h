// What --preset kubernetes sets for a namespace or an application.
#pragma once

#include <cstdint>

namespace patronus::ctl {

// Every five minutes, the Kubernetes API server compacts the revisions that are older than five minutes. The
// history must be large enough to keep all revisions until then.
inline constexpr uint64_t kKubernetesHistoryBytes = uint64_t{256} * 1024 * 1024;

}  // namespace patronus::ctl
