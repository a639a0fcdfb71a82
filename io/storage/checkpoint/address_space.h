// Checks that the process may reserve as much address space as the checkpoint store needs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace patronus {

// Nullopt if it may, else one line for the operator: the reason and a remedy. LMDB maps the whole file and
// reserves addresses for its maximum size. That takes no memory, but `ulimit -v` counts it.
[[nodiscard]] std::optional<std::string> address_space_fault(size_t map_bytes);
// How much of a checkpoint store this process maps. If its addresses are limited, that is only enough for the
// default quota.
[[nodiscard]] size_t checkpoint_map_bytes();

}  // namespace patronus
