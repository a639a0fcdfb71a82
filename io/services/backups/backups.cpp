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

using Archives = std::vector<contract::ArchiveStatus>;

Archives archives_of(const BackupView& view) {
  return view.archiver != nullptr ? view.archiver->status() : Archives();
}

bool uses_archive(const BackupView& view) { return view.archiver != nullptr && view.archiver->is_in_use(); }

bool is_heard(const BackupView& view, int64_t now_ms) {
  return view.report && now_ms - view.report->at_ms <= in_ms(limits::kBackupReportStale);
}

// An operator who has run `backup set` may have stopped `backup run` for good, and its last report stays.
bool expects_copies(const BackupView& view, int64_t now_ms) {
  if (!view.report) return !uses_archive(view);
  return is_heard(view, now_ms) ||
         !std::ranges::contains(archives_of(view), contract::ArchiveSource::kCluster,
                                &contract::ArchiveStatus::source);
}

// The archive has the keys, which Litestream's copy at the same target lacks.
contract::ArchiveStatus archive_at(const backup::TargetReport& target, const Archives& archives) {
  const auto place_of = [](const std::string& url) {
    const Result<backup::Target> parsed = backup::parse_target(url);
    return parsed.ok() ? parsed->place() : url;
  };
  const auto archive =
      std::ranges::find(archives, place_of(target.url), [&](const auto& one) { return place_of(one.url); });
  return archive != archives.end() ? *archive : contract::ArchiveStatus{};
}

// What is wrong with one target; empty if all is well.
std::string problem_of(const backup::TargetReport& target, const backup::Report& report, int64_t now_ms) {
  if (target.covered_ms == 0) return "nothing has been backed up to " + target.name + " yet";
  const int64_t lag_ms = now_ms - target.covered_ms;
  if (lag_ms > in_ms(limits::kBackupLagMax))
    return "the backup at " + target.name + " lags by " + std::to_string(lag_ms / 1000) + " s";
  for (const backup::VerifyReport& verified : report.verified) {
    if (verified.target == target.name && !verified.ok)
      return "a test restore from " + target.name + " failed: " + verified.detail;
  }
  return "";
}

// Why nothing is copied; empty if the process that copies works.
std::string process_problem(const BackupView& view, int64_t now_ms) {
  if (!expects_copies(view, now_ms)) return "";
  if (!view.report) return "this node has no off-site backup: run patronusctl backup set TARGET";
  const backup::Report& report = *view.report;
  if (!is_heard(view, now_ms))
    return "patronusctl backup run, which backs up this node's database, has not reported since " +
           rfc3339(report.at_ms);
  if (!report.detail.empty()) return report.detail;
  return report.runs ? "" : "Litestream is not running";
}

// What is wrong with the first target that has a problem.
std::string target_problem(const BackupView& view, int64_t now_ms) {
  const Archives archives = archives_of(view);
  for (const contract::ArchiveStatus& archive : archives) {
    if (!archive.problem.empty()) return archive.problem;
  }
  if (view.report && expects_copies(view, now_ms)) {
    for (const backup::TargetReport& target : view.report->targets) {
      if (std::string problem = problem_of(target, *view.report, now_ms); !problem.empty()) return problem;
    }
  }
  for (const contract::ArchiveStatus& archive : archives) {
    if (!archive.alarm.empty()) return archive.alarm;
  }
  return "";
}

// Litestream's notation: the index in hexadecimal, then the offset.
std::string text_of(const backup::LogPosition& position) {
  return to_hex(position.index).substr(8) + ":" + std::to_string(position.offset);
}

