// Lowers the cluster's quota to what the memory of its voters can serve.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"
#include "core/state/state_view.h"

namespace patronus::api {

struct ClusterService;

// The quota that should be in effect if the smallest voter has `memory` bytes. It is never lowered below the
// size of the state, so that the reserve for logins, leases and administration remains usable.
[[nodiscard]] uint64_t quota_for_memory(const StateView& store, uint64_t memory);

// Returns the write that updates kCapacityNamespace; nullopt if that is up to date, or if this node is not
// the leader.
[[nodiscard]] std::optional<BatchOp> missing_capacity(const ClusterService& node, Now now);

}  // namespace patronus::api
