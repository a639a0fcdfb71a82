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
            {{"etcd_id", etcd_id, "The id that etcd's clients use, in 16 hexadecimal digits."},
             {"ttl_seconds", ttl_seconds, kLeaseSeconds}}};
  }
};

struct EtcdLease : ImportedLease {
  std::string id = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"EtcdLease",
            {{"id", id, "The id in this API. It differs if etcd_id was taken when the lease was imported."}},
            &table_of<ImportedLease>()};
  }
};

struct EtcdImport {
  uint64_t compacted_revision = 0;
  std::vector<ImportedLease> leases = {};

  Object table() {
    return {{"compacted_revision", compacted_revision, optional(integer(1, limits::kImportedRevisionMax)),
             "For etcd's clients, revisions up to this one become compacted, and later ones are higher."},
            {"leases", leases, optional(at_most(limits::kImportedLeasesMax)),
             "They are created for the namespace, or renewed if it has them."}};
  }
};

struct EtcdState {
  uint64_t etcd_revision = 0;
  std::vector<EtcdLease> leases = {};
  std::string cursor = {};

  Object table() {
    return {"EtcdState",
            {{"etcd_revision", etcd_revision, "The revision that etcd's clients see in this namespace."},
             {"leases", leases},
             {"cursor", cursor, kOrNull}}};
  }
};

constexpr Route<EtcdState> kGetEtcdState{"/api/v1/namespaces/{namespace}/etcd"};
constexpr Route<EtcdState, EtcdImport> kImportEtcdState{kGetEtcdState.path, Method::kPost};

}  // namespace patronus::contract
