// If only one site of a pair uses WireGuard, their traffic can't be encrypted. It may then use only uplinks
// that are declared private.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/state/state_view.h"

namespace patronus::sdwan {

// True if exactly one of the pair's agents uses WireGuard, unless both joined before the revision
// `exempt_below` (core/state/rights/exemptions.h).
[[nodiscard]] bool needs_private_uplink(const Tables& tables, const PolicyPair& pair, Index exempt_below);

// Lists the exempt pairs that have an uplink which isn't private, as texts such as "Bern and Oslo".
[[nodiscard]] std::vector<std::string> unencrypted_pairs(const StateView& state, size_t count_max);

}  // namespace patronus::sdwan
