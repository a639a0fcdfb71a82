// What a cluster needs for production, and whether it has that. Sends no requests.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/contract/backups/backups.h"
#include "io/contract/backups/kit.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/cluster/notifications.h"
#include "io/contract/route.h"

namespace patronus::findings {

// Nodes can't read root's home directory, so only patronusctl on their machine sees the authority.
struct ThisMachine {
  bool is_node = false;
  bool is_first_node = false;
  std::string authority = {};  // a directory with its key; empty if none was found
  std::string name = {};
};

struct Installation {
  contract::ClusterStatus status = {};
  contract::BalancerList balancers = {};
  std::vector<contract::BackupStatus> backups = {};  // of the nodes that answer
  bool has_any_backups = false;                      // also on nodes that are not among those
  contract::Notifications notifications = {};
  std::vector<contract::User> users = {};
  std::string factor_roles = {};
  contract::KitStatus kit = {};
  // The member on whose machine the CA was created; empty if that has been replaced, nullopt if it is
  // unknown.
  std::optional<NodeId> first_node = {};
  ThisMachine machine = {};
  int64_t now_ms = 0;
};

struct ChecklistItem {
  BODY();
  std::string FIELD(item, "Its name, such as backups.");
  // nullopt: this machine can't tell
  std::optional<bool> FIELD(done, "null: it cannot be checked from here.");
  std::string FIELD(text);
  // that does it; words in capitals are for the operator to replace
  std::string FIELD(command, contract::kOrNull, "Completes the item. Replace the words in capitals.");
  bool is_advice = false;  // it doesn't change the exit code
};

struct Checklist {
  BODY();
  std::vector<ChecklistItem> FIELD(items);
};

constexpr contract::Route<Checklist> kGetChecklist{"/api/v1/cluster/checklist"};

// Installation::first_node. `is_first` gives what a node reports, and nullopt if it hasn't reported.
[[nodiscard]] std::optional<NodeId> first_node(
    const contract::ClusterStatus& status, const std::function<std::optional<bool>(const NodeId&)>& is_first);

[[nodiscard]] std::vector<ChecklistItem> checklist(const Installation& installation);

}  // namespace patronus::findings
