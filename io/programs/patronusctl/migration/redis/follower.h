// --follow: copies while the source's clients work, and keeps the copy current until the cut-over.
//
// Each side has a feed of changed keys. A key that the source changes is marked as outdated, and is copied
// and compared again. So the cut-over has to handle only the keys that are still outdated, and the parts of
// streams that change without a notification. A key that changes at the destination ends the command, unless
// the copy has written it or it has expired.
#pragma once

#include <cstdint>

#include "io/programs/patronusctl/migration/redis/copier.h"
#include "io/programs/patronusctl/migration/redis/cutover_request.h"

namespace patronus::ctl::moving {

struct FollowTimes {
  int64_t copy_ms = 0;  // until the copy was ready for the cutover
  int64_t cutover_ms = 0;
};

// Returns after the cut-over. Throws Stop if it can't go on safely, and has then deleted nothing more.
[[nodiscard]] FollowTimes follow(Copier& copier, const CutoverRequests& requests);

}  // namespace patronus::ctl::moving
