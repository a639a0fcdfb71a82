// Describes a site's agent for `patronusctl site show`.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// One line, such as "online on shop-7, routing on".
[[nodiscard]] std::string agent_line(Cluster& cluster, const std::string& site_id);

}  // namespace patronus::ctl
