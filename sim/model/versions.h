// Which requests a cluster of an earlier version refuses.
#pragma once

#include "sim/model/request.h"
#include "sim/model/state.h"

namespace patronus::sim::model {

// A write that protocol version 1 doesn't know.
[[nodiscard]] bool needs_upgrade(const Request& request);
[[nodiscard]] bool lacks_version_of_commands(const State& state, const Request& request);
[[nodiscard]] bool needs_site_routing(const Request& request);
[[nodiscard]] bool names_wide_key(const Request& request);

}  // namespace patronus::sim::model
