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
            {"lag_ms", lag_ms, "How much of the latest changes the copy lacks."},
            {"last_success", last_success, kOrNull},
            {"state_revision", state_revision},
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
            {{"writes", writes, "PUT requests in 30 days, at the measured rate."},
             {"lists", lists},
             {"reads", reads},
             {"bytes", bytes, "That are uploaded in 30 days."},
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
  std::string advice = {};
  std::string progress = {};
  std::optional<TestRestore> verified = {};
  std::string alarm = {};
  std::vector<std::string> warnings = {};
  std::optional<ArchiveCost> cost = {};

  Object table() {
    return {"Archive",
            {{"name", name},
             {"url", url},
             {"source", source, one_of("cluster node copies", ArchiveSource::kCluster),
              "Who names the target: `backup set`, the node's setting, or `backup run` beside the node."},
             {"uploads", uploads, "This node does."},
             {"revision", revision, kOrNull, "The last one that can be restored. null: there is no base."},
             {"restorable_from", restorable_from, kOrNull, "With the secrets that this node accepts."},
             {"restorable_until", restorable_until, kOrNull},
             {"last_gap_before", last_gap_before, kOrNull, "Some time before this one can't be restored."},
             {"lag_ms", lag_ms, "The age of the oldest change that this node has not seen in the archive."},
             {"base_revision", base_revision, kOrNull, "Of the newest base."},
             {"base_at", base_at, kOrNull},
             {"secrets", secrets, "Which cluster secret a restore of each span needs."},
             {"problem", problem, kOrNull},
             {"advice", advice, kOrNull, "Why a target of `backup run` gets whole copies instead."},
             {"progress", progress, kOptional, "Of a verification that is under way."},
             {"verified", verified, "This node's last verification; `rows` counts objects."},
             {"alarm", alarm, kOptional, "What the archive has lost, or that another cluster writes there."},
             {"warnings", warnings, kOptional, "About retention and cost."},
             {"cost", cost, kOptional, "Of this node's requests. Missing during its first ten seconds."}}};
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
             {"problem", problem, kOrNull, "Why nothing is copied."},
             {"warning", warning, kOrNull, "What is wrong with the first target that has a problem."},
             {"cluster_id", cluster_id, kOrNull},
             {"litestream", litestream},
             {"reported_at", reported_at, kOrNull},
             {"targets", targets, "Of the copies of this node's database."},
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
