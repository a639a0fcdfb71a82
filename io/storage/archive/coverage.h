// How far an archive reaches, judged by the names of its objects.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

// The end of the gapless log after a base snapshot. It is the latest point that can be restored.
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
  std::optional<SegmentName> tip;       // the segment with the latest entry, even after a gap
  Index by_others;                      // the latest entry in a segment of another node
  std::vector<SegmentName> recent;      // the first segments after both the base and the known head
  std::optional<Index> disputed_after;  // Dispute::after of a dispute that no operator has resolved
  bool lacks_parts = false;             // the newest base is incomplete; set only if the caller has checked
};

// Scans the archive's listings. If `known` is a head after the newest base and its segment still exists, the
// scan starts there, and usually needs three list requests. `self` is this node's id.
Result<Coverage> survey(Archive& archive, const Head& known = {}, const NodeId& self = {});

}  // namespace patronus::archive
