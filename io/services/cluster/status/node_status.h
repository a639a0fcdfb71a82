// Puts the status of a node together.
#pragma once

#include <vector>

#include "io/contract/cluster/status.h"
#include "io/node/operations/view.h"

namespace patronus {

class Node;

[[nodiscard]] Status status_of(const Node& node, Now now);
// The health of the process's parts (not of the state's components); part of the status.
[[nodiscard]] std::vector<ComponentView> components_of(const Node& node, Now now);

[[nodiscard]] RecoveryInfo recovery_info_of(const Node& node, Now now);

}  // namespace patronus
