// Finds the namespace that a move of keys writes or reads, from --app and --namespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/migration/common/check_report.h"

namespace patronus::ctl {

enum class MovedProtocol : uint8_t { kRedis, kEtcd };

struct TargetOptions {
  MovedProtocol protocol = MovedProtocol::kRedis;
  bool imports = false;
  std::optional<std::string> app = {};  // --app
  std::optional<std::string> ns = {};   // --namespace. Without both: "redis" or "etcd"
};

struct MoveTarget {
  std::string ns;  // for Redis, the namespace of database 0
  // Its code is "namespace" if all is well. The warning "namespace_unread" means that no application reads
  // the namespace. "namespace_missing" is a warning for an import, and a problem for an export.
  CheckFinding finding;

  [[nodiscard]] bool is_doubtful() const { return finding.level != CheckFinding::Level::kPassed; }
};

// Throws Stop if a name is invalid, or if --app names an application that doesn't exist, doesn't use the
// protocol, or doesn't read --namespace. Without --app, such a namespace only gets a warning in `finding`,
// which the caller passes to accept_target() or adds to its check.
[[nodiscard]] MoveTarget resolve_target(Cluster& cluster, const TargetOptions& options);

// Call it before a copy. Prints the target's warning, and throws Stop for its problem. An import that
// `overwrites` needs a confirmation while the application's clients are connected.
void accept_target(Cluster& cluster, const TargetOptions& options, const MoveTarget& target, bool overwrites);

// The hosts from which clients of the namespace's application are connected with the protocol.
[[nodiscard]] std::vector<std::string> connected_hosts(Cluster& cluster, const std::string& ns,
                                                       MovedProtocol protocol);

}  // namespace patronus::ctl
