// Finds the latest of the clusters that were restored from one another. Each has its own archive at the
// target, and its state names its last few ancestors.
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
  bool is_readable = false;  // with the keys at hand
  std::vector<ClusterId> ancestors = {};
  Index first = {};

  // The id and the span, for people.
  [[nodiscard]] std::string text() const;
};

// From the lists alone.
Result<Generation> generation_at(backup::Objects& objects, const ClusterId& cluster);

// All at the target that may follow `origin`, and that one, the earliest first. Without an origin, all. It
// reads a base of each, unless there is only the origin.
Result<std::vector<Generation>> generations_at(backup::Objects& objects, const archive::KeyRing& keys,
                                               const ClusterId& origin, const archive::ReplayHooks& hooks);

// The origin and its descendants, the latest last. The error is kInvalid if they aren't a single line in
// which each has ended before the next began, or if an unreadable cluster may continue it.
Result<std::vector<Generation>> line_of_descent(const std::vector<Generation>& all, ClusterId origin);

}  // namespace patronus::recovery
