// How a node treats the commands of a group's consumers (consumers.cpp).
#pragma once

#include <cstdint>
#include <optional>

#include "io/services/redis/task.h"

namespace patronus::redis {

[[nodiscard]] bool reads_group(const Task& task);
// False for XREAD and XREADGROUP without BLOCK.
[[nodiscard]] bool may_wait(const Task& task);
// True if a write gets a place in the cluster's queues while it waits.
[[nodiscard]] bool takes_place(const Task& task);

}  // namespace patronus::redis
