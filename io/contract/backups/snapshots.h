// The snapshots that a node keeps, and their restore into the running cluster.
#pragma once

#include "core/base/protocol.h"
#include "io/contract/fields.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::protocol {
inline constexpr Version kTemporarySnapshots = 5;
}

namespace patronus::contract {

struct KeptSnapshot {
  BODY("Snapshot");
  std::string FIELD(id);
  Index FIELD(revision);
  uint64_t FIELD(bytes);
  int64_t FIELD(made_ms);
};

struct NextPart {
  BODY();
  uint64_t FIELD(offset);
};

struct RestoreRequest {
  BODY();
  std::string FIELD(id, text(limits::kOperatorBodyBytesMax));
  bool FIELD(keep_sessions, kDefaulted);
  bool FIELD(dry_run, kDefaulted);
  bool FIELD(other_cluster, kDefaulted);
  std::optional<std::vector<std::string>> FIELD(
      namespaces, optional(list_of(text(limits::kNamespaceBytesMax), limits::kRestoredNamespacesMax)),
      "Restore only the keys in these namespaces. Sites, policies and sessions are not affected.");
  std::optional<std::string> FIELD(
      app, optional(text(limits::kNamespaceBytesMax)),
      "Restore only this application: the Redis databases and etcd namespaces it had at the time of the "
      "snapshot, and the application itself if it was removed.");
  std::optional<std::string> FIELD(
      as, optional(text(limits::kNamespaceBytesMax)),
      "Restore a single namespace or application under this name, leaving the original unchanged.");
  bool FIELD(
      allow_empty, kOptional,
      "Accept a namespace or application that has no keys in the snapshot, and delete its current keys.");
  bool FIELD(refuse_later_writes, kOptional,
             "Return 409 instead of starting if a dry run would report later writes.");
};

struct ReplacedNamespace {
  BODY("ReplacedNamespace");
  std::string FIELD_AS("namespace", ns, "The namespace in the snapshot.");
  std::string FIELD(as, "The namespace whose keys are replaced.");
  uint64_t FIELD(keys, "Number of keys restored from the snapshot.");
  uint64_t FIELD(keys_now, "Number of keys before the restore.");
};

struct LeftOut {
  BODY("LeftOut");
  std::string FIELD_AS("namespace", ns);
  uint64_t FIELD(keys);
};

struct LaterWrite {
  BODY("LaterWrite");
  std::string FIELD_AS("namespace", ns, kOrNull, "null for a site or policy.");
  std::string FIELD(key);
  Index FIELD(revision);
};

inline constexpr const char* kAboutLeftOut =
    "Number of keys in the snapshot that are skipped because their lease has expired or been revoked.";

struct RestorePlan {
  BODY();
  std::string FIELD(id);
  bool FIELD(dry_run);
  std::string FIELD(cluster_id);
  bool FIELD(same_cluster);
  Index FIELD(revision);
  uint64_t FIELD(keys);
  uint64_t FIELD(sites);
  uint64_t FIELD(policies);
  uint64_t FIELD(keys_left_out, kLater, kAboutLeftOut);
  std::vector<LeftOut> FIELD(left_out, kLater, "The first 32 namespaces with skipped keys.");
  std::string FIELD(left_out_text, kOptional, "Human-readable summary of the skipped keys and the reasons.");
  Time FIELD(taken_at);
  int64_t FIELD(age_ms);
  uint64_t FIELD(keys_now);
  uint64_t FIELD(sites_now);
  uint64_t FIELD(policies_now);
  bool FIELD(replaces_tables, kLater, "False if only some namespaces are restored.");
  bool FIELD(restores_settings, kLater, "Whether settings are restored for namespaces that have none.");
  uint64_t FIELD(sessions_end);
  std::optional<std::vector<ReplacedNamespace>> FIELD(
      namespaces, kOptional,
      "Present if only some namespaces are restored. The other counts then refer to these namespaces.");
  uint64_t FIELD(returning_sites, kOptional, "Number of deleted sites that are restored.");
  std::vector<std::string> FIELD(returning_site_names, kOptional, "Names of the first 32 of these sites.");
  std::optional<uint64_t> FIELD(
      later_writes, kOptional,
      "Number of keys, sites and policies that were written after the snapshot. The restore discards "
      "these writes.");
  std::vector<LaterWrite> FIELD(first_later_writes, kOptional, "The earliest 20 of these.");
  std::vector<std::string> FIELD(notes, kOptional,
                                 "What the restore changes and what it leaves, as sentences for people.");
};

struct RestoreStatus {
  BODY("Restore");
  std::string FIELD(state, one_of("none checking beginning staging finishing discarding done failed"));
  std::string FIELD(id, kOptional, "The snapshot ID.");
  std::optional<std::string> FIELD(by, kOptional, "The ID of the user who requested the restore.");
  std::optional<bool> FIELD(driven_here, kOptional, "Whether the responding node is running the restore.");
  std::optional<uint64_t> FIELD(rows_done, kOptional);
  std::optional<uint64_t> FIELD(rows_total, kOptional);
  std::optional<uint64_t> FIELD(keys_left_out, kOptional, kAboutLeftOut);
  std::optional<std::vector<LeftOut>> FIELD(left_out, kOptional,
                                            "The first 32 namespaces with skipped keys.");
  std::string FIELD(left_out_text, kOptional, "Human-readable summary of the skipped keys and the reasons.");
  std::optional<Time> FIELD(began_at, kOptional);
  std::optional<Time> FIELD(ended_at, kOptional);
  Index FIELD(revision, kOptional);
  std::optional<uint64_t> FIELD(keys_put, kOptional,
                                "Counts keys, sites and policies, as do keys_deleted and keys_unchanged.");
  std::optional<uint64_t> FIELD(keys_deleted, kOptional);
  std::optional<uint64_t> FIELD(keys_unchanged, kOptional);
  std::optional<uint64_t> FIELD(sessions_ended, kOptional);
  std::string FIELD(error, kOptional);
  std::optional<std::vector<ReplacedNamespace>> FIELD(
      namespaces, kOptional,
      "Present if only some namespaces are restored and the responding node is running the restore.");
  std::string FIELD(
      application, kOptional,
      "The removed application that returns. Only the node that runs the restore reports it, and is "
      "done only once the application exists.");
  std::string FIELD(token, kOptional,
                    "That application's new token. Only the response that starts the restore has it.");
};

constexpr Route<List<KeptSnapshot>> kListSnapshots{"/api/v1/snapshots"};
constexpr Route<KeptSnapshot> kMakeSnapshot{kListSnapshots.path, Method::kPost};
constexpr Route<> kReadSnapshot{"/api/v1/snapshots/{id}"};
constexpr Route<KeptSnapshot> kUploadSnapshot{kReadSnapshot.path, Method::kPut};
constexpr Route<RestoreStatus> kGetRestore{"/api/v1/snapshots/restore"};
// A dry run responds with the RestorePlan. A real restore responds with a RestoreStatus instead.
constexpr Route<RestorePlan, RestoreRequest> kBeginRestore{kGetRestore.path, Method::kPost};

}  // namespace patronus::contract
