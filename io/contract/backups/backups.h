// What a node knows of the cluster's archives, and of the off-site copies of its database.
#pragma once

#include "io/contract/fields.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct TestRestore {
  bool ok = false;
  Time at = {};
  uint64_t revision = 0;
  uint64_t rows = 0;
  std::string detail = {};

  Object table() {
    return {{"ok", ok}, {"at", at}, {"revision", revision}, {"rows", rows}, {"detail", detail}};
  }
};

struct BackupTarget {
  std::string name = {};
  std::string url = {};
  std::string generation = {};
  std::string position = {};
  std::string local_position = {};
  std::optional<int64_t> lag_ms = {};
  Time last_success = {};
  std::optional<uint64_t> state_revision = {};
  Time state_at = {};
  std::string state_problem = {};
  std::optional<TestRestore> verified = {};

  Object table() {
    return {{"name", name},
            {"url", url},
            {"generation", generation, kOrNull},
            {"position", position, kOrNull},
            {"local_position", local_position, kOrNull},
            {"lag_ms", lag_ms, "How far the copy lags behind the latest changes."},
            {"last_success", last_success, kOrNull},
            {"state_revision", state_revision,
             "The latest revision in the archive at this target, which has the keys."},
            {"state_at", state_at, kOrNull},
            {"state_problem", state_problem, kOrNull},
            {"verified", verified, "The last test restore."}};
  }
};

struct SecretSpan {
  std::string fingerprint = {};
  Time from = {};
  Time until = {};

  Object table() { return {{"fingerprint", fingerprint}, {"from", from}, {"until", until, kOrNull}}; }
};

// patronusctl backup set; the node's PATRONUS_BACKUP_TARGETS; those of patronusctl backup run beside it.
enum class ArchiveSource : uint8_t { kCluster, kNode, kCopies };

struct ArchiveCost {
  uint64_t writes = 0;
  uint64_t lists = 0;
  uint64_t reads = 0;
  uint64_t bytes = 0;
  uint64_t measured_seconds = 0;

  Object table() {
    return {"ArchiveCost",
            {{"writes", writes, "Projected PUT requests per 30 days, at the measured rate."},
             {"lists", lists},
             {"reads", reads},
             {"bytes", bytes, "Projected bytes uploaded per 30 days."},
             {"measured_seconds", measured_seconds}}};
  }
};

struct ArchiveStatus {
  std::string name = {};
  std::string url = {};
  ArchiveSource source = ArchiveSource::kCluster;
  bool uploads = false;
  Index revision = {};
  Time restorable_from = {};
  Time restorable_until = {};
  Time last_gap_before = {};
  std::optional<int64_t> lag_ms = {};
  Index base_revision = {};
  Time base_at = {};
  std::vector<SecretSpan> secrets = {};
  std::string problem = {};
  std::string progress = {};
  std::optional<TestRestore> verified = {};
  Time last_verified_at = {};
  std::string alarm = {};
  std::vector<std::string> warnings = {};
  std::optional<ArchiveCost> cost = {};

  Object table() {
    return {
        "Archive",
        {{"name", name},
         {"url", url},
         {"source", source, one_of("cluster node copies", ArchiveSource::kCluster),
          "Where the target is configured: `backup set`, the node's settings, or a `backup run` process "
          "alongside the node."},
         {"uploads", uploads, "Whether this node uploads to the target."},
         {"revision", revision, kOrNull,
          "The latest restorable revision, or null if there is no base backup."},
         {"restorable_from", restorable_from, kOrNull,
          "The earliest time that can be restored with the secrets this node accepts."},
         {"restorable_until", restorable_until, kOrNull},
         {"last_gap_before", last_gap_before, kOrNull, "A period before this time can't be restored."},
         {"lag_ms", lag_ms, "Age of the oldest change that this node has not yet seen in the archive."},
         {"base_revision", base_revision, kOrNull, "Revision of the latest base backup."},
         {"base_at", base_at, kOrNull},
         {"secrets", secrets, "The cluster secret required to restore each time range."},
         {"problem", problem, kOrNull},
         {"progress", progress, kOptional, "Progress of the running verification."},
         {"verified", verified, "The last verification on this node; `rows` is the number of objects."},
         {"last_verified_at", last_verified_at, kOptional,
          "When the archive last passed verification on this node or on an uploading node."},
         {"alarm", alarm, kOptional, "Reports data lost from the archive, or another cluster writing to it."},
         {"warnings", warnings, kOptional, "Warnings about retention and cost."},
         {"cost", cost, kOptional, "Cost of this node's requests. Omitted during the first ten seconds."}}};
  }
};

struct LastCopy {
  uint64_t request = 0;
  Time covered = {};
  std::string problem = {};

  Object table() {
    return {{"request", request}, {"covered", covered, kOrNull}, {"problem", problem, kOrNull}};
  }
};

struct BackupRequest {
  uint64_t request = 0;

  Object table() { return {{"request", request}}; }
};

struct BackupStatus {
  std::string node = {};
  std::string problem = {};
  std::string warning = {};
  std::string cluster_id = {};
  bool litestream = false;
  Time reported_at = {};
  std::vector<BackupTarget> targets = {};
  std::vector<ArchiveStatus> archives = {};
  LastCopy now = {};
  BackupRequest verify = {};

  Object table() {
    return {"Backup",
            {{"node", node},
             {"problem", problem, kOrNull, "The reason no backups are being copied."},
             {"warning", warning, kOrNull, "The problem with the first affected target."},
             {"cluster_id", cluster_id, kOrNull},
             {"litestream", litestream},
             {"reported_at", reported_at, kOrNull},
             {"targets", targets, "Backup targets for this node's database."},
             {"archives", archives, kLater},
             {"now", now},
             {"verify", verify}}};
  }
};

constexpr Route<BackupStatus> kGetBackupStatus{"/api/v1/backup/status"};
constexpr Route<BackupRequest> kBackUpNow{"/api/v1/backup/now", Method::kPost};
constexpr Route<> kResumeBackup{"/api/v1/backup/resume", Method::kPost};
constexpr Route<BackupRequest> kVerifyBackup{"/api/v1/backup/verify", Method::kPost};

}  // namespace patronus::contract
