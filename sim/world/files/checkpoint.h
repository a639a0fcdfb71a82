// Real checkpoint stores with a content that the simulator knows (sim/world/files/files.h).
#pragma once

#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/snapshot/snapshot.h"
#include "sim/world/disk.h"

namespace patronus::sim {

inline constexpr size_t kMapBytes = 256 * limits::kMiB;

// How the store at `path` differs; empty if it doesn't. The store must be closed.
[[nodiscard]] std::string difference(const std::string& path, const Disk::CheckpointStore& wanted);
// Replaces the store at `path`.
void write_checkpoint(const std::string& path, const Disk::CheckpointStore& wanted);

// The same content as a snapshot.
[[nodiscard]] std::pair<Snapshot, std::string> as_snapshot(const Disk::CheckpointStore& state);

}  // namespace patronus::sim
