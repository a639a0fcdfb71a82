// The revisions and lease ids that etcd's clients see in one namespace. They are the log's indexes and the
// stored ids, until an import (import_op.h) needs other numbers. An import never changes the revision of an
// earlier entry, so a number that a client has seen keeps its meaning.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/base/types.h"
#include "core/state/kv/key_ops.h"

namespace patronus {

namespace limits {
// apply() reads these limits, so changing one needs a new cluster version.
inline constexpr size_t kRevisionJumpsMax = 64;      // of a namespace
inline constexpr size_t kRenamedLeasesMax = 32'768;  // of a namespace
inline constexpr size_t kEtcdNumberingsMax = 4'096;  // namespaces with jumps or renamed leases
inline constexpr size_t kImportedLeasesMax = 128;    // in one entry
inline constexpr uint64_t kImportedRevisionMax = uint64_t{1} << 61;
}  // namespace limits

// The value of a key of kEtcdNumberingNamespace, which is named like the namespace.
struct EtcdNumbering {
  // From the entry `at` on, a revision is the index plus `offset`. No entry has the skipped revisions.
  struct Jump {
    Index at;
    uint64_t offset = 0;

    void serialize(auto& ar) {
      ar(at);
      ar(offset);
    }
  };

  std::vector<Jump> jumps;  // in ascending order
  // Ids that were taken when a lease was imported, in ascending order. Such a lease is stored under its id
  // XOR `mask`. The id stays listed after the lease has ended, so that it never names the other lease here.
  std::vector<LeaseId> renamed;
  uint64_t mask = 0;

  [[nodiscard]] uint64_t revision_of(Index index) const;
  // index_up_to() returns the last entry whose revision is at most `revision`, and index_from() the first
  // whose revision is at least that. They differ only for a skipped revision.
  [[nodiscard]] Index index_up_to(uint64_t revision) const;
  [[nodiscard]] Index index_from(uint64_t revision) const;

  // These convert between the lease id that etcd's clients see and the id in the state.
  [[nodiscard]] LeaseId stored_id(LeaseId visible) const;
  [[nodiscard]] LeaseId shown_id(LeaseId stored) const;

  void serialize(auto& ar) {
    ar(jumps, limits::kRevisionJumpsMax, 16);
    ar(renamed, limits::kRenamedLeasesMax, 8);
    ar(mask);
  }
};

}  // namespace patronus
