// patronusctl history: the changes of leader, and how long there was none.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Returns the exit code.
[[nodiscard]] int show_history(Cluster& cluster);

}  // namespace patronus::ctl
