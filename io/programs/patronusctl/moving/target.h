// Finds the namespace that a move of keys writes or reads, from --app and --namespace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/moving/check_report.h"

namespace patronus::ctl {

enum class MovedProtocol : uint8_t { kRedis, kEtcd };

struct TargetOptions {
  MovedProtocol protocol = MovedProtocol::kRedis;
  bool imports = false;
  std::optional<std::string> app = {};  // --app
  std::optional<std::string> ns = {};   // --namespace. Without both: "redis" or "etcd"
};

struct MoveTarget {
  std::string ns;  // with Redis, that of database 0
  // "namespace" (ok), or the warning "namespace_missing" or "namespace_unread".
  CheckFinding finding;

  [[nodiscard]] bool is_doubtful() const { return finding.level != CheckFinding::Level::kPassed; }
};

// Throws Stop if a name is invalid, or if --app names an application that doesn't exist, doesn't use the
// protocol, or doesn't read --namespace. Without --app, such a namespace only gets a warning in `finding`,
// which the caller prints or adds to its check.
[[nodiscard]] MoveTarget resolve_target(Cluster& cluster, const TargetOptions& options);

}  // namespace patronus::ctl
