// Recognizes metered lines (uplinks that are billed by volume), and estimates the probe traffic on a line. A
// metered path is idle while no policy needs it, and is then probed rarely.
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

// True if the type contains a word such as lte or satellite, as in "4G-backup".
[[nodiscard]] bool is_metered(std::string_view interface_type);

// Returns the probe interval of an idle path on a metered line that has `paths` paths. The line then carries
// at most one probe in 40 seconds, or 53 MB a month if each needs a WireGuard handshake.
[[nodiscard]] inline Duration idle_probe_interval(size_t paths) {
  return std::chrono::seconds(40) * static_cast<int64_t>(std::max<size_t>(paths, 4));
}

// Returns the idle interval for the leader's probes of a path or of the line itself. It shrinks in proportion
// if `probe_interval` is below a second.
[[nodiscard]] inline Duration node_idle_interval(size_t paths, Duration probe_interval) {
  const Duration second = std::chrono::seconds(1);
  return std::max(probe_interval, std::min(probe_interval, second) * (idle_probe_interval(paths) / second));
}
// Only the leader's results decide, so followers multiply their idle interval by this factor.
inline constexpr int64_t kFollowerSlowdown = 4;
// The idle interval of a dead uplink is divided by this factor, since its site may have no other uplink.
inline constexpr int64_t kDeadLineSpeedup = 4;

// Estimates the probe traffic on each line of the site, in bytes per 30 days, including IPv4 headers. A
// `probe_interval` of 0 means that the nodes send no probes.
[[nodiscard]] std::vector<uint64_t> monthly_probe_bytes(const Tables& tables, const Site& site, size_t nodes,
                                                        Duration probe_interval);

}  // namespace patronus::sdwan
