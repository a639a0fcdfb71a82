// "patronusctl lock run" has two processes (see locked_process.h). The front is the process that the caller
// has started, and it forwards signals. Its child, the keeper, renews the lock and runs the command.
#pragma once

#include <sys/types.h>

#include <functional>

namespace patronus::ctl {

// Forks the keeper, which calls `keep` with the front's pid and with all signals blocked. `keep` returns a
// wait status, and both processes exit with that status. Returns only if fork() fails.
void stand_for(const std::function<int(pid_t front)>& keep);

}  // namespace patronus::ctl
