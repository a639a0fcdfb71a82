#include "io/services/backups/backups.h"

#include <algorithm>

#include "io/base/time_text.h"
#include "io/contract/backups/backups.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/service.h"

namespace patronus::api {
namespace {

// What is wrong with one target; empty if all is well.
std::string problem_of(const backup::TargetReport& target, const backup::Report& report, int64_t now_ms) {
  if (target.covered_ms == 0) return "nothing has been copied to " + target.name + " yet";
  const int64_t lag_ms = now_ms - target.covered_ms;
  if (lag_ms > in_ms(limits::kBackupLagMax))
    return "the copy at " + target.name + " is " + std::to_string(lag_ms / 1000) + " s behind";
  if (!target.state_fault.empty()) return target.name + ": " + target.state_fault;
  for (const backup::VerifyReport& verified : report.verified) {
    if (verified.target == target.name && !verified.ok)
      return "a test restore from " + target.name + " failed: " + verified.detail;
  }
  return "";
}

// Why nothing is copied; empty if the process that copies works.
std::string process_problem(const BackupView& view, int64_t now_ms) {
  if (!view.has_database) return "this node has no database: PATRONUS_DB_PATH is off";
  if (!view.report)
    return "nobody copies this node's database off site: set PATRONUS_BACKUP_TARGETS and start patronusctl "
           "backup run beside it";
  const backup::Report& report = *view.report;
  if (now_ms - report.at_ms > in_ms(limits::kBackupReportStale))
    return "patronusctl backup run, which copies this node's database, has not been heard since " +
           rfc3339(report.at_ms);
  if (!report.detail.empty()) return report.detail;
  return report.runs ? "" : "Litestream does not run";
}

// What is wrong with the first target that has a problem.
std::string target_problem(const BackupView& view, int64_t now_ms) {
  if (!view.report) return "";
  for (const backup::TargetReport& target : view.report->targets) {
    if (std::string problem = problem_of(target, *view.report, now_ms); !problem.empty()) return problem;
  }
  return "";
}

// Litestream's notation: the index in hexadecimal, then the offset.
std::string text_of(const backup::LogPosition& position) {
  return to_hex(position.index).substr(8) + ":" + std::to_string(position.offset);
}

contract::BackupTarget target_body(const backup::TargetReport& target, const backup::Report& report,
                                   int64_t now_ms) {
  contract::BackupTarget body{.name = target.name,
                              .url = target.url,
                              .generation = target.generation,
                              .position = target.replica ? text_of(*target.replica) : "",
                              .local_position = target.generation.empty() ? "" : text_of(report.shadow),
                              .last_success = {target.covered_ms},
                              .state_at = {target.state_ms},
                              .state_problem = target.state_fault};
  if (target.covered_ms != 0) body.lag_ms = std::max<int64_t>(0, now_ms - target.covered_ms);
  if (target.state_revision != 0) body.state_revision = target.state_revision;
  const auto test = std::ranges::find(report.verified, target.name, &backup::VerifyReport::target);
  if (test != report.verified.end())
    body.verified = {test->ok, {test->at_ms}, test->revision, test->rows, test->detail};
  return body;
}

}  // namespace

std::string backup_problem(const BackupView& view, int64_t now_ms) {
  std::string problem = process_problem(view, now_ms);
  return problem.empty() ? target_problem(view, now_ms) : problem;
}

BackupFigures backup_figures(const BackupView& view, int64_t now_ms) {
  BackupFigures figures;
  if (!view.report) return figures;
  figures.ok = false;
  if (view.report->targets.empty()) return figures;
  figures.covered_ms = view.report->targets.front().covered_ms;
  for (const backup::TargetReport& target : view.report->targets)
    figures.covered_ms = std::min(figures.covered_ms, target.covered_ms);
  if (figures.covered_ms != 0) figures.lag_ms = std::max<int64_t>(0, now_ms - figures.covered_ms);
  figures.ok = backup_problem(view, now_ms).empty();
  return figures;
}

http::Response backup_status_response(const BackupView& view, const std::string& node, int64_t now_ms) {
  static const backup::Report kNone;
  const backup::Report& report = view.report ? *view.report : kNone;
  contract::BackupStatus body{.node = node,
                              .problem = process_problem(view, now_ms),
                              .warning = target_problem(view, now_ms),
                              .cluster_id = report.cluster,
                              .litestream = report.runs,
                              .reported_at = {report.at_ms},
                              .now = {report.now_done, {report.now_ms}, report.now_fault},
                              .verify = {report.verify_done}};
  for (const backup::TargetReport& target : report.targets)
    body.targets.push_back(target_body(target, report, now_ms));
  return respond_with(body);
}

std::variant<backup::Requests, Problem> ask_backup(BackupTask task, const BackupView& view,
                                                   const backup::Requests& last, Index applied,
                                                   int64_t now_ms) {
  if (!view.report || now_ms - view.report->at_ms > in_ms(limits::kBackupReportStale))
    return Problem::unavailable("backup_not_running", process_problem(view, now_ms));
  backup::Requests next = last;
  // The number must be higher than any that this node has used before, also before a restart.
  const auto after = [&](uint64_t asked, uint64_t done) {
    return std::max({asked, done, static_cast<uint64_t>(std::max<int64_t>(0, now_ms))}) + 1;
  };
  if (task == BackupTask::kCopy) {
    next.now = after(last.now, view.report->now_done);
    next.now_revision = applied.value;
    next.now_asked_ms = now_ms;
  } else {
    next.verify = after(last.verify, view.report->verify_done);
  }
  return next;
}

namespace {

Step get_backup_status(BackupService& node, Call&, Now now) {
  return backup_status_response(node.backup, node.self, now.wall.unix_ms);
}

Step request_backup(BackupService& node, BackupTask task, Now now) {
  std::variant<backup::Requests, Problem> asked =
      ask_backup(task, node.backup, node.backup_requests, node.control.applied_index(), now.wall.unix_ms);
  if (auto* refused = std::get_if<Problem>(&asked)) return std::move(*refused);
  const auto& next = std::get<backup::Requests>(asked);
  if (!node.ports.ask_backup(next))
    return Problem::unavailable("backup_not_running", "this node has no database");
  node.backup_requests = next;
  return respond_with(contract::BackupRequest{task == BackupTask::kCopy ? next.now : next.verify}, 202);
}

Step back_up_now(BackupService& node, Call&, Now now) {
  Step step = request_backup(node, BackupTask::kCopy, now);
  if (std::holds_alternative<http::Response>(step)) node.control.hurry_copies();
  return step;
}

Step verify_backup(BackupService& node, Call&, Now now) {
  return request_backup(node, BackupTask::kVerify, now);
}

const Operation kBackupOperations[] = {
    {.route = contract::kGetBackupStatus,
     .id = "backupStatus",
     .summary = "The off-site copies of this node's database",
     .description = "Reported by `patronusctl backup run` beside this node. Each node has copies of its own.",
     .need = Need::kViewer,
     .is_diagnostic = true,
     .query = {kAboutNode},
     .results = {{200, "Their state."}},
     .handler = get_backup_status},
    {.route = contract::kBackUpNow,
     .id = "backupNow",
     .summary = "Copies everything that this node has written so far to all targets",
     .description = "Done once `now.request` in the status is at least the number in the response.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kAboutNode},
     .results = {{202, "Requested."}},
     .handler = back_up_now},
    {.route = contract::kVerifyBackup,
     .id = "backupVerify",
     .summary = "Restores each copy into a temporary directory and compares it with the node's data",
     .description =
         "Done once `verify.request` in the status is at least the number in the response. `verified` of "
         "each target has the result.",
     .need = Need::kAdmin,
     .query = {kAboutNode},
     .results = {{202, "Requested."}},
     .handler = verify_backup},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace patronus::api
