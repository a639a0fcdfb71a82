#include <algorithm>
#include <ranges>

#include "io/contract/backups/kit.h"
#include "io/contract/findings/file_system.h"
#include "io/contract/findings/help.h"
#include "io/contract/findings/quotas.h"

namespace patronus::findings {
namespace {

// As in the alerts of deploy/prometheus/alerts.yml.
constexpr int64_t kLowShare = 10;  // less than 1/10 of the disk is free
constexpr int64_t kLowBytes = int64_t{10} << 30;
constexpr uint64_t kQuotaFullShare = 32;  // the last 1/32 of the quota is closed to Redis clients

std::string mebibytes(uint64_t bytes) { return std::to_string(bytes >> 20U) + " MiB"; }

}  // namespace

bool is_disk_nearly_full(const contract::NodeReport& report) {
  return report.disk_free_bytes && report.disk_size_bytes &&
         *report.disk_free_bytes < std::min(*report.disk_size_bytes / kLowShare, kLowBytes);
}

void look_at_files(const Examined& member, std::vector<Finding>& findings) {
  const contract::NodeReport& report = member.report;
  if (!report.lost_files.empty()) {
    findings.push_back(finding_of(
        Severity::kCritical, "files_lost", member.node,
        "node " + member.node + " has stopped accepting writes: " + report.lost_files,
        {"if the volume was unmounted, mount it again. If the directory was deleted, the node rebuilds it as "
         "soon as it can write there. Don't restart the node: its memory may hold the only copy of the "
         "data"}));
  }
  if (!report.rebuilt_files.empty()) {
    findings.push_back(
        finding_of(Severity::kWarning, "files_rebuilt", member.node,
                   "node " + member.node + " rebuilt its data directory " + report.rebuilt_files,
                   {"find out what deleted the files. This warning clears after an hour"}));
  }
  for (const std::string& path : report.missing_files) {
    findings.push_back(finding_of(Severity::kWarning, "file_missing", member.node,
                                  path + " is missing on node " + member.node + ", so the node can't restart",
                                  {"restore the file before the node restarts"}));
  }
}

void look_at_disk(const Examined& member, bool is_full, std::vector<Finding>& findings) {
  // A replica always starts empty, so it has nothing to lose.
  if (const std::optional<FileSystemRisk> risk = risk_of_file_system(member.report.file_system)) {
    findings.push_back({risk->is_unsafe && !member.report.replica ? Severity::kWarning : Severity::kOk,
                        "file_system", member.node,
                        "the data directory on node " + member.node + " " + risk->text, risk->remedy, ""});
  }
  if (is_full || !is_disk_nearly_full(member.report)) return;
  const int64_t free_bytes = std::max<int64_t>(member.report.disk_free_bytes.value_or(0), 0);
  findings.push_back({Severity::kWarning, "disk_fills", member.node,
                      "the disk on node " + member.node +
                          " is nearly full: " + mebibytes(static_cast<uint64_t>(free_bytes)) + " free",
                      kMakeRoom, ""});
}

void look_at_backups(const std::vector<Examined>& examined, std::vector<Finding>& findings) {
  const bool is_archived =
      std::ranges::any_of(examined, [](const Examined& member) { return !member.report.uploads.empty(); });
  for (const Examined& member : examined) {
    const std::string& problem = member.report.backup_problem;
    // An alarm concerns the whole cluster, and has a finding of its own.
    if (problem.empty() || problem == member.report.archive_alarm) continue;
    if (!is_archived && !member.report.backup_advice.empty()) {
      findings.push_back({Severity::kCritical, "no_archive", member.node,
                          "keys are not being backed up: Litestream copies only the database, and on node " +
                              member.node + " " + member.report.backup_advice,
                          "give the node the same access to the target as `patronusctl backup run` and "
                          "restart it, or run `patronusctl backup set TARGET`",
                          ""});
      continue;
    }
    findings.push_back({Severity::kWarning, "backup", member.node,
                        "off-site backups on node " + member.node + " are failing: " + problem,
                        "fix the problem on the node's host, then run `patronusctl backup status` to check "
                        "that each target is up to date",
                        ""});
  }
  const auto has_alarm = [](const Examined& member) { return !member.report.archive_alarm.empty(); };
  if (const auto found = std::ranges::find_if(examined, has_alarm); found != examined.end()) {
    findings.push_back(finding_of(
        Severity::kWarning, "archive_alarm", "", found->report.archive_alarm,
        {"check whether a lifecycle rule, a user or a copy of this cluster is modifying the target. If this "
         "cluster is the copy, run `patronusctl backup unset`. Otherwise, fix the cause and then run",
         "patronusctl backup resume", true}));
  }
  const auto has_old_kit = [](const Examined& member) { return !member.report.outdated_kit.empty(); };
  if (const auto found = std::ranges::find_if(examined, has_old_kit); found != examined.end()) {
    const std::string& reason = found->report.outdated_kit;
    findings.push_back(reason.starts_with(contract::kDrillFailed)
                           ? finding_of(Severity::kWarning, "drill_failed", "", reason,
                                        {"fix the cause, renew the recovery kit if necessary, then run "
                                         "`patronusctl backup drill FILE` while logged in"})
                           : finding_of(Severity::kWarning, "kit_outdated", "",
                                        "the recovery kit is outdated: " + reason,
                                        {"run `patronusctl backup kit FILE` on the existing recovery kit, "
                                         "then store the updated file"}));
  }
  const auto has_gap = [](const Examined& member) { return !member.report.archive_gap.empty(); };
  if (const auto found = std::ranges::find_if(examined, has_gap); found != examined.end()) {
    findings.push_back(finding_of(
        Severity::kWarning, "archive_gap", "",
        found->report.archive_gap + ". You can restore to a point before or after the gap, but not within it",
        {"find out why the target was unreachable or the disks were full. To see the archive status, run",
         "patronusctl backup status"}));
  }
  // A node that is starting doesn't know the targets yet, and a replica never archives.
  const auto serves = [](const Examined& member) { return member.status && member.status->healthy; };
  auto voters = examined | std::views::filter([](const Examined& member) {
                  return !member.node.empty() && !member.report.replica;
                });
  const auto has_none = [](const Examined& member) { return member.report.has_backups == false; };
  if (voters.empty() || !std::ranges::all_of(voters, has_none) || std::ranges::none_of(examined, serves))
    return;
  findings.push_back(
      {Severity::kWarning, "no_backup", "",
       "no backups are configured; losing a majority of the disks may cause data loss",
       "configure a bucket or shared directory: `patronusctl backup set s3://BUCKET/patronus`. If this "
       "cluster needs no backups, set PATRONUS_BACKUP_TARGETS=off on its nodes",
       ""});
}

bool is_quota_full(uint64_t state_bytes, uint64_t quota_bytes) {
  return state_bytes > quota_bytes - quota_bytes / kQuotaFullShare;
}

void look_at_quota(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  const std::optional<uint64_t> used = status.state_bytes;
  const std::optional<uint64_t> most = status.state_quota_bytes;
  const contract::RefusedWrites* refused = status.clients.refused_by_cluster();
  if (!used || !most || (refused == nullptr && !is_quota_near(*used, *most))) return;
  const bool is_full = refused != nullptr || is_quota_full(*used, *most);
  const std::string effect =
      refused != nullptr ? ", and has refused " + plural(refused->count, "write") + " for lack of space"
      : is_full          ? ", so writes that need more space are rejected"
                         : "";
  const std::string raise = status.configured_quota_bytes
                                ? "add memory to the nodes, which is what limits the quota"
                                : "raise the quota with `patronusctl config set quota_bytes SIZE`";
  findings.push_back(finding_of(
      is_full ? Severity::kWarning : Severity::kOk, is_full ? "quota_full" : "quota_fills", "",
      "the cluster is using " + mebibytes(*used) + " of its " + mebibytes(*most) + " quota" + effect,
      {"delete unneeded keys, set a TTL on them, or " + raise + ". To list the namespaces, run",
       "patronusctl namespace list"}));
}

}  // namespace patronus::findings
