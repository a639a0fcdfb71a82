// The files of one of Litestream's generations, and the states that can be restored from them. Only names
// count: the times of files change when they are copied.
//
// The WAL has numbered parts, its indexes, and each is shipped in segments. A snapshot was taken somewhere
// within its index. A restore replays that index from its beginning, so it must not stop before the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "io/storage/archive/objects.h"

namespace patronus::backup {

// A snapshot and the segments that follow it without a gap. Names are relative to the generation's folder.
struct Chain {
  std::string snapshot;
  uint64_t index = 0;  // of the snapshot
  std::vector<std::string> segments;
  struct Stop {
    size_t segments = 0;  // how many are replayed
    uint64_t index = 0;   // of the last one

    friend bool operator==(const Stop&, const Stop&) = default;
  };
  std::vector<Stop> stops;  // where a restore may end, the earliest first; the first is the snapshot alone
  std::string after_gap;    // the first later segment that can't be reached; empty if there is none
};

// One for each snapshot, the latest first. The arguments are the content of the folders snapshots and wal.
[[nodiscard]] std::vector<Chain> chains_of(const Listing& snapshots, const Listing& wal);

}  // namespace patronus::backup
