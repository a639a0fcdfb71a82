// Which lines are paid by volume, and what probes cost on a line.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

// Whether the type has the word "private", as in "private-mpls".
[[nodiscard]] bool is_private_uplink(std::string_view interface_type);

// By a word of the line's type, such as lte or 4G-backup.
[[nodiscard]] bool is_metered(std::string_view interface_type);

// Between two probes of an idle path on a metered line that has so many paths. So the line carries at most
// one probe in 40 seconds, which takes 53 MB a month even if each needs a handshake of WireGuard.
[[nodiscard]] inline Duration idle_probe_interval(size_t paths) {
  return std::chrono::seconds(40) * static_cast<int64_t>(std::max<size_t>(paths, 4));
}

// The same for the leader's probes, which are also sent to the line's endpoint. It shrinks with a probe
// interval below a second.
[[nodiscard]] inline Duration node_idle_interval(size_t paths, Duration probe_interval) {
  const Duration second = std::chrono::seconds(1);
  return std::max(probe_interval, std::min(probe_interval, second) * (idle_probe_interval(paths) / second));
}
// Only the leader's results decide, so the other nodes wait so many times as long.
inline constexpr int64_t kFollowerSlowdown = 4;
// A dead endpoint is probed so many times as often, since its site may have no other line.
inline constexpr int64_t kDeadLineSpeedup = 4;

// For each line of the site, in 30 days and with the headers of IPv4. A probe interval of 0 means no probes
// of nodes.
[[nodiscard]] std::vector<uint64_t> monthly_probe_bytes(const Tables& tables, const Site& site, size_t nodes,
                                                        Duration probe_interval);

}  // namespace patronus::sdwan
