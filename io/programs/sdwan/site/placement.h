// Chooses the placement of a line (uplink): the local address and device to which its probe socket is bound.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/base/values/address.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/programs/patronusctl/base/network.h"

namespace patronus::ctl::agent {

struct Placement {
  Address address;
  std::string device = {};  // empty: any

  [[nodiscard]] std::string text() const { return address.text() + (device.empty() ? "" : " on " + device); }
  friend bool operator==(const Placement&, const Placement&) = default;
};

// Returns the placement, or an error that says why there is none at the moment. `ip` is the resolved address
// of the line's host, or empty. `here` lists the machine's interfaces.
Result<Placement> place_line(const contract::PlannedLine& line, const std::string& ip, bool is_only_line,
                             const std::vector<Interface>& here);

}  // namespace patronus::ctl::agent
