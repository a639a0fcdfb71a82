// patronusctl doctor --network: the link matrix as a table.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Returns the exit code.
[[nodiscard]] int show_network(Cluster& cluster);

}  // namespace patronus::ctl
