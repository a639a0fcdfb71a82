// Real checkpoint stores with a content that the simulator knows (sim/world/files/files.h).
#pragma once

#include <cstdint>
#include <map>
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
// The hash of the state that has these rows.
[[nodiscard]] uint64_t hash_of_state(const Base& base, const std::map<std::string, std::string>& rows);

}  // namespace patronus::sim
