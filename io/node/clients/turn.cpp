#include "io/node/clients/turn.h"

#include <algorithm>

namespace patronus {

std::optional<PostponedReads::Read> PostponedReads::take(const StateView& store, Now now) {
  if (reads_.empty()) return std::nullopt;
  Read read = reads_.take();
  if (read.result.staleness) *read.result.staleness += now.mono - read.since;
  if (read.reads_state) {
    read.result.revision = store.applied();
    read.result.lease_ms = std::max(read.result.lease_ms, store.base().stamp.lease_ms);
  }
  return read;
}

}  // namespace patronus
