// Log entries, and the hard state that is stored beside them.
#pragma once

#include <cstdint>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus {

// The leader's clocks when it proposed the entry. Every entry has them, so that apply() never reads a clock.
struct Stamp {
  int64_t lease_ms = 0;  // how long the cluster has had a leader, over all terms
  int64_t wall_ms = 0;   // Unix time in milliseconds; only a correction sets it back

  void serialize(auto& ar) {
    ar.time(lease_ms);
    ar.time(wall_ms);
  }
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

enum class EntryKind : uint8_t {
  kLeader = 1,         // the no-op that opens a term; its payload is a LeaderRecord
  kConfiguration = 2,  // its payload is a Configuration, effective once appended
  kCommand = 3,        // its payload is a Command for the replicated state
};

struct Entry {
  Index index;
  Term term;
  EntryKind kind = EntryKind::kCommand;
  Stamp stamp;
  Blob payload;

  // The size of the encoded entry.
  size_t encoded_bytes() const { return kHeaderBytes + payload.size(); }
  static constexpr size_t kHeaderBytes = 8 + 8 + 1 + 8 + 8 + 4;
  // What an entry in memory takes besides that.
  static constexpr size_t kMemoryOverheadBytes = 112;

  void serialize(auto& ar) {
    ar(index);
    ar(term);
    ar.check(index && term && index.value <= limits::kCounterMax);
    ar(kind, EntryKind::kCommand);
    ar(stamp);
    ar(payload, limits::kEntryBytesMax);
  }
  friend bool operator==(const Entry&, const Entry&) = default;
};

// Names an entry: logs that have the same index and term have the same entry there.
struct EntryId {
  Index index;
  Term term;
};

// What Raft stores besides the log. It must be on disk before any effect of it is visible.
struct HardState {
  Term term;
  NodeId voted_for;      // in this term; empty if it hasn't voted
  ClusterId cluster_id;  // never changes once set: a data directory belongs to one cluster
  uint64_t boot = 0;     // how often this data directory was started
  Blob record{};         // of the user of consensus; at most kUserRecordBytesMax

  // Without the user's record, which is stored by itself.
  void serialize(auto& ar) {
    ar(term);
    ar(voted_for, limits::kNodeIdBytesMax);
    ar.check(voted_for.empty() || is_node_id(voted_for));
    ar(cluster_id);
    ar(boot);
  }
  friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace patronus
