// patronusctl tls replace: takes the cluster through the steps that replace its CA.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

struct ReplaceOptions {
  std::string directory;
  std::string wait = "2m";  // for each step
  bool force = false;
};

// Continues where an earlier call has stopped. Returns the exit code, or throws Stop.
[[nodiscard]] int replace_authority(const Connection& connection, const ReplaceOptions& options);

}  // namespace patronus::ctl
