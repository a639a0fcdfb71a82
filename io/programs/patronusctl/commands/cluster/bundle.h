// patronusctl doctor --bundle: one file with what a bug report needs. It asks only routes whose responses
// have no secrets, and no keys or values of applications.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

// Asks the nodes that were examined, after Cluster::ask_status(). Throws Stop if the file can't be written.
void write_bundle(const std::string& path, Cluster& cluster, const std::vector<findings::Examined>& examined,
                  const std::vector<findings::Finding>& found);

}  // namespace patronus::ctl
