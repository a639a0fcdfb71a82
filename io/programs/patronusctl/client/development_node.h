// Decides whether a command goes to a node of patronusd --dev.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/programs/dev/registry.h"
#include "io/programs/patronusctl/client/session_file.h"

namespace patronus::ctl {

// The running development node that `endpoints` names, or without endpoints the node that started last. It
// takes precedence over a session with another cluster, and then a warning says so.
[[nodiscard]] std::optional<dev::RunningNode> find_development_node(
    const std::vector<std::string>& endpoints, const std::optional<StoredSession>& session);

// True if the user has logged in at this node since it started. An older session with the same endpoint may
// belong to data that is deleted.
[[nodiscard]] bool is_session_of(const dev::RunningNode& node, const StoredSession& session);

}  // namespace patronus::ctl
