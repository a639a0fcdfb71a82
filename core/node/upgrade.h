// Decides when the cluster's version may rise. Until it does, nodes write nothing that the previous version
// can't read, so every node can be downgraded.
#pragma once

#include <optional>
#include <string_view>

#include "core/base/protocol.h"
#include "core/node/context.h"

namespace patronus {

// The highest version that all members and all joining nodes support. An unreachable node counts as the
// oldest version: it may be in the middle of a downgrade.
[[nodiscard]] protocol::Version spoken_by_all(const NodeContext& node);

// Why this leader must not raise the cluster's version to this one now; nullopt if it may.
[[nodiscard]] std::optional<Outcome> raise_obstacle(const NodeContext& node, protocol::Version version);

// Why this node, if it leads, must not append the command because of the version that it needs.
[[nodiscard]] std::optional<Outcome> version_obstacle(const NodeContext& node, std::string_view command);

}  // namespace patronus
