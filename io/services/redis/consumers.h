// How a node treats the commands of a group's consumers (consumers.cpp).
#pragma once

#include <optional>

#include "core/state/redis/run.h"
#include "io/node/gateway/gateway.h"
#include "io/services/redis/connection.h"
#include "io/services/redis/task.h"

namespace patronus::redis {

[[nodiscard]] bool reads_group(const Task& task);
// False for XREAD and XREADGROUP without BLOCK.
[[nodiscard]] bool may_wait(const Task& task);
// True if the command joins the cluster's queues of waiters while it blocks.
[[nodiscard]] bool takes_place(const Task& task);
// Tries to run a command on the local state. nullopt if it would change the state, or needs more work than a
// poll may use.
[[nodiscard]] std::optional<Ran> run_as_read(const Gateway& gateway, const Connection& client,
                                             const Unit& unit, Now now);
// True if the client's request is a single XREADGROUP or XAUTOCLAIM that would change nothing in this node's
// state.
[[nodiscard]] bool is_idle_poll(const Gateway& gateway, const Connection& client, Now now);

}  // namespace patronus::redis
