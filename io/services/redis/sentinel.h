// Each node is a Sentinel that names itself as the master.
#pragma once

#include <array>
#include <map>
#include <string_view>

#include "io/base/values/address.h"
#include "io/node/gateway/gateway.h"

namespace patronus::redis {

// Some clients ask for all masters and look for theirs, so it must have one of these names.
inline constexpr std::array<std::string_view, 2> kMasterNames{"mymaster", "patronus"};

// True for the channels and patterns at which clients listen for a failover.
[[nodiscard]] bool is_sentinel_channel(std::string_view name);
// The other voters that serve Redis clients. Some clients replace their own list by this one.
[[nodiscard]] std::map<NodeId, Address> other_sentinels(const Gateway& gateway);

}  // namespace patronus::redis
