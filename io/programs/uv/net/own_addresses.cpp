#include "io/programs/uv/net/own_addresses.h"

#include <netinet/in.h>
#include <unistd.h>
#include <uv.h>

#include <array>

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
    const uv_interface_address_t& one = all[i];
    const bool v6 = one.address.address4.sin_family == AF_INET6;
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int code = v6 ? uv_ip6_name(&one.address.address6, text.data(), text.size())
                        : uv_ip4_name(&one.address.address4, text.data(), text.size());
    const bool is_local =
        one.is_internal != 0 || (v6 && IN6_IS_ADDR_LINKLOCAL(&one.address.address6.sin6_addr));
    if (code == 0 && !is_local) addresses.emplace_back(text.data());
  }
  uv_free_interface_addresses(all, count);
  return addresses;
}

}  // namespace patronus::uv
