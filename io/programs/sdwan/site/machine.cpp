#include "io/programs/sdwan/site/machine.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <fstream>
#include <memory>

#include "io/base/json/base64.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/base/files.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kTunnelKeyBytes = 32;

// -1 if there is no such setting.
int kernel_setting(const std::string& path) {
  int value = 0;
  return std::ifstream("/proc/sys/net/" + path) >> value ? value : -1;
}

}  // namespace

const Network* MachineState::inside_of(bool is_v6) const {
  const auto at = std::ranges::find(inside, is_v6, &Network::is_v6);
  return at == inside.end() ? nullptr : &*at;
}

std::vector<std::string> MachineState::problems() const {
  std::vector<std::string> all{forwarding[0], forwarding[1], filter};
  std::erase(all, "");
  return all;
}

MachineState read_machine_state(const std::vector<Network>& own_networks,
                                const std::vector<std::string>& devices) {
  MachineState machine;
  for (const Interface& interface : interfaces_here()) {
    Network address = interface.address;
    address.length = address.full_length();
    const auto has_it = [&](const Network& network) { return network.contains(address); };
    // The agent's tunnels have copies of these addresses.
    if (machine.inside_of(address.is_v6) == nullptr && !interface.name.starts_with("patronus") &&
        std::ranges::any_of(own_networks, has_it))
      machine.inside.push_back(address);
  }
  for (const Network& network : own_networks) {
    if (std::ranges::contains(machine.inside, network)) continue;
    if (!network.is_v6 && kernel_setting("ipv4/ip_forward") == 0)
      machine.forwarding[0] = "IP forwarding is disabled; set net.ipv4.ip_forward=1";
    if (network.is_v6 && kernel_setting("ipv6/conf/all/forwarding") == 0)
      machine.forwarding[1] = "IPv6 forwarding is disabled; set net.ipv6.conf.all.forwarding=1";
  }
  // Linux takes the higher of the two values, of which 1 is strict and 2 is loose.
  const int everywhere = kernel_setting("ipv4/conf/all/rp_filter");
  for (const std::string& device : devices) {
    if (machine.filter.empty() &&
        std::max(everywhere, kernel_setting("ipv4/conf/" + device + "/rp_filter")) == 1)
      machine.filter = "strict reverse path filtering on " + device +
                       " breaks failover; set net.ipv4.conf.all.rp_filter=2";
  }
  return machine;
}

// X25519 takes any 32 bytes (RFC 7748, section 5).
void create_tunnel_key(const std::string& file) {
  std::string key(kTunnelKeyBytes, '\0');
  if (RAND_priv_bytes(reinterpret_cast<unsigned char*>(key.data()), static_cast<int>(key.size())) != 1)
    throw Stop{kError, "OpenSSL failed to generate random bytes"};
  or_stop(write_file(file, json::base64_encode(key) + "\n", kPrivate, IfThere::kReplace));
}

std::string public_tunnel_key(const std::string& file) {
  const std::string secret = json::base64_decode(trimmed(read_text(file).value_or(""))).value_or("");
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> pair(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr,
                                   reinterpret_cast<const unsigned char*>(secret.data()), secret.size()),
      EVP_PKEY_free);
  std::string key(kTunnelKeyBytes, '\0');
  size_t size = key.size();
  if (!pair ||
      EVP_PKEY_get_raw_public_key(pair.get(), reinterpret_cast<unsigned char*>(key.data()), &size) != 1)
    throw Stop{kError, "'" + file +
                           "' does not contain a WireGuard key; delete it if it exists, and run patronusctl "
                           "site join again"};
  return json::base64_encode(key);
}

}  // namespace patronus::ctl::agent
