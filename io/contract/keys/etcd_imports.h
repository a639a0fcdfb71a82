// A namespace's leases and etcd revision, which a migration from or to etcd needs besides the keys.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/etcd/numbering.h"
#include "io/contract/keys/locks.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct ImportedLease {
  BODY("ImportedLease");
  std::string FIELD(etcd_id, "The lease ID used by etcd clients, as 16 hexadecimal digits.");
  int64_t FIELD(ttl_seconds, kLeaseSeconds);
};

struct EtcdLease : ImportedLease {
  BODY("EtcdLease", extends<ImportedLease>());
  std::string FIELD(
      id,
      "The lease ID in this API. Differs from etcd_id if that ID was already in use when the lease "
      "was imported.");
};

struct EtcdImport {
  BODY();
  uint64_t FIELD(compacted_revision, optional(integer(1, limits::kImportedRevisionMax)),
                 "For etcd clients, revisions up to and including this one are marked as compacted, and new "
                 "revisions start above it.");
  std::vector<ImportedLease> FIELD(leases, optional(at_most(limits::kImportedLeasesMax)),
                                   "Leases to create in the namespace. Existing leases are renewed.");
};

struct EtcdState {
  BODY("EtcdState");
  uint64_t FIELD(etcd_revision, "The revision that etcd clients see in this namespace.");
  std::vector<EtcdLease> FIELD(leases);
  std::string FIELD(cursor, kOrNull);
};

constexpr Route<EtcdState> kGetEtcdState{"/api/v1/namespaces/{namespace}/etcd"};
constexpr Route<EtcdState, EtcdImport> kImportEtcdState{kGetEtcdState.path, Method::kPost};

}  // namespace patronus::contract
