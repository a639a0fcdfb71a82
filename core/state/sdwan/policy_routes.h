// Which networks the two sites of a pair (a policy with one source site) route to each other. apply() doesn't
// use this.
#pragma once

#include <vector>

#include "core/base/network.h"
#include "core/state/sdwan/path_selection.h"

namespace patronus {

// What the source routes to the destination: the policy's networks, or else all of the destination's.
[[nodiscard]] inline const std::vector<Network>& networks_at_source(const PolicyPair& pair) {
  const std::vector<Network>& own = pair.policy->fields.networks;
  return own.empty() ? pair.destination->fields.details.networks : own;
}

// What the destination routes back: all networks of the source.
[[nodiscard]] inline const std::vector<Network>& networks_at_destination(const PolicyPair& pair) {
  return pair.source->fields.details.networks;
}

}  // namespace patronus
