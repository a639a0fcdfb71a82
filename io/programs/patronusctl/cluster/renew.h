// patronusctl node renew: gets a new certificate for this machine's node from its cluster. A timer calls it.
#pragma once

#include <string>
#include <vector>

#include "io/programs/patronusctl/base/output.h"

namespace patronus::ctl {

struct RenewOptions {
  std::string config_file;
  bool always = false;  // renew even if the certificate is valid for long
  // Any node of the cluster can sign. Empty: the node on this machine, which can't once its own certificate
  // has expired.
  std::vector<std::string> endpoints{};
};
// Prints what it did and returns the exit code.
[[nodiscard]] int renew_node(const RenewOptions& options, const std::string& timeout, Format format);

}  // namespace patronus::ctl
