// Whether a user or program may do an operation on keys, by the namespaces that it concerns.
#pragma once

#include <optional>

#include "core/state/operations.h"
#include "core/state/rights/registry.h"

namespace patronus {

// nullopt for other operations, and those on the system's keys: the role alone decides there. The scope of a
// lease is checked where the lease is used.
[[nodiscard]] std::optional<bool> permits(const Registry& registry, const Principal& who, const WriteOp& op);

}  // namespace patronus
