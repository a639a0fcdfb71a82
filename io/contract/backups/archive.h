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
    return {
        {"url", url, text(1, limits::kBackupTargetBytesMax / 2),
         "Without retention=, a target that is stored already keeps its retention."},
        {"key", key, optional(text(kBackupCredentialBytesMax)), "The id of the access key; not for Azure."},
        {"secret", secret, optional(text(kBackupCredentialBytesMax)),
         "It is stored encrypted. Without it, each node uses its environment or its machine's role."},
        {"keeps_credentials", keeps_credentials, kOptional, "Instead of these two: those that are stored."}};
  }
};

struct WantedTargets {
  std::vector<WantedTarget> targets = {};
  bool prunes_now = false;

  Object table() {
    return {
        {"targets", targets, at_most(limits::kBackupTargetsMax)},
        {"prunes_now", prunes_now, kOptional, "A shorter retention deletes at once, and not after an hour."}};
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
             {"cluster_id", cluster_id, "The folder of the archive at each target."},
             {"secret", secret, "The fingerprint of the cluster secret that encrypts the archive."},
             {"warnings", warnings, kOptional,
              "After a change: what its tests have found, and what it deletes."}}};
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

  Object table() {
    return {
        "ArchivedChange",
        {{"at", at, kOrNull, "Of the first operation. null: the archive lacks `count` entries here."},
         {"revision", revision, "Of the first operation. A restore to the revision before it undoes them."},
         {"caller", caller, kOrNull, "The id of a user or a token."},
         {"caller_name", caller_name, kOrNull, "null if that has been deleted since."},
         {"namespace", ns, kOrNull},
         {"operation", operation, "Such as put, delete range, clear, or a command of Redis."},
         {"count", count, "Of such operations within this second, also refused ones."}}};
  }
};

struct ReplayRequest {
  std::string at = {};
  uint64_t revision = 0;
  std::string target = {};

  Object table() {
    return {{"at", at, optional(text(64)), "A time in RFC 3339. Default: the end of the archive."},
            {"revision", revision, optional(integer(1)), "Instead of a time."},
            {"target", target, optional(text(128)),
             "Its name. Default: the working one that reaches furthest back."}};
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
             {"request", request, "Differs for each replay of this node."},
             {"progress", progress, kOptional},
             {"id", id, kOptional, "Of the snapshot."},
             {"revision", revision, kOptional},
             {"at", at, kOptional, "The time of its last change."},
             {"error", error, kOptional}}};
  }
};

constexpr Route<StoredTargets> kGetBackupTargets{"/api/v1/backup/targets"};
constexpr Route<StoredTargets, WantedTargets> kSetBackupTargets{kGetBackupTargets.path, Method::kPut};
constexpr Route<StoredTargets> kUnsetBackupTargets{kGetBackupTargets.path, Method::kDelete};
constexpr Route<Slice<ArchivedChange>> kListArchivedChanges{"/api/v1/backup/log"};
constexpr Route<ReplayStatus> kGetReplay{"/api/v1/backup/replay"};
constexpr Route<ReplayStatus, ReplayRequest> kBeginReplay{kGetReplay.path, Method::kPost};

}  // namespace patronus::contract
