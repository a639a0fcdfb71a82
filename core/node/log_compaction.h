// Log compaction: decides which entries may be removed once a durable checkpoint contains their effect.
#pragma once

#include <cstddef>
#include <optional>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/raft/raft.h"

namespace patronus {

// How much of the log is kept although a checkpoint contains its effect.
struct LogRetention {
  size_t tail_bytes = limits::kLogTailBytes;
  size_t tail_entries = limits::kLogTailEntries;
  size_t bytes_max = limits::kLogRetainedBytesMax;
};

// Removes entries up to `checkpointed` at most, the index of the last durable checkpoint. Those after
// `held_after` stay until the log has kLogHeldBytesMax, and those after `archived` until it has
// `retention.bytes_max`. Removes a bounded number per call; returns true if it removed any.
[[nodiscard]] bool compact_log(Raft& raft, const LogRetention& retention, Index checkpointed,
                               std::optional<Index> held_after, std::optional<Index> archived = {});

}  // namespace patronus
