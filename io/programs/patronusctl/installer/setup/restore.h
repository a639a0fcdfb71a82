// patronusctl setup --restore: makes the data and the certificates of a lost cluster's successor. It throws
// Stop.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/backups/restore_pipeline.h"
#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/protocols/tls/issue.h"

namespace patronus::ctl {

void add_restore_options(const Verb& setup, RestoreRequest& request);

struct RestoredNode {
  NodeFiles files;  // all but the data directory
  RestoreReport report;
  std::vector<std::string> next_steps;
};

// Writes the data directory. If the lost cluster's CA isn't available or must be replaced, creates a new CA
// in the directory `authority`. `certificate` describes the node certificate to issue.
[[nodiscard]] RestoredNode restore_cluster(const RestoreRequest& request, const NodePlace& layout,
                                           const std::string& authority, const tls::Request& certificate);

}  // namespace patronus::ctl
