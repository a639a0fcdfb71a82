// The off-site copies of a node's database.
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
             {"targets", targets},
             {"now", now},
             {"verify", verify}}};
  }
};

constexpr Route<BackupStatus> kGetBackupStatus{"/api/v1/backup/status"};
constexpr Route<BackupRequest> kBackUpNow{"/api/v1/backup/now", Method::kPost};
constexpr Route<BackupRequest> kVerifyBackup{"/api/v1/backup/verify", Method::kPost};

}  // namespace patronus::contract
