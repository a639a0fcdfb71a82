// Checks a write against the caller's rights to the namespaces that it touches.
#pragma once

#include <optional>

#include "core/state/operations.h"
#include "core/state/rights/registry.h"

namespace patronus {

// Returns nullopt if only the caller's role decides: for operations that touch no namespace, and for system
// keys. The scope of a lease is checked where the lease is used.
[[nodiscard]] std::optional<bool> permits(const Registry& registry, const Principal& who, const WriteOp& op);

}  // namespace patronus
