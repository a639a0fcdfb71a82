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

// It can be repeated, and then goes on where it has stopped. Returns the exit code, or throws Stop.
[[nodiscard]] int remove_setup(const Connection& connection, const RemovalOptions& options);

}  // namespace patronus::ctl
