// patronusctl setup --remove: takes this machine out of its cluster, and undoes the setup.
#pragma once

#include "io/programs/patronusctl/certificates/node_files.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

struct RemovalOptions {
  NodePlace place = {};
  bool is_dry_run = false;
  bool is_forced = false;
};

// After an interruption, a second call resumes the removal. Returns the exit code, or throws Stop.
[[nodiscard]] int remove_setup(const Connection& connection, const RemovalOptions& options);

}  // namespace patronus::ctl
