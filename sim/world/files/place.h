// A directory in which a trial has real files, without a world.
#pragma once

#include <string>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "sim/faults/rare_turns.h"
#include "sim/world/files/scratch.h"

namespace patronus::sim {

// Production's threads don't know the low limits of a world. While this exists, the usual limits apply,
// except that the log's segments are small.
class FilesPlace {
 public:
#ifdef PATRONUS_MUTANTS
  static constexpr bool kIsPossible = true;
#else
  static constexpr bool kIsPossible = false;  // each segment of the log has its full size
#endif

  FilesPlace() : low_ceilings_(ceilings_) {}
  // In a directory that exists.
  std::string path(const std::string& name) const { return scratch_.path() + "/" + name; }
  const std::string& path() const { return scratch_.path(); }

 private:
  static Ceilings small_segments() {
    Ceilings ceilings{};
    ceilings[static_cast<size_t>(Ceiling::kSegmentBytes)] = 8 * limits::kKiB;
    return ceilings;
  }

  const Ceilings ceilings_ = small_segments();
  const LowCeilings low_ceilings_;
  const Scratch scratch_;
};

}  // namespace patronus::sim
