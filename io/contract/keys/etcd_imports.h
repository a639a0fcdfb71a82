// What moving from and to another etcd needs of a namespace, besides its keys.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/etcd/numbering.h"
#include "io/contract/keys/locks.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct ImportedLease {
  std::string etcd_id = {};
  int64_t ttl_seconds = 0;

  Object table() {
    return {"ImportedLease",
            {{"etcd_id", etcd_id, "The lease ID used by etcd clients, as 16 hexadecimal digits."},
             {"ttl_seconds", ttl_seconds, kLeaseSeconds}}};
  }
};

struct EtcdLease : ImportedLease {
  std::string id = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"EtcdLease",
            {{"id", id,
              "The lease ID in this API. Differs from etcd_id if that ID was already in use when the lease "
              "was imported."}},
            &table_of<ImportedLease>()};
  }
};

struct EtcdImport {
  uint64_t compacted_revision = 0;
  std::vector<ImportedLease> leases = {};

  Object table() {
    return {{"compacted_revision", compacted_revision, optional(integer(1, limits::kImportedRevisionMax)),
             "For etcd clients, revisions up to and including this one are marked as compacted, and new "
             "revisions start above it."},
            {"leases", leases, optional(at_most(limits::kImportedLeasesMax)),
             "Leases to create in the namespace. Existing leases are renewed."}};
  }
};

struct EtcdState {
  uint64_t etcd_revision = 0;
  std::vector<EtcdLease> leases = {};
  std::string cursor = {};

  Object table() {
    return {"EtcdState",
            {{"etcd_revision", etcd_revision, "The revision that etcd clients see in this namespace."},
             {"leases", leases},
             {"cursor", cursor, kOrNull}}};
  }
};

constexpr Route<EtcdState> kGetEtcdState{"/api/v1/namespaces/{namespace}/etcd"};
constexpr Route<EtcdState, EtcdImport> kImportEtcdState{kGetEtcdState.path, Method::kPost};

}  // namespace patronus::contract
