// The processes that this one has started, directly or not.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <vector>

namespace patronus::ctl {

// Orphans among them stay descendants of this process.
void adopt_orphans();

// Those that have not ended. With `session`, without daemons: only those in this session.
[[nodiscard]] std::vector<pid_t> descendants(std::optional<pid_t> session = std::nullopt);

// Kills these, and what they start meanwhile. Gives up on those that this user may not kill.
void kill_descendants(std::optional<pid_t> session = std::nullopt);

}  // namespace patronus::ctl
