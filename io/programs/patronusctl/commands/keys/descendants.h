// Finds and kills the descendants of this process: its children, their children, and so on.
#pragma once

#include <sys/types.h>

#include <optional>
#include <vector>

namespace patronus::ctl {

// Makes this process a subreaper, so that an orphaned descendant is reparented to it and not to init.
void adopt_orphans();

// The descendants that are still running. With `session`, only the descendants in that session, which
// excludes daemons.
[[nodiscard]] std::vector<pid_t> descendants(std::optional<pid_t> session = std::nullopt);

// Sends SIGKILL to descendants(session), and to the processes that they start meanwhile. Skips processes that
// this user may not kill.
void kill_descendants(std::optional<pid_t> session = std::nullopt);

}  // namespace patronus::ctl
