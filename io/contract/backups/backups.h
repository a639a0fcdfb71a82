// What a node knows of the cluster's archives, and of the off-site copies of its database.
#pragma once

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct TestRestore {
  BODY();
  bool FIELD(ok);
  Time FIELD(at);
  uint64_t FIELD(revision);
  uint64_t FIELD(rows);
  std::string FIELD(detail);
};

struct BackupTarget {
  BODY();
  std::string FIELD(name);
  std::string FIELD(url);
  std::string FIELD(generation, kOrNull);
  std::string FIELD(position, kOrNull);
  std::string FIELD(local_position, kOrNull);
  std::optional<int64_t> FIELD(lag_ms, "How far the copy lags behind the latest changes.");
  Time FIELD(last_success, kOrNull);
  std::optional<uint64_t> FIELD(state_revision,
                                "The latest revision in the archive at this target, which has the keys.");
  Time FIELD(state_at, kOrNull);
  std::string FIELD(state_problem, kOrNull);
  std::optional<TestRestore> FIELD(verified, "The last test restore.");
};

struct SecretSpan {
  BODY();
  std::string FIELD(fingerprint);
  Time FIELD(from);
  Time FIELD(until, kOrNull);
};

// Where a backup target is configured. kCluster: by `patronusctl backup set`. kNode: in the node's
// PATRONUS_BACKUP_TARGETS. kCopies: for a `patronusctl backup run` process next to the node.
enum class ArchiveSource : uint8_t { kCluster, kNode, kCopies };

struct ArchiveCost {
  BODY("ArchiveCost");
  uint64_t FIELD(writes, "Projected PUT requests per 30 days, at the measured rate.");
  uint64_t FIELD(lists);
  uint64_t FIELD(reads);
  uint64_t FIELD(bytes, "Projected bytes uploaded per 30 days.");
  uint64_t FIELD(measured_seconds);
};

struct ArchiveStatus {
  BODY("Archive");
  std::string FIELD(name);
  std::string FIELD(url);
  ArchiveSource FIELD_OR(
      source, ArchiveSource::kCluster, one_of("cluster node copies", ArchiveSource::kCluster),
      "Where the target is configured: `backup set`, the node's settings, or a `backup run` process "
      "alongside the node.");
  bool FIELD(uploads, "Whether this node uploads to the target.");
  Index FIELD(revision, kOrNull, "The latest restorable revision, or null if there is no base backup.");
  Time FIELD(restorable_from, kOrNull,
             "The earliest time that can be restored with the secrets this node accepts.");
  Time FIELD(restorable_until, kOrNull);
  Time FIELD(last_gap_before, kOrNull, "A period before this time can't be restored.");
  std::optional<int64_t> FIELD(lag_ms,
                               "Age of the oldest change that this node has not yet seen in the archive.");
  Index FIELD(base_revision, kOrNull, "Revision of the latest base backup.");
  Time FIELD(base_at, kOrNull);
  std::vector<SecretSpan> FIELD(secrets, "The cluster secret required to restore each time range.");
  std::string FIELD(problem, kOrNull);
  std::string FIELD(progress, kOptional, "Progress of the running verification.");
  std::optional<TestRestore> FIELD(verified,
                                   "The last verification on this node; `rows` is the number of objects.");
  Time FIELD(last_verified_at, kOptional,
             "When the archive last passed verification on this node or on an uploading node.");
  std::string FIELD(alarm, kOptional,
                    "Reports data lost from the archive, or another cluster writing to it.");
  std::vector<std::string> FIELD(warnings, kOptional, "Warnings about retention and cost.");
  std::optional<ArchiveCost> FIELD(cost, kOptional,
                                   "Cost of this node's requests. Omitted during the first ten seconds.");
};

struct LastCopy {
  BODY();
  uint64_t FIELD(request);
  Time FIELD(covered, kOrNull);
  std::string FIELD(problem, kOrNull);
};

struct BackupRequest {
  BODY();
  uint64_t FIELD(request);
};

struct BackupStatus {
  BODY("Backup");
  std::string FIELD(node);
  std::string FIELD(problem, kOrNull, "The reason no backups are being copied.");
  std::string FIELD(warning, kOrNull, "The problem with the first affected target.");
  std::string FIELD(cluster_id, kOrNull);
  bool FIELD(litestream);
  Time FIELD(reported_at, kOrNull);
  std::vector<BackupTarget> FIELD(targets, "Backup targets for this node's database.");
  std::vector<ArchiveStatus> FIELD(archives, kLater);
  LastCopy FIELD(now);
  BackupRequest FIELD(verify);
};

constexpr Route<BackupStatus> kGetBackupStatus{"/api/v1/backup/status"};
constexpr Route<BackupRequest> kBackUpNow{"/api/v1/backup/now", Method::kPost};
constexpr Route<> kResumeBackup{"/api/v1/backup/resume", Method::kPost};
constexpr Route<BackupRequest> kVerifyBackup{"/api/v1/backup/verify", Method::kPost};

}  // namespace patronus::contract
