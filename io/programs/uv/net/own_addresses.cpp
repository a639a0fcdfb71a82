#include "io/programs/uv/net/own_addresses.h"

#include <unistd.h>
#include <uv.h>

#include <array>

#include "io/base/socket_address.h"

namespace patronus::uv {

std::string host_name() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

std::vector<std::string> own_addresses() {
  std::vector<std::string> addresses;
  uv_interface_address_t* all = nullptr;
  int count = 0;
  if (uv_interface_addresses(&all, &count) != 0) return addresses;
  for (int i = 0; i < count; ++i) {
    const std::optional<Network> ip = ip_of(reinterpret_cast<const sockaddr*>(&all[i].address));
    if (ip && all[i].is_internal == 0 && !Network::parse("fe80::/10")->contains(*ip))
      addresses.push_back(ip->address_text());
  }
  uv_free_interface_addresses(all, count);
  return addresses;
}

}  // namespace patronus::uv
