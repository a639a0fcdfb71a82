// Reads the log after a restart and returns what the node had promised. This is a pure function of bytes:
// production passes files, the simulator its disk, the fuzzer anything.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/raft/entry.h"
#include "core/wal/extents.h"
#include "core/wal/format.h"

namespace patronus::wal {

struct SegmentBytes {
  uint64_t segment = 0;
  std::string_view bytes;
};

enum class Verdict : uint8_t {
  kEmpty,  // there is no log: start a new one
  kWhole,
  kTorn,     // the last write was interrupted, so nothing depends on it: truncate it
  kCorrupt,  // synced data is damaged or missing: this node can't trust its disk
};

// Tells when a segment can be removed.
struct SegmentInfo {
  uint64_t segment = 0;
  Index last_entry;  // the highest index in it, even if the entry was replaced later

  friend bool operator==(const SegmentInfo&, const SegmentInfo&) = default;
};

struct Recovered {
  Verdict verdict = Verdict::kEmpty;
  std::string reason;                    // of kTorn or kCorrupt, with the position
  std::optional<uint32_t> newer_format;  // another version of patronusd wrote the log; this one can't read it
  Incarnation incarnation;
  HardState hard;
  // Without gaps. They begin at 1 if the very first segment still exists, else at the first index in the
  // remaining segments; judge_boot() decides whether that is enough.
  Extents extents;
  // The entries themselves. The first ones may have been left on disk, as `stored` says.
  std::vector<Entry> entries;
  StoredLog stored;
  std::vector<SegmentInfo> segments;  // up to the one in use
  // Where the next batch goes. After a torn batch, first zero and sync the rest of this segment and remove
  // the segments after it. Otherwise old bytes could look like a later batch.
  Position position;
};

// Segments must be in ascending order; the first ones may have been removed. Only a valid later batch proves
// that an earlier one was synced. So damage in the last batch is a torn write, and damage before it is
// corruption.
[[nodiscard]] Recovered recover(std::span<const SegmentBytes> segments);

// Returns a whole segment, which is valid until the next call.
using SegmentReader = std::function<std::string_view(uint64_t segment)>;
// The same with one segment in memory at a time, and without Recovered::entries. `headers` needs only the
// header of each segment.
[[nodiscard]] Recovered recover(std::span<const SegmentBytes> headers, const SegmentReader& read);

}  // namespace patronus::wal
