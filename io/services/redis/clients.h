// The connections of Redis clients.
#pragma once

#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/services/redis/connection.h"

namespace patronus::redis {

class Clients {
 public:
  using Map = std::unordered_map<ConnId, std::unique_ptr<Connection>>;

  void add(ConnId conn, std::unique_ptr<Connection> client) { all_.emplace(conn, std::move(client)); }
  void remove(ConnId conn) { all_.erase(conn); }
  [[nodiscard]] const Map& all() const { return all_; }
  [[nodiscard]] Connection& at(ConnId conn) const { return *all_.at(conn); }
  // Null if the connection is closed.
  [[nodiscard]] Connection* find(ConnId conn) const {
    const auto found = all_.find(conn);
    return found == all_.end() ? nullptr : found->second.get();
  }

  // Schedules the connection for later in this turn of the event loop: the server then writes its output,
  // runs its next commands, or closes it.
  void touch(Connection& client) {
    if (!std::exchange(client.is_touched, true)) touched_.push_back(client.place.conn);
  }
  [[nodiscard]] bool has_touched() const { return !touched_.empty(); }
  [[nodiscard]] std::vector<ConnId> take_touched() { return std::exchange(touched_, {}); }

 private:
  Map all_;
  std::vector<ConnId> touched_;
};

}  // namespace patronus::redis