contract::BackupTarget target_body(const backup::TargetReport& target, const backup::Report& report,
                                   const contract::ArchiveStatus& archive, int64_t now_ms) {
  contract::BackupTarget body{.name = target.name,
                              .url = target.url,
                              .generation = target.generation,
                              .position = target.replica ? text_of(*target.replica) : "",
                              .local_position = target.generation.empty() ? "" : text_of(report.shadow),
                              .last_success = {target.covered_ms},
                              .state_at = archive.restorable_until,
                              .state_problem = archive.problem};
  if (target.covered_ms != 0) body.lag_ms = std::max<int64_t>(0, now_ms - target.covered_ms);
  if (archive.revision) body.state_revision = archive.revision.value;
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

bool has_backups(const BackupView& view) { return view.report || uses_archive(view); }

void add_backups(contract::NodeReport& report, const BackupView& view, int64_t now_ms, int64_t cluster_ms) {
  constexpr int64_t kGapShownMs = 3'600'000;
  const auto first = [](std::string& text, const std::string& found) { text = text.empty() ? found : text; };
  const Archives archives = archives_of(view);
  if (view.report) {
    for (const backup::TargetReport& target : view.report->targets) {
      if (const contract::ArchiveStatus archive = archive_at(target, archives); !archive.revision)
        first(report.backup_advice, archive.problem);
    }
  }
  for (const contract::ArchiveStatus& archive : archives) {
    first(report.archive_alarm, archive.alarm);
    if (const int64_t end_ms = archive.last_gap_before.unix_ms;
        end_ms != 0 && cluster_ms - end_ms < kGapShownMs)
      first(report.archive_gap, "the archive at " + archive.name + " has a gap ending at " + rfc3339(end_ms));
  }
  report.has_backups = has_backups(view);
  // A cluster without off-site copies may want none.
  if (!has_backups(view)) return;
  report.backup_problem = backup_problem(view, now_ms);
  if (view.archiver == nullptr) return;
  report.uploads = view.archiver->upload_reports();
  report.outdated_kit = view.archiver->outdated_kit();
}

BackupFigures backup_figures(const BackupView& view, int64_t now_ms) {
  BackupFigures figures;
  if (!has_backups(view)) return figures;
  const Archives archives = archives_of(view);
  std::vector<int64_t> covered;
  std::vector<int64_t> keys_covered;
  std::vector<std::string> copied;
  if (view.report && expects_copies(view, now_ms)) {
    for (const backup::TargetReport& target : view.report->targets) {
      covered.push_back(target.covered_ms);
      const contract::ArchiveStatus archive = archive_at(target, archives);
      keys_covered.push_back(archive.restorable_until.unix_ms);
      copied.push_back(archive.url);
    }
  }
  for (const contract::ArchiveStatus& archive : archives) {
    if (std::ranges::contains(copied, archive.url) || archive.url.empty()) continue;
    covered.push_back(archive.lag_ms ? now_ms - *archive.lag_ms : 0);
    keys_covered.push_back(covered.back());
  }
  figures.ok = !covered.empty() && backup_problem(view, now_ms).empty();
  if (covered.empty()) return figures;
  figures.covered_ms = std::ranges::min(covered);
  if (figures.covered_ms != 0) figures.lag_ms = std::max<int64_t>(0, now_ms - figures.covered_ms);
  if (const int64_t keys_ms = std::ranges::min(keys_covered); keys_ms != 0)
    figures.keys_lag_ms = std::max<int64_t>(0, now_ms - keys_ms);
  return figures;
}

contract::BackupStatus backup_status(const BackupView& view, const std::string& node, int64_t now_ms) {
  static const backup::Report kNone;
  const backup::Report& report = view.report && expects_copies(view, now_ms) ? *view.report : kNone;
  contract::BackupStatus body{.node = node,
                              .problem = process_problem(view, now_ms),
                              .warning = target_problem(view, now_ms),
                              .cluster_id = report.cluster,
                              .litestream = report.runs,
                              .reported_at = {report.at_ms},
                              .archives = archives_of(view),
                              .now = {report.now_done, {report.now_ms}, report.now_fault},
                              .verify = {report.verify_done}};
  for (const backup::TargetReport& target : report.targets)
    body.targets.push_back(target_body(target, report, archive_at(target, body.archives), now_ms));
  if (view.archiver == nullptr) return body;
  // A request is done when the archives and the copies have done it.
  const contract::LastCopy& uploaded = view.archiver->last_upload();
  if (uses_archive(view) && !is_heard(view, now_ms)) {
    body.cluster_id = view.archiver->cluster().hex();
    if (&report == &kNone) body.reported_at = {now_ms};
    body.now = uploaded;
    body.verify.request = view.archiver->verification_done();
    return body;
  }
  if (view.archiver->is_uploading()) body.now.request = std::min(body.now.request, uploaded.request);
  if (body.now.problem.empty() && body.now.request == uploaded.request) body.now.problem = uploaded.problem;
  if (view.archiver->is_verifying())
    body.verify.request = std::min(body.verify.request, view.archiver->verification_done());
  return body;
}

Checked<backup::Requests> ask_backup(BackupTask task, const BackupView& view, const backup::Requests& last,
                                     Index applied, int64_t now_ms) {
  if (!is_heard(view, now_ms) && !uses_archive(view))
    return Problem::unavailable("backup_not_running", process_problem(view, now_ms));
  const backup::Report report = view.report.value_or(backup::Report{});
  backup::Requests next = last;
  // The number must be higher than any that this node has used before, also before a restart.
  const auto after = [&](uint64_t asked, uint64_t done) {
    return std::max({asked, done, static_cast<uint64_t>(std::max<int64_t>(0, now_ms))}) + 1;
  };
  if (task == BackupTask::kCopy) {
    next.now = after(last.now, report.now_done);
    next.now_revision = applied.value;
    next.now_asked_ms = now_ms;
  } else {
    next.verify = after(last.verify, report.verify_done);
  }
  return next;
}

namespace {

Step get_backup_status(BackupService& node, Call&, Now now) {
  return respond_with(backup_status(node.backup, node.self, now.wall.unix_ms));
}

Step request_backup(BackupService& node, BackupTask task, Now now) {
  const backup::Requests next = TRY(
      ask_backup(task, node.backup, node.backup_requests, node.control.applied_index(), now.wall.unix_ms));
  if (is_heard(node.backup, now.wall.unix_ms) && !node.ports.ask_backup(next))
    return Problem::unavailable("backup_not_running", "this node has no database");
  if (task == BackupTask::kCopy) {
    node.archiver.request_upload(next.now, Index{next.now_revision}, now);
  } else {
    node.archiver.request_verification(next.verify);
  }
  node.backup_requests = next;
  return respond_with(contract::BackupRequest{task == BackupTask::kCopy ? next.now : next.verify}, 202);
}

Step back_up_now(BackupService& node, Call&, Now now) {
  Step step = request_backup(node, BackupTask::kCopy, now);
  if (std::holds_alternative<http::Response>(step) && is_heard(node.backup, now.wall.unix_ms))
    node.control.hurry_copies();
  return step;
}

Step verify_backup(BackupService& node, Call&, Now now) {
  return request_backup(node, BackupTask::kVerify, now);
}

const Operation kBackupOperations[] = {
    {.route = contract::kGetBackupStatus,
     .id = "backupStatus",
     .summary = "Get the status of this node's archives and off-site database backups",
     .description = "Backups are reported by the `patronusctl backup run` process alongside this node. Each "
                    "node has its own backups.",
     .need = Need::kViewer,
     .is_diagnostic = true,
     .query = {kAboutNode},
     .results = {{200, "The backup status."}},
     .handler = get_backup_status},
    {.route = contract::kBackUpNow,
     .id = "backupNow",
     .summary = "Back up everything this node has written so far to all targets",
     .description =
         "The backup is complete once `now.request` in the status reaches the number in the response.",
     .writes = false,
     .query = {kAboutNode},
     .results = {{202, "Requested."}},
     .handler = back_up_now},
    {.route = contract::kVerifyBackup,
     .id = "backupVerify",
     .summary = "Replay each archive, restore each database backup and compare them with the node's data",
     .description = "Verification is complete once `verify.request` in the status reaches the number in the "
                    "response. The result is in the `verified` field of each archive and target.",
     .freshness = Freshness::kAny,
     .writes = false,
     .query = {kAboutNode},
     .results = {{202, "Requested."}},
     .handler = verify_backup},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace patronus::api
