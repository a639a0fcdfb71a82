// Settings of consensus, fixed when the process starts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/entry.h"
#include "core/raft/log_space.h"
#include "core/raft/stored_log.h"

namespace patronus {

struct RaftOptions {
  NodeId id;
  Incarnation incarnation;
  Duration election_timeout{};
  Duration heartbeat_interval{};
  // For benchmarks: elections as in the Raft paper, without pre-vote. Followers and candidates draw their
  // timeouts from a window of this width above the election timeout.
  std::optional<Duration> paper_elections;
  // Appends and requests for reads wait for the next flush, so that those of many events share a message. A
  // user that doesn't know when a burst of events ends leaves it off; then they are sent at once.
  bool waits_for_flush = false;
  uint64_t seed = 0;                                    // random for each start
  size_t persist_bytes_max = limits::kPersistBytesMax;  // a long append is written in pieces of this size
  LogReserve log_reserve = patronus::log_reserve(limits::kWalSegmentBytes);
  HardState hard;  // as recovered from disk
  // An entry that an earlier process knew to be committed. It is ignored unless the log has it.
  EntryId committed{};
  // All entries after the last checkpoint, without a gap, and perhaps some before it.
  std::vector<Entry> entries;
  StoredLog stored{};  // earlier ones, which were left on disk
};

}  // namespace patronus
