// patronusctl doctor --bundle: one file with what a bug report needs. It asks only routes whose responses
// have no secrets, and no keys or values of applications.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Collects reports from the nodes in `examined`, and writes them to a new file. Call Cluster::ask_status()
// first. Throws Stop if the file can't be written.
void write_bundle(const std::string& path, Cluster& cluster, const std::vector<findings::Examined>& examined,
                  const std::vector<findings::Finding>& found);

}  // namespace patronus::ctl
