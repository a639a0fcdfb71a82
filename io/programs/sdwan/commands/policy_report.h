// What `policy show` prints. The explanations are the node's, so they are the same as on the policy's page.
#pragma once

#include <string>

#include "io/contract/sdwan/policies.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/sdwan/commands/tables.h"

namespace patronus::ctl {

// Both return an exit code. For a policy from a tag, the first lists the pairs that need attention.
int report_policy(Cluster& cluster, const contract::PolicyView& policy);
int report_pair(Cluster& cluster, const contract::PolicyView& policy, const TableItem& source);

[[nodiscard]] Rows pair_row(const contract::PairView& pair);
[[nodiscard]] std::string pair_counts_text(const contract::PairCounts& counts);
// The id alone if the site can't be read.
[[nodiscard]] std::string site_with_name(Cluster& cluster, const std::string& id);

}  // namespace patronus::ctl
