// The operation that lets a namespace take the place of another etcd. The keys are copied by batches.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/etcd/numbering.h"
#include "core/state/kv/leases/lease_ops.h"

namespace patronus {

struct ImportEtcdOp {
  static constexpr uint8_t kTag = 20;
  std::string ns;
  // For etcd's clients, all revisions up to this one become compacted, and later ones are higher.
  uint64_t compacted_revision = 0;
  // These are created for the namespace, or renewed if it has them. One whose id is taken gets another stored
  // id, while etcd's clients keep using this one.
  std::vector<GrantLeaseOp> leases = {};

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    ar(compacted_revision);
    ar(leases, limits::kImportedLeasesMax, 16);
    ar.check(compacted_revision <= limits::kImportedRevisionMax);
    ar.needs(protocol::kEtcdImports);
  }
  friend bool operator==(const ImportEtcdOp&, const ImportEtcdOp&) = default;
};

}  // namespace patronus
