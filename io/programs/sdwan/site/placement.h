// Where on this machine the socket of a site's line belongs.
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

// `ip` is that of the line's host, or empty if its name isn't resolved. Otherwise returns why the line has no
// place at the moment.
Result<Placement> place_line(const contract::PlannedLine& line, const std::string& ip, bool is_only_line,
                             const std::vector<Interface>& here);

}  // namespace patronus::ctl::agent
