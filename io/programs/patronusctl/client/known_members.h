// Remembers the members of the cluster behind the default endpoints, so that a command still works when those
// are down. They are in members.json beside the session; a failure to store them is ignored.
#pragma once

#include <string>
#include <vector>

#include "io/contract/schema.h"

namespace patronus::ctl {

struct KnownMembers {
  std::vector<std::string> endpoints;  // that have named the members
  std::string ca;                      // with which those were verified
  std::vector<std::string> members;    // as endpoints

  contract::Object table();
};

// Empty unless they were stored for exactly these endpoints and this authority.
[[nodiscard]] std::vector<std::string> known_members(const std::vector<std::string>& endpoints,
                                                     const std::string& ca);
void remember_members(const KnownMembers& known);

}  // namespace patronus::ctl
