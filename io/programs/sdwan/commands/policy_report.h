// The output of `policy show` and `policy pairs`. A pair is a policy with one of its source sites. The node
// supplies the explanations, so they are the same as on the dashboard.
#pragma once

#include <string>

#include "io/contract/sdwan/policies.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/sdwan/commands/tables.h"

namespace patronus::ctl {

// Both print a report and return an exit code. For a tag-based policy, report_policy() lists the pairs that
// have a problem.
int report_policy(Cluster& cluster, const contract::PolicyView& policy);
int report_pair(Cluster& cluster, const contract::PolicyView& policy, const TableItem& source);

[[nodiscard]] Rows pair_row(const contract::PairView& pair);
[[nodiscard]] std::string pair_counts_text(const contract::PairCounts& counts);
// Returns "NAME (ID)", or only the id for JSON output or if the site can't be read.
[[nodiscard]] std::string site_with_name(Cluster& cluster, const std::string& id);

}  // namespace patronus::ctl
