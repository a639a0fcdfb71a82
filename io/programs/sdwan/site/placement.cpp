#include "io/programs/sdwan/site/placement.h"

#include <algorithm>
#include <optional>

#include "core/state/sdwan/table_ops.h"
#include "io/programs/sdwan/site/tunnel_plan.h"

namespace patronus::ctl::agent {
namespace {

// Binds to the device's address, so that the operator's source-based rules apply. If the device has several
// addresses, binds to the wildcard, because the NAT router may forward to any of them.
Placement behind_nat(const Address& any, const std::string& device, const std::vector<Interface>& here) {
  std::vector<std::string> ips;
  for (const Interface& interface : here) {
    const std::string ip = interface.address.address_text();
    if (interface.name == device && interface.address.is_v6 == (any.host == "::") && !ip.starts_with("fe80:"))
      ips.push_back(ip);
  }
  return {ips.size() == 1 ? Address{ips.front(), any.port} : any, device};
}

// Binds to the device's first address that isn't link-local, preferring IPv4.
Result<Placement> at_own_address(const std::string& device, const std::vector<Interface>& here) {
  for (const bool is_v6 : {false, true}) {
    for (const Interface& interface : here) {
      const std::string ip = interface.address.address_text();
      if (interface.name == device && interface.address.is_v6 == is_v6 && !ip.starts_with("fe80:") &&
          !ip.starts_with("169.254."))
        return Placement{{ip, kAutomaticLinePort}, device};
    }
  }
  return Error::invalid("interface " + device + " is missing or has no address");
}

}  // namespace

Result<Placement> place_line(const contract::PlannedLine& line, const std::string& ip, bool is_only_line,
                             const std::vector<Interface>& here) {
  if (is_automatic(line.address)) return at_own_address(line.address.substr(kAutomaticLine.size()), here);
  const std::optional<Address> endpoint = parse_address(line.address);
  if (!endpoint) return Error::invalid("invalid address: expected HOST:PORT");
  const Address own{ip, endpoint->port};
  if (own.is_loopback()) return Placement{own};
  // Routers often keep addresses on the loopback device, but packets never arrive there, so don't bind to it.
  if (const Interface* owner = interface_with(here, ip))
    return Placement{own, owner->name == "lo" ? "" : owner->name};

  // No interface has the address: it belongs to a NAT router, or the uplink is down.
  const Address any{ip.contains(':') ? "::" : "0.0.0.0", own.port};
  const std::optional<Network> gateway = Network::parse(line.gateway);
  if (!line.interface.empty()) {
    if (!std::ranges::contains(here, line.interface, &Interface::name))
      return Error::invalid("interface " + line.interface + " is missing or has no address");
    return behind_nat(any, line.interface, here);
  }
  if (const Interface* beside = gateway ? interface_beside(here, *gateway) : nullptr)
    return behind_nat(any, beside->name, here);
  if (gateway) return Error::invalid("no interface is on the same network as gateway " + line.gateway);
  if (is_only_line) return Placement{any};
  if (ip.empty()) return Error::invalid("the host name has not been resolved");
  return Error::invalid(
      "the address is not assigned to this machine; if it is behind NAT, set the uplink's interface or "
      "gateway");
}

}  // namespace patronus::ctl::agent
