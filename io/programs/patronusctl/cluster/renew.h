// patronusctl node renew: gets a new certificate for this machine's node from its cluster. A timer calls it.
#pragma once

#include <string>

#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl {

struct RenewOptions {
  std::string config_file;
  bool always = false;  // renew even if the certificate is valid for long
};
// Prints what it did and returns the exit code. Any node of the cluster can sign. Without an endpoint it asks
// the node on this machine.
[[nodiscard]] int renew_node(const Connection& connection, const RenewOptions& options);

}  // namespace patronus::ctl
