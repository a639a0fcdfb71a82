// Merges the small segments of about an hour into one, and removes the originals later (README.md). A merged
// segment has the format of any other, so readers need not know it.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

struct MergeRules {
  Duration span = std::chrono::hours(1);  // segments are merged when the first of them is this old
  Duration originals_kept = std::chrono::hours(1);
  // Younger segments aren't merged: their predecessors may not be listed yet.
  Duration settled = std::chrono::seconds(30);
  size_t bytes_max = limits::kArchiveSegmentBytes;
};

// One step of a pass over the log. It keeps no state: the names of the objects say what is left to do.
struct Merge {
  Stamp now;
  uint64_t first_folder = 0;
  MergeRules rules = {};
};

struct Merged {
  std::optional<uint64_t> next_folder = {};  // where the pass continues; nullopt at its end
  // The next pass begins at the lowest `pending_folder` of all steps, after the shortest `wait`.
  std::optional<uint64_t> pending_folder = {};
  Duration wait{};
  bool has_removed = false;
  std::string refusal = {};  // the target's error if it denies removals; nothing is merged then
};

Result<Merged> merge(Archive& archive, const Merge& step);

}  // namespace patronus::archive
