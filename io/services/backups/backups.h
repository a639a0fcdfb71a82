// /api/v1/backup: the state of the archives and of this node's off-site copies, as reported by the process
// that makes those, and requests to both.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "io/contract/backups/backups.h"
#include "io/contract/cluster/report.h"
#include "io/node/metrics/metrics.h"
#include "io/node/operations/problem.h"
#include "io/services/backups/offsite/mailbox.h"

namespace patronus::api {

class Archiver;

// What this node knows about its backup.
struct BackupView {
  std::optional<backup::Report> report = {};  // the latest; nullopt if none has arrived
  const Archiver* archiver = nullptr;
};

// True if an archive or a process that copies the database is set up.
[[nodiscard]] bool has_backups(const BackupView& view);
// Fills in all that the report says about backups. `cluster_ms` is the cluster's wall time.
void add_backups(contract::NodeReport& report, const BackupView& view, int64_t now_ms, int64_t cluster_ms);

// Why there are no copies, or what is wrong with them; empty if all is well.
[[nodiscard]] std::string backup_problem(const BackupView& view, int64_t now_ms);

[[nodiscard]] BackupFigures backup_figures(const BackupView& view, int64_t now_ms);

[[nodiscard]] contract::BackupStatus backup_status(const BackupView& view, const std::string& node,
                                                   int64_t now_ms);

enum class BackupTask : uint8_t { kCopy, kVerify };
// Returns `last` with the task's number increased; or an error if nothing makes backups. `applied`:
// the last entry that this node has applied, which the copy must include.
Checked<backup::Requests> ask_backup(BackupTask task, const BackupView& view, const backup::Requests& last,
                                     Index applied, int64_t now_ms);

}  // namespace patronus::api
