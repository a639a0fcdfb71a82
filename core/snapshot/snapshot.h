// A snapshot is the whole replicated state at one index, as a file. The same state gives the same bytes on
// every node.
#pragma once

#include <cstdint>

#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus {

// Identifies a snapshot by its content.
struct Snapshot {
  Index index;        // the last entry that the state contains
  uint64_t hash = 0;  // of the file's content (io/storage/snapshot/format.h)
  uint64_t bytes = 0;

  // True if a part of the snapshot begins there. All parts but the last have the same size.
  bool has_part_at(uint64_t offset) const {
    return offset < bytes && offset % limits::kTransferPartBytes == 0;
  }
  void serialize(auto& ar) {
    ar(index);
    ar(hash);
    ar(bytes);
    ar.check(index && index.value <= limits::kCounterMax && bytes > 0 &&
             bytes <= limits::kWideSnapshotBytesMax);
  }
  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

}  // namespace patronus
