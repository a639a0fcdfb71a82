// Stores a base in an archive, and removes what retention no longer needs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

// A snapshot that was checked against the hash of its state.
struct BaseSource {
  Snapshot snapshot;
  // Sets `bytes` to exactly `count` bytes at this offset.
  std::function<Result<>(uint64_t offset, size_t count, std::string& bytes)> read;
};

// Each part is read back and compared, and the base is listed only after the last one. So every base in an
// archive is a verified one. All nodes of a cluster must use the same `part_bytes`.
Result<BaseName> store_base(Archive& archive, const BaseSource& source, bool follows_gap, size_t part_bytes);

struct Pruned {
  bool has_removed = false;
  bool has_more = false;     // more objects remain to be removed
  std::string refusal = {};  // the target's error if it denies removals; otherwise empty
};

// Keeps the newest intact base that is older than `retention` at the time `now`, and everything after it. Its
// age must show in lease time too, so a clock that jumps ahead removes nothing. That base is read back before
// an earlier one is removed.
Result<Pruned> prune(Archive& archive, const Stamp& now, Duration retention,
                     size_t part_bytes = limits::kArchivePartBytes);

}  // namespace patronus::archive
