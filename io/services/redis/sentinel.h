// Discovery for Redis Sentinel clients. On its Redis port, each node reports itself as the master. On the
// Sentinel ports (sentinel_port.h), all nodes report the same master, as real Sentinels do.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "io/base/values/address.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/clients.h"

namespace patronus::redis {

// Some clients ask for all masters and look for theirs, so it must have one of these names.
inline constexpr std::array<std::string_view, 2> kMasterNames{"mymaster", "patronus"};

struct Master {
  NodeId id;
  Address address;  // of its Redis port
};

// True for the channels and patterns at which clients listen for a failover at the Redis port.
[[nodiscard]] bool is_sentinel_channel(std::string_view name);
// The master that the Sentinel ports name: the leader, or another member if the leader has no Redis port.
// nullopt if this node can't serve, or no member has a Redis port.
[[nodiscard]] std::optional<Master> common_master(const Gateway& gateway, Now now);

// Tells the clients that listen for a failover which node to use instead.
class FailoverNotices {
 public:
  FailoverNotices(Gateway& gateway, Clients& clients, const Address& own_address)
      : gateway_(gateway), clients_(clients), own_address_(own_address) {}

  void add_listener(ConnId conn) { listeners_.insert(conn); }
  void remove_listener(ConnId conn) {
    if (listeners_.erase(conn) > 0 && listeners_.empty()) seen_ = {};
  }
  // Call it at the deadline.
  void serve(Now now);
  [[nodiscard]] Instant deadline() const { return listeners_.empty() ? Instant::never() : seen_.next_check; }

 private:
  struct Seen {
    std::map<NodeId, Address> heard;  // the other nodes that were online at the last check
    std::map<NodeId, Address> heard_before;
    std::optional<Master> master;  // what the Sentinel port reported at the last check
    Instant next_check;
  };

  // Sends +switch-master to the listeners on the Sentinel port, or to those on the Redis port.
  void announce_switch(bool at_sentinel_port, const Address& from, const Address& to);

  Gateway& gateway_;
  Clients& clients_;
  const Address& own_address_;
  std::set<ConnId> listeners_;
  Seen seen_;
};

}  // namespace patronus::redis
