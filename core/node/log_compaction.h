// Log compaction: decides which entries leave memory, and which leave the disk too, once a durable checkpoint
// contains their effect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/raft.h"

namespace patronus {

// How much of the log is kept although a checkpoint contains its effect.
struct LogRetention {
  size_t tail_bytes = limits::kLogTailBytes;
  size_t tail_entries = limits::kLogTailEntries;
  size_t bytes_max = limits::kLogRetainedBytesMax;
};

// What needs the log, besides the members.
struct LogUses {
  Index checkpointed;                    // the last durable checkpoint
  std::optional<Index> held_after = {};  // a snapshot that is being fetched
  std::optional<Index> archived = {};
  std::optional<size_t> free_disk = {};  // nullopt: unknown
};

// Removes entries up to the checkpoint at most. Removes a bounded number per call; returns true if it removed
// any.
[[nodiscard]] bool compact_log(Raft& raft, Now now, const LogRetention& retention, const LogUses& uses);

// Leaves entries up to the checkpoint to the disk while they take more memory than `cached_max`. Returns true
// if there are more than one call may take.
[[nodiscard]] bool store_log(Raft& raft, const LogRetention& retention, Index checkpointed,
                             size_t cached_max);

}  // namespace patronus
