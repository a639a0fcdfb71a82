#include "io/node/clients/client_room.h"

#include "core/base/assert.h"
#include "io/base/limits.h"
#include "io/node/limits.h"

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

size_t ClientRoom::load_of(std::string_view address) const {
  const auto holder = holders_.find(address);
  return holder == holders_.end() ? 0 : holder->second.load;
}

}  // namespace patronus
