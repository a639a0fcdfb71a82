#include "io/services/backups/backups.h"

#include <algorithm>

#include "io/base/json/writer.h"
#include "io/base/time_text.h"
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

void write_target(json::Writer& out, const backup::TargetReport& target, const backup::Report& report,
                  int64_t now_ms) {
  out.begin_object().field("name", target.name).field("url", target.url);
  json::text_or_null(out, "generation", target.generation);
  json::text_or_null(out, "position", target.replica ? text_of(*target.replica) : "");
  json::text_or_null(out, "local_position", target.generation.empty() ? "" : text_of(report.shadow));
  out.key("lag_ms");
  if (target.covered_ms == 0)
    out.null();
  else
    out.value(std::max<int64_t>(0, now_ms - target.covered_ms));
  time_or_null(out, "last_success", target.covered_ms);
  out.key("state_revision");
  if (target.state_revision == 0)
    out.null();
  else
    out.value(target.state_revision);
  time_or_null(out, "state_at", target.state_ms);
  json::text_or_null(out, "state_problem", target.state_fault);
  out.key("verified");
  const auto verified =
      std::find_if(report.verified.begin(), report.verified.end(),
                   [&](const backup::VerifyReport& one) { return one.target == target.name; });
  if (verified == report.verified.end()) {
    out.null();
  } else {
    out.begin_object().field("ok", verified->ok).field("at", rfc3339(verified->at_ms));
    out.field("revision", verified->revision).field("rows", verified->rows);
    out.field("detail", verified->detail).end();
  }
  out.end();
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
  std::string body;
  json::Writer out(body);
  out.begin_object().field("node", node);
  json::text_or_null(out, "problem", process_problem(view, now_ms));
  json::text_or_null(out, "warning", target_problem(view, now_ms));
  json::text_or_null(out, "cluster_id", report.cluster);
  out.field("litestream", report.runs);
  time_or_null(out, "reported_at", report.at_ms);
  out.begin_array("targets");
  for (const backup::TargetReport& target : report.targets) write_target(out, target, report, now_ms);
  out.end().begin_object("now").field("request", report.now_done);
  time_or_null(out, "covered", report.now_ms);
  json::text_or_null(out, "problem", report.now_fault);
  out.end().begin_object("verify").field("request", report.verify_done).finish();
  return json_response(200, std::move(body));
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

const Object kVerified{
    "", {{"ok", kBoolean}, {"at", kTime}, {"revision", kInteger}, {"rows", kInteger}, {"detail", kText}}};
const Object kBackupTarget{"",
                           {{"name", kText},
                            {"url", kText},
                            {"generation", or_null(kText)},
                            {"position", or_null(kText)},
                            {"local_position", or_null(kText)},
                            {"lag_ms", or_null(kInteger), "How much of the latest changes the copy lacks."},
                            {"last_success", or_null(kTime)},
                            {"state_revision", or_null(kInteger)},
                            {"state_at", or_null(kTime)},
                            {"state_problem", or_null(kText)},
                            {"verified", or_null(object(kVerified)), "The last test restore."}}};
const Object kLastCopy{"", {{"request", kInteger}, {"covered", or_null(kTime)}, {"problem", or_null(kText)}}};
const Object kBackupRequest{"", {{"request", kInteger}}};
const Object kBackupStatus{
    "Backup",
    {{"node", kText},
     {"problem", or_null(kText), "Why nothing is copied."},
     {"warning", or_null(kText), "What is wrong with the first target that has a problem."},
     {"cluster_id", or_null(kText)},
     {"litestream", kBoolean},
     {"reported_at", or_null(kTime)},
     {"targets", list_of(kBackupTarget)},
     {"now", object(kLastCopy)},
     {"verify", object(kBackupRequest)}}};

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
  std::string body;
  json::Writer(body)
      .begin_object()
      .field("request", task == BackupTask::kCopy ? next.now : next.verify)
      .finish();
  return json_response(202, std::move(body));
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
    {.path = "/api/v1/backup/status",
     .id = "backupStatus",
     .summary = "The off-site copies of this node's database",
     .description = "Reported by `patronusctl backup run` beside this node. Each node has copies of its own.",
     .need = Need::kViewer,
     .is_diagnostic = true,
     .query = {kAboutNode},
     .results = {{200, "Their state.", object(kBackupStatus)}},
     .handler = get_backup_status},
    {.method = http::Method::kPost,
     .path = "/api/v1/backup/now",
     .id = "backupNow",
     .summary = "Copies everything that this node has written so far to all targets",
     .description = "Done once `now.request` in the status is at least the number in the response.",
     .need = Need::kAdmin,
     .freshness = Freshness::kCaughtUp,
     .query = {kAboutNode},
     .results = {{202, "Requested.", object(kBackupRequest)}},
     .handler = back_up_now},
    {.method = http::Method::kPost,
     .path = "/api/v1/backup/verify",
     .id = "backupVerify",
     .summary = "Restores each copy into a temporary directory and compares it with the node's data",
     .description =
         "Done once `verify.request` in the status is at least the number in the response. `verified` of "
         "each target has the result.",
     .need = Need::kAdmin,
     .query = {kAboutNode},
     .results = {{202, "Requested.", object(kBackupRequest)}},
     .handler = verify_backup},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace patronus::api
