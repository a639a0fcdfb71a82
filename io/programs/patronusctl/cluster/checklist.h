// What a cluster needs for production, and whether it has that. Sends no requests.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/contract/backups/backups.h"
#include "io/contract/backups/kit.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/cluster/notifications.h"

namespace patronus::ctl {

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
  std::string item = {};
  std::optional<bool> done = {};  // nullopt: this machine can't tell
  std::string text = {};
  std::string command = {};  // that does it; words in capitals are for the operator to replace
  bool is_advice = false;    // it doesn't change the exit code

  contract::Object table() {
    return {{"item", item}, {"done", done}, {"text", text}, {"command", command, contract::kOrNull}};
  }
};

[[nodiscard]] std::vector<ChecklistItem> checklist(const Installation& installation);

}  // namespace patronus::ctl
