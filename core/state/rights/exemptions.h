// What a cluster had when it reached protocol::kClosedAccess. The refusals of that version spare it, so that
// the upgrade stops nothing that runs. Findings name what is spared.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/accounts/limits.h"

namespace patronus {

class StateView;

// In kUpgradeNamespace. A cluster that was new at that version has none.
inline constexpr std::string_view kExemptionsKey = "exemptions";

struct Exemptions {
  std::vector<std::string> nodes;
  std::vector<std::string> administrators;  // the ids of the enabled ones

  void serialize(auto& ar) {
    ar(nodes, limits::kMembersMax, 4, limits::kNodeIdBytesMax);
    ar(administrators, limits::kUsersMax, 4, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const Exemptions&, const Exemptions&) = default;
};

// What was created below this revision is spared: everything before the upgrade, and nothing in a new
// cluster.
[[nodiscard]] Index exempt_below(const StateView& state);

// These are all true before the upgrade.
// Hosts without an application count as earlier ones, since the state doesn't know them.
[[nodiscard]] bool is_earlier_host(const StateView& state, std::string_view host);
[[nodiscard]] bool is_earlier_node(const StateView& state, std::string_view id);
// For what some administrator has created before, and it is not known which.
[[nodiscard]] bool do_earlier_administrators_remain(const StateView& state);

}  // namespace patronus
