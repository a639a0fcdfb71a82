// Decides which client loses a connection when the node has no room for another one: the client (an address,
// or an application) with the most connections loses the one that it used least recently. So a client that
// floods a node with connections only disconnects itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "io/node/ports.h"

namespace patronus {

class ClientRoom {
 public:
  // `is_proxy`: a trusted proxy carries the requests of many clients, so each of its connections counts as
  // 1/limits::kProxyWeight of a client's.
  void add(ConnId conn, std::string_view address, bool is_proxy);
  void remove(ConnId conn);
  // The connection was used just now.
  void touch(ConnId conn);

  // The connection to close next; nullopt if there is none.
  [[nodiscard]] std::optional<ConnId> first_to_go() const;
  // What the client with the most holds, and what this one does. A connection counts limits::kProxyWeight.
  [[nodiscard]] size_t highest_load() const { return by_load_.empty() ? 0 : by_load_.rbegin()->first.first; }
  [[nodiscard]] size_t load_of(std::string_view address) const;
  [[nodiscard]] size_t size() const { return places_.size(); }

 private:
  struct Holder {
    uint64_t number = 0;  // higher for holders that came earlier
    size_t load = 0;
    std::list<ConnId> connections;  // the least recently used first
  };
  using Holders = std::map<std::string, Holder, std::less<>>;
  struct Place {
    Holders::iterator holder;
    std::list<ConnId>::iterator at;
    size_t load = 0;
  };

  void take(Place& place, ConnId conn, std::string_view address, bool is_proxy);
  void release(const Place& place);

  Holders holders_;
  // Ordered by load; among equal loads the oldest holder is last.
  std::map<std::pair<size_t, uint64_t>, Holders::iterator> by_load_;
  std::unordered_map<ConnId, Place> places_;
  uint64_t next_number_ = UINT64_MAX;
};

}  // namespace patronus
