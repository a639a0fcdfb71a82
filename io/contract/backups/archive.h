// The archive is the cluster's continuous backup of its log. A target is a bucket or directory that stores
// the archive. A replay rebuilds a snapshot of an earlier state from the archive.
#pragma once

#include "io/contract/fields.h"
#include "io/contract/route.h"
#include "io/storage/archive/limits.h"

namespace patronus::contract {

inline constexpr int64_t kBackupCredentialBytesMax = 512;

struct DesiredTarget {
  BODY();
  std::string FIELD(
      url, text(1, limits::kBackupTargetBytesMax / 2),
      "An existing target keeps the parameters that the URL omits. retention= requires a unit, and is "
      "7d for a new target.");
  std::string FIELD(key, optional(text(kBackupCredentialBytesMax)), "The access key ID. Not used for Azure.");
  std::string FIELD(
      secret, optional(text(kBackupCredentialBytesMax)),
      "Stored encrypted. If omitted, each node uses credentials from its environment or its machine's "
      "role.");
  bool FIELD(keeps_credentials, kOptional,
             "Keep the stored credentials instead of providing key and secret.");
};

struct DesiredTargets {
  BODY();
  std::vector<DesiredTarget> FIELD(targets, at_most(limits::kBackupTargetsMax));
  bool FIELD(prunes_now, kOptional, "Apply a shorter retention immediately instead of after an hour.");
  bool FIELD_AS("replace", replaces, kOptional,
                "For PUT: stop archiving to the stored targets that are not listed.");
};

struct StoredTargetView {
  BODY();
  std::string FIELD(name);
  std::string FIELD(url);
  bool FIELD(has_credentials);
  uint64_t FIELD(retention_seconds, kLater);
};

struct StoredTargets {
  BODY("BackupTargets");
  std::vector<StoredTargetView> FIELD(targets);
  std::string FIELD(cluster_id, "The name of the archive's directory at each target.");
  std::string FIELD(secret, "The fingerprint of the cluster secret that encrypts the archive.");
  std::vector<std::string> FIELD(
      warnings, kOptional,
      "Returned after a change: problems found while testing the targets, and data that will be "
      "deleted.");
};

struct ArchivedChange {
  BODY("ArchivedChange");
  Time FIELD(at, kOrNull,
             "Time of the first operation. If null, `count` entries are missing from the archive at this "
             "point.");
  Index FIELD(
      revision,
      "Revision of the first operation. Restoring to the preceding revision undoes these operations.");
  std::string FIELD(caller, kOrNull, "The ID of the user or token.");
  std::string FIELD(caller_name, kOrNull, "null if the user or token has since been deleted.");
  std::string FIELD_AS("namespace", ns, kOrNull);
  std::string FIELD(operation, "The operation, such as put, delete range, clear or a Redis command.");
  uint64_t FIELD(count, "Number of these operations within the same second, including rejected ones.");
  std::string FIELD(
      undo_scope, kOptional,
      "What to restore to undo these operations: namespace, app or everything. Omitted if no restore "
      "undoes them.");
  std::string FIELD(undo_name, kOptional, "The name of that namespace or application.");
};

struct ReplayRequest {
  BODY();
  std::string FIELD(at, optional(text(64)), "An RFC 3339 timestamp. Defaults to the end of the archive.");
  uint64_t FIELD(revision, optional(integer(1)), "Alternative to a timestamp.");
  std::string FIELD(target, optional(text(128)),
                    "The target name. Defaults to the working target with the longest history.");
};

struct ReplayStatus {
  BODY("Replay");
  std::string FIELD(state, one_of("none running done failed"));
  std::string FIELD(node);
  uint64_t FIELD(request, "Unique for each replay on this node.");
  std::string FIELD(progress, kOptional);
  std::string FIELD(id, kOptional, "The snapshot ID.");
  Index FIELD(revision, kOptional);
  Time FIELD(at, kOptional, "Time of the last change in the snapshot.");
  std::string FIELD(error, kOptional);
};

constexpr Route<StoredTargets> kGetBackupTargets{"/api/v1/backup/targets"};
constexpr Route<StoredTargets, DesiredTargets> kSetBackupTargets{kGetBackupTargets.path, Method::kPut};
constexpr Route<StoredTargets, DesiredTargets> kAddBackupTargets{kGetBackupTargets.path, Method::kPost};
constexpr Route<StoredTargets> kUnsetBackupTargets{kGetBackupTargets.path, Method::kDelete};
constexpr Route<Slice<ArchivedChange>> kListArchivedChanges{"/api/v1/backup/log"};
constexpr Route<ReplayStatus> kGetReplay{"/api/v1/backup/replay"};
constexpr Route<ReplayStatus, ReplayRequest> kBeginReplay{kGetReplay.path, Method::kPost};

}  // namespace patronus::contract
