// The operation that prepares a namespace to replace an existing etcd cluster: it adopts that cluster's
// revision and leases. The keys are copied separately, by batches.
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
  // These leases are created in the namespace, or renewed if they exist there. If a lease's id is taken, the
  // lease is stored under another id, but etcd's clients keep using the original id.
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
