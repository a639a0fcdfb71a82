// Finds the entry that a time means, although the cluster's clock may have been wrong and was set back.
//
// The stamps may pass a time more than once. With clocks that were two hours ahead for a moment, 10:30 lies
// between the entries 1 and 2, and between 4 and 5:
//
//   entry   1      2      3      4      5
//   stamp   10:00  12:01  10:02  10:29  10:31
//
// Lease time tells the two apart: only a minute of it has passed between 1 and 2, so the clock has jumped
// over 10:30 there.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/result.h"
#include "io/storage/archive/archive.h"

namespace patronus::archive {

// Returns the index of the last known entry at or before `at_ms`, or 0 if the archive begins later. If the
// log is damaged, the true entry may be later. Fails with kInvalid if a wrong clock makes the time ambiguous.
// It lists the log from that time on, but usually reads only two segments.
Result<Index> entry_at(Archive& archive, const std::vector<BaseName>& bases, int64_t at_ms);

}  // namespace patronus::archive
