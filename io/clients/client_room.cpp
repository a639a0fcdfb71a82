#include "io/clients/client_room.h"

#include <algorithm>
#include <iterator>

#include "core/base/assert.h"
#include "io/limits.h"

namespace patronus {

void ClientRoom::add(ConnId conn, std::string_view address, bool is_proxy) {
  const auto [at, is_new] = places_.try_emplace(conn);
  PATRONUS_ASSERT(is_new, "a connection comes once");
  take(at->second, conn, address, is_proxy);
}

void ClientRoom::remove(ConnId conn) {
  const auto at = places_.find(conn);
  if (at == places_.end()) return;
  release(at->second);
  places_.erase(at);
}

void ClientRoom::touch(ConnId conn) {
  const auto at = places_.find(conn);
  if (at == places_.end()) return;
  std::list<ConnId>& connections = at->second.holder->second.connections;
  connections.splice(connections.end(), connections, at->second.at);
}

void ClientRoom::move(ConnId conn, std::string_view address, bool is_proxy) {
  const auto at = places_.find(conn);
  if (at == places_.end()) return;
  // A copy: `address` may be the key of the holder that release() erases.
  const std::string to(address);
  release(at->second);
  take(at->second, conn, to, is_proxy);
}

void ClientRoom::take(Place& place, ConnId conn, std::string_view address, bool is_proxy) {
  auto holder = holders_.find(address);
  if (holder == holders_.end()) {
    holder = holders_.emplace(std::string(address), Holder{}).first;
    holder->second.number = next_number_--;
  } else {
    by_load_.erase({holder->second.load, holder->second.number});
  }
  Holder& by = holder->second;
  place.holder = holder;
  place.load = is_proxy ? 1 : limits::kProxyWeight;
  place.at = by.connections.insert(by.connections.end(), conn);
  by.load += place.load;
  by_load_.emplace(std::pair(by.load, by.number), holder);
}

void ClientRoom::release(const Place& place) {
  Holder& by = place.holder->second;
  by_load_.erase({by.load, by.number});
  by.load -= place.load;
  by.connections.erase(place.at);
  if (by.connections.empty()) {
    holders_.erase(place.holder);
  } else {
    by_load_.emplace(std::pair(by.load, by.number), place.holder);
  }
}

std::optional<ConnId> ClientRoom::first_to_go() const {
  if (by_load_.empty()) return std::nullopt;
  return by_load_.rbegin()->second->second.connections.front();
}

std::vector<ConnId> ClientRoom::largest(const std::vector<std::pair<ConnId, size_t>>& held,
                                        size_t bytes) const {
  struct Client {
    size_t bytes = 0;
    std::vector<std::pair<size_t, ConnId>> connections;
  };
  std::map<std::string, Client> clients;
  for (const auto& [conn, own] : held) {
    Client& client = clients[address_of(conn)];
    client.bytes += own;
    client.connections.emplace_back(own, conn);
  }
  std::set<std::pair<size_t, std::string>> by_bytes;
  for (auto& [address, client] : clients) {
    // Sorted so that the last one is closed first; of two with equal size that is the older one.
    std::sort(client.connections.begin(), client.connections.end(), [](const auto& a, const auto& b) {
      return a.first != b.first ? a.first < b.first : a.second > b.second;
    });
    by_bytes.emplace(client.bytes, address);
  }
  std::vector<ConnId> chosen;
  size_t freed = 0;
  while (!by_bytes.empty() && (chosen.empty() || freed < bytes)) {
    const std::string address = by_bytes.extract(std::prev(by_bytes.end())).value().second;
    Client& client = clients.at(address);
    const auto [own, conn] = client.connections.back();
    client.connections.pop_back();
    client.bytes -= own;
    if (!client.connections.empty()) by_bytes.emplace(client.bytes, address);
    chosen.push_back(conn);
    freed += own;
  }
  return chosen;
}

const std::string& ClientRoom::address_of(ConnId conn) const {
  const auto at = places_.find(conn);
  PATRONUS_ASSERT(at != places_.end(), "a connection counts for an address");
  return at->second.holder->first;
}

}  // namespace patronus
