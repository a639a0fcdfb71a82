// The databases of an application in the cluster, through the HTTP API (io/services/keys/redis_commands.cpp).
#pragma once

#include <memory>
#include <string>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/redis/side.h"

namespace patronus::ctl::moving {

// `application` is the namespace of database 0. If `is_source` is true, listing the databases throws Stop if
// the user may not read all of them.
[[nodiscard]] std::unique_ptr<Side> cluster_side(Cluster& cluster, std::string application, bool is_source);

}  // namespace patronus::ctl::moving
