// Which requests a cluster of an earlier version refuses.
#pragma once

#include "sim/model/request.h"
#include "sim/model/state.h"

namespace patronus::sim::model {

// A write that protocol version 1 doesn't know.
[[nodiscard]] bool needs_upgrade(const Request& request);
// A Redis command is too new for the cluster, and the caller may run it and all commands before it.
[[nodiscard]] bool lacks_version_before_rights(const State& state, const Rights& rights, Request request);
// A node with this state may answer "upgrade_pending".
[[nodiscard]] bool is_too_new(const State& state, const Request& request);

}  // namespace patronus::sim::model
