// The process of "patronusctl lock run" that its caller sees (locked_process.h).
#pragma once

#include <sys/types.h>

#include <functional>

namespace patronus::ctl {

// Runs `keep` in a child, the keeper, with all signals blocked. It gets this process's id, and returns a
// status as waitpid() does, with which both processes end. Returns only if no child can be started.
void stand_for(const std::function<int(pid_t front)>& keep);

}  // namespace patronus::ctl
