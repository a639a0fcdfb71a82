#include "core/state/etcd/numbering.h"

#include <algorithm>

namespace patronus {

uint64_t EtcdNumbering::revision_of(Index index) const {
  for (auto jump = jumps.rbegin(); jump != jumps.rend(); ++jump) {
    if (index >= jump->at) return index.value + jump->offset;
  }
  return index.value;
}

Index EtcdNumbering::index_up_to(uint64_t revision) const {
  Index last{UINT64_MAX};
  for (auto jump = jumps.rbegin(); jump != jumps.rend(); ++jump) {
    if (revision >= jump->at.value + jump->offset) return std::min(Index{revision - jump->offset}, last);
    last = jump->at.prev();
  }
  return std::min(Index{revision}, last);
}

Index EtcdNumbering::index_from(uint64_t revision) const {
  return revision == 0 ? Index{} : index_up_to(revision - 1).next();
}

// The two ids are swapped, not just mapped one way, since the HTTP API can attach a key of this namespace to
// either lease.
LeaseId EtcdNumbering::stored_id(LeaseId visible) const {
  const LeaseId other{visible.value ^ mask};
  const auto is_renamed = [this](LeaseId id) { return std::ranges::binary_search(renamed, id); };
  return is_renamed(visible) || is_renamed(other) ? other : visible;
}

LeaseId EtcdNumbering::shown_id(LeaseId stored) const { return stored_id(stored); }

}  // namespace patronus
