// The nodes, hosts and administrators that a cluster had when it was upgraded to protocol::kClosedAccess.
// They are exempt from that version's stricter checks, so that the upgrade breaks nothing that is running.
// The cluster's findings list the exemptions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/accounts/limits.h"

namespace patronus {

class StateView;

// The key in kUpgradeNamespace. A cluster that was created at that version doesn't have it.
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

// Objects created below this revision are exempt. That is everything from before the upgrade, and nothing in
// a new cluster.
[[nodiscard]] Index exempt_below(const StateView& state);

// "Earlier" means from before the upgrade; until the upgrade, all three functions return true.
// A host without an application counts as earlier, since the state doesn't know when it was added.
[[nodiscard]] bool is_earlier_host(const StateView& state, std::string_view host);
[[nodiscard]] bool is_earlier_node(const StateView& state, std::string_view id);
// True if all administrators from before the upgrade still are administrators. This is for credentials whose
// creator was not recorded.
[[nodiscard]] bool do_earlier_administrators_remain(const StateView& state);

}  // namespace patronus
