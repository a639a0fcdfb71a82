// Whether the keys of an import fit in the quotas of their namespaces, their application and the cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/common/check_report.h"
#include "io/programs/patronusctl/migration/common/target.h"

namespace patronus::ctl {

// The bytes that an import adds to the quota usage, by namespace.
using AddedBytes = std::map<std::string, uint64_t>;

// Adds a finding "quota" for each quota that applies: a problem if the keys don't fit, and a warning if they
// leave less than a tenth free. A quota that the user may not read gives the warning "quota_unknown".
void check_quotas(Cluster& cluster, MovedProtocol protocol, const AddedBytes& added, CheckReport& report);

}  // namespace patronus::ctl
