// --check: whether a move will work, from the source's data, statistics and settings.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/common/check_report.h"
#include "io/programs/patronusctl/migration/common/target.h"
#include "io/programs/patronusctl/migration/redis/copier.h"

namespace patronus::ctl::moving {

// Changes nothing. Throws Stop if a side can't be read.
[[nodiscard]] CheckReport check_move(Cluster& cluster, const MoveTarget& target, Copier& copier,
                                     bool imports);

}  // namespace patronus::ctl::moving
