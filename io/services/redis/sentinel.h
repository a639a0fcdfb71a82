// Discovery for clients of Redis Sentinel. At its Redis port, each node names itself as the master. At the
// Sentinel ports (sentinel_port.h), all nodes name the same one, as real Sentinels do.
#pragma once

#include <array>
#include <optional>
#include <string_view>

#include "io/base/values/address.h"
#include "io/node/gateway/gateway.h"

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

}  // namespace patronus::redis
