// Lowers the cluster's quota to what the memory of its voters can serve.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/state/state_view.h"

namespace patronus::api {

struct ClusterService;

// The quota that should be in effect. `memory`: of the smallest voter. It never falls below the size of the
// state, so that the reserve for logins, leases and administration remains.
[[nodiscard]] uint64_t quota_for_memory(const StateView& store, uint64_t memory);

// The write that brings kCapacityNamespace up to date; nullopt if it is, or if this node doesn't lead.
[[nodiscard]] std::optional<BatchOp> missing_capacity(const ClusterService& node, Now now);

}  // namespace patronus::api
