// The targets of the cluster's archive, its list of changes, and its replay.
#pragma once

#include "io/contract/fields.h"
#include "io/contract/route.h"
#include "io/storage/archive/limits.h"

namespace patronus::contract {

inline constexpr int64_t kBackupCredentialBytesMax = 512;

struct WantedTarget {
  std::string url = {};
  std::string key = {};
  std::string secret = {};
  bool keeps_credentials = false;

  Object table() {
    return {{"url", url, text(1, limits::kBackupTargetBytesMax / 2),
             "An existing target keeps the parameters that the URL omits. retention= requires a unit, and is "
             "7d for a new target."},
            {"key", key, optional(text(kBackupCredentialBytesMax)), "The access key ID. Not used for Azure."},
            {"secret", secret, optional(text(kBackupCredentialBytesMax)),
             "Stored encrypted. If omitted, each node uses credentials from its environment or its machine's "
             "role."},
            {"keeps_credentials", keeps_credentials, kOptional,
             "Keep the stored credentials instead of providing key and secret."}};
  }
};

struct WantedTargets {
  std::vector<WantedTarget> targets = {};
  bool prunes_now = false;
  bool replaces = false;

  Object table() {
    return {{"targets", targets, at_most(limits::kBackupTargetsMax)},
            {"prunes_now", prunes_now, kOptional,
             "Apply a shorter retention immediately instead of after an hour."},
            {"replace", replaces, kOptional,
             "For PUT: stop archiving to the stored targets that are not listed."}};
  }
};

struct StoredTargetView {
  std::string name = {};
  std::string url = {};
  bool has_credentials = false;
  uint64_t retention_seconds = 0;

  Object table() {
    return {{"name", name},
            {"url", url},
            {"has_credentials", has_credentials},
            {"retention_seconds", retention_seconds, kLater}};
  }
};

struct StoredTargets {
  std::vector<StoredTargetView> targets = {};
  std::string cluster_id = {};
  std::string secret = {};
  std::vector<std::string> warnings = {};

  Object table() {
    return {"BackupTargets",
            {{"targets", targets},
             {"cluster_id", cluster_id, "The name of the archive's directory at each target."},
             {"secret", secret, "The fingerprint of the cluster secret that encrypts the archive."},
             {"warnings", warnings, kOptional,
              "Returned after a change: problems found while testing the targets, and data that will be "
              "deleted."}}};
  }
};

struct ArchivedChange {
  Time at = {};
  Index revision = {};
  std::string caller = {};
  std::string caller_name = {};
  std::string ns = {};
  std::string operation = {};
  uint64_t count = 0;
  std::string undo_scope = {};
  std::string undo_name = {};

  Object table() {
    return {
        "ArchivedChange",
        {{"at", at, kOrNull,
          "Time of the first operation. If null, `count` entries are missing from the archive at this "
          "point."},
         {"revision", revision,
          "Revision of the first operation. Restoring to the preceding revision undoes these operations."},
         {"caller", caller, kOrNull, "The ID of the user or token."},
         {"caller_name", caller_name, kOrNull, "null if the user or token has since been deleted."},
         {"namespace", ns, kOrNull},
         {"operation", operation, "The operation, such as put, delete range, clear or a Redis command."},
         {"count", count, "Number of these operations within the same second, including rejected ones."},
         {"undo_scope", undo_scope, kOptional,
          "What to restore to undo these operations: namespace, app or everything. Omitted if no restore "
          "undoes them."},
         {"undo_name", undo_name, kOptional, "The name of that namespace or application."}}};
  }
};

struct ReplayRequest {
  std::string at = {};
  uint64_t revision = 0;
  std::string target = {};

  Object table() {
    return {{"at", at, optional(text(64)), "An RFC 3339 timestamp. Defaults to the end of the archive."},
            {"revision", revision, optional(integer(1)), "Alternative to a timestamp."},
            {"target", target, optional(text(128)),
             "The target name. Defaults to the working target with the longest history."}};
  }
};

struct ReplayStatus {
  std::string state = {};
  std::string node = {};
  uint64_t request = 0;
  std::string progress = {};
  std::string id = {};
  Index revision = {};
  Time at = {};
  std::string error = {};

  Object table() {
    return {"Replay",
            {{"state", state, one_of("none running done failed")},
             {"node", node},
             {"request", request, "Unique for each replay on this node."},
             {"progress", progress, kOptional},
             {"id", id, kOptional, "The snapshot ID."},
             {"revision", revision, kOptional},
             {"at", at, kOptional, "Time of the last change in the snapshot."},
             {"error", error, kOptional}}};
  }
};

constexpr Route<StoredTargets> kGetBackupTargets{"/api/v1/backup/targets"};
constexpr Route<StoredTargets, WantedTargets> kSetBackupTargets{kGetBackupTargets.path, Method::kPut};
constexpr Route<StoredTargets, WantedTargets> kAddBackupTargets{kGetBackupTargets.path, Method::kPost};
constexpr Route<StoredTargets> kUnsetBackupTargets{kGetBackupTargets.path, Method::kDelete};
constexpr Route<Slice<ArchivedChange>> kListArchivedChanges{"/api/v1/backup/log"};
constexpr Route<ReplayStatus> kGetReplay{"/api/v1/backup/replay"};
constexpr Route<ReplayStatus, ReplayRequest> kBeginReplay{kGetReplay.path, Method::kPost};

}  // namespace patronus::contract
