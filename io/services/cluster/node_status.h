// Puts the status of a node together.
#pragma once

#include <cstddef>
#include <vector>

#include "core/base/types.h"
#include "core/node/node.h"
#include "io/contract/cluster/status.h"

namespace patronus {

[[nodiscard]] Status status_of(const Node& node, Now now);
// The health of the process's parts (not of the state's components); part of the status.
[[nodiscard]] std::vector<ComponentView> components_of(const Node& node, Now now);

// For `patronusctl node recover`: what an operator needs to know about a node when the majority is lost for
// good. `last_index` is the last entry that this node can save; `committed` may be higher.
struct RecoveryInfo {
  ClusterId cluster_id;
  Term last_term;
  Index last_index;
  Index committed;
  size_t voters = 0;
  bool is_voter = false;
  bool is_settled = false;       // the whole log of this node is on its disk
  bool is_lost = false;          // no leader for longer than an election takes
  bool is_contradicted = false;  // see NodeContext
  Duration silence{};            // since the last contact with a leader, or since this node started
};
[[nodiscard]] RecoveryInfo recovery_info_of(const Node& node, Now now);

}  // namespace patronus
