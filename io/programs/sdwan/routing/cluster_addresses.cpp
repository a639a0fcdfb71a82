#include "io/programs/sdwan/routing/cluster_addresses.h"

#include <netdb.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>

namespace patronus::ctl::routing {
namespace {

constexpr size_t kAddressesPerNameMax = 64;
constexpr auto kFirstLookUpTimeout = std::chrono::seconds(1);
constexpr auto kLookUpInterval = std::chrono::seconds(10);

std::vector<Network> addresses_of_name(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (getaddrinfo(name.c_str(), nullptr, &hints, &first) != 0) return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list(first, freeaddrinfo);
  std::vector<Network> addresses;
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) != 0)
      continue;
    if (const auto address = Network::parse_address(text.data())) addresses.push_back(*address);
  }
  return addresses;
}

void remember_addresses(std::vector<Network>& known, const std::vector<Network>& found) {
  for (const Network& address : found) {
    std::erase(known, address);
    known.push_back(address);
    if (known.size() > kAddressesPerNameMax) known.erase(known.begin());
  }
}

}  // namespace

ClusterAddresses::Found ClusterAddresses::of(const std::vector<std::string>& hosts) {
  Found found;
  std::vector<std::string> names;
  for (const std::string& host : hosts) {
    if (const auto address = Network::parse_address(host)) {
      found.addresses.push_back(*address);
    } else {
      names.push_back(host);
    }
  }
  bool has_new_name = false;
  worker_.submit([&](Shared& shared) {
    for (const std::string& name : names)
      has_new_name = shared.names.try_emplace(name).second || has_new_name;
    if (has_new_name) shared.has_new_name = true;
  });
  if (has_new_name) {
    worker_.wait_until(std::chrono::steady_clock::now() + kFirstLookUpTimeout,
                       [](const Shared& shared) { return !shared.has_new_name && !shared.is_looking_up; });
  }
  worker_.locked([&](const Shared& shared) {
    for (const std::string& name : names) {
      const std::vector<Network>& known = shared.names.at(name);
      found.addresses.insert(found.addresses.end(), known.begin(), known.end());
      if (known.empty()) found.has_unresolved = true;
    }
  });
  std::sort(found.addresses.begin(), found.addresses.end());
  return found;
}

void ClusterAddresses::look_up_names() {
  while (worker_.wait_until(std::chrono::steady_clock::now() + kLookUpInterval,
                            [](const Shared& shared) { return shared.has_new_name; })) {
    const auto names = worker_.locked([](Shared& shared) {
      shared.has_new_name = false;
      shared.is_looking_up = true;
      return shared.names;
    });
    for (const auto& name : names) {
      if (worker_.is_stopping()) return;
      const std::vector<Network> found = addresses_of_name(name.first);
      worker_.locked([&](Shared& shared) { remember_addresses(shared.names[name.first], found); });
    }
    worker_.submit([](Shared& shared) { shared.is_looking_up = false; });  // wakes of()
  }
}

}  // namespace patronus::ctl::routing
