// How far an archive reaches, judged by the names of its objects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

// The end of the unbroken log after a base.
struct Head {
  Index base;  // 0 if there is none; then nothing can be restored
  Index index;
  int64_t wall_ms = 0;
  uint64_t folder = 0;     // no earlier folder has later entries
  uint64_t log_bytes = 0;  // since the base
};

struct Coverage {
  std::vector<BaseName> bases;
  Head head;                            // after the newest base
  std::optional<SegmentName> tip;       // with the latest entry, even if a gap is before it
  Index by_others;                      // the latest entry in a segment of another node
  std::vector<SegmentName> recent;      // the first ones after the base and the known head
  std::optional<Index> disputed_after;  // of a dispute that nobody has resumed
  bool lacks_parts = false;             // the newest base does; only if the caller has looked
};

// Lists the log from `known` on, if that is a head after the newest base and its segment is still there. So
// it usually reads three lists.
Result<Coverage> survey(Archive& archive, const Head& known = {}, const NodeId& self = {});

}  // namespace patronus::archive
