// A restore creates a cluster with a new id, which is a descendant of the restored cluster. This file finds
// the latest descendant. Each cluster has its own archive at the target, and its state lists its last few
// ancestors.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/replay.h"

namespace patronus::recovery {

// A cluster that has backups at the target. Without an archive, its times and `first` are 0.
struct Generation {
  ClusterId id = {};
  int64_t from_ms = 0;
  int64_t until_ms = 0;
  Index last = {};
  bool is_readable = false;  // the available secrets can decrypt its archive
  std::vector<ClusterId> ancestors = {};
  Index first = {};

  // The id and the time range, for messages.
  [[nodiscard]] std::string text() const;
};

// Uses only listings, so `is_readable` and `ancestors` are not set.
Result<Generation> generation_at(backup::Objects& objects, const ClusterId& cluster);

// Returns `origin` and all clusters at the target that may descend from it, the earliest first; all clusters
// if `origin` is empty. Reads one base snapshot of each other cluster to find its ancestors.
Result<std::vector<Generation>> generations_at(backup::Objects& objects, const archive::KeyRing& keys,
                                               const ClusterId& origin, const archive::ReplayHooks& hooks);

// The origin and its descendants, the latest last. The error is kInvalid if they aren't a single line in
// which each has ended before the next began, or if an unreadable cluster may continue it.
Result<std::vector<Generation>> line_of_descent(const std::vector<Generation>& all, ClusterId origin);

}  // namespace patronus::recovery
