// --check: reads both sides, and reports what a copy would do.
#pragma once

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/common/check_report.h"
#include "io/programs/patronusctl/migration/common/target.h"
#include "io/programs/patronusctl/migration/etcd/contents.h"
#include "io/programs/patronusctl/migration/etcd/etcd_side.h"

namespace patronus::ctl::etcd_move {

[[nodiscard]] CheckReport check_import(Cluster& cluster, const MoveTarget& target, EtcdSide& etcd,
                                       const MoveOptions& options);
[[nodiscard]] CheckReport check_export(Cluster& cluster, const MoveTarget& target, EtcdSide& etcd,
                                       const MoveOptions& options);

}  // namespace patronus::ctl::etcd_move
