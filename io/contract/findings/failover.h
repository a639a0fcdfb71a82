// Whether the measured links and disks of a cluster suit the setting `failover fast`.
#pragma once

#include <optional>
#include <string>

#include "io/contract/cluster/cluster_status.h"

namespace patronus::findings {

// Names the first link or disk that is too slow for fast failover; nullopt if none is known to be.
[[nodiscard]] std::optional<std::string> too_slow_for_fast_failover(const contract::ClusterStatus& status);
// Why fast failover isn't recommended; nullopt if it is. All members must be measured, and be well within the
// limits of too_slow_for_fast_failover(), so that the recommendation isn't followed by a finding.
[[nodiscard]] std::optional<std::string> doubt_about_fast_failover(const contract::ClusterStatus& status);

}  // namespace patronus::findings
