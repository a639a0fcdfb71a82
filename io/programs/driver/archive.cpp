// The driver's part in the archive: tells the archiver how far the node is, and the node what it must keep.
#include <algorithm>
#include <utility>

#include "io/programs/driver/driver.h"

namespace patronus {

void Driver::set_backup(backup::Report&& report) {
  std::vector<std::string> urls;
  urls.reserve(report.targets.size());
  for (const backup::TargetReport& target : report.targets) urls.push_back(target.url);
  services_.backups.archiver.set_copied_targets(std::move(urls));
  services_.backups.backup.report = std::move(report);
}

void Driver::archive_job_done(archive::JobResult&& result) {
  now_ = ports_.now();
  services_.backups.archiver.take(std::move(result));
}

// The archiver waits while the state is still that of the cluster that this one continues.
Instant Driver::archive_deadline() const {
  const Instant deadline = services_.backups.archiver.deadline();
  if (deadline == Instant::never()) return deadline;
  const std::optional<Configuration>& applied = node_.store().base().configuration;
  const bool belongs = applied && applied->cluster_id == node_.raft().hard_state().cluster_id;
  return belongs && !stopped_ ? deadline : Instant::never();
}

void Driver::follow_archive() {
  if (now_.mono < archive_deadline()) return;
  const Store& store = node_.store();
  const std::vector<Member>& members = store.base().configuration->members;
  const NodeId& self = services_.view.self;
  api::Archiver& archiver = services_.backups.archiver;
  archiver.step({.log = node_.raft().log(),
                 .cluster = store.base().configuration->cluster_id,
                 .applied = store.applied(),
                 .state_hash = store.hash(),
                 .checkpoint = node_.checkpoint_applied(),
                 .is_replica = node_.context().boot.is_replica,
                 .leads = node_.raft().is_leader(),
                 .is_fresh = node_.vouches(now_),
                 .is_trusted = !node_.context().refuses_clients(now_),
                 .rank = static_cast<size_t>(
                     std::ranges::count_if(members, [&](const Member& one) { return one.id < self; })),
                 .secret = secrets_.record().active,
                 .now = now_.mono,
                 .cluster_time = node_.cluster_stamp(now_)});
  const Log& log = node_.raft().log();
  const ArchivedThrough through{archiver.needs_log_after(log), archiver.stored_needs(log)};
  const bool waits_anew = !through.needed.empty() && through.needed != archived_through_.needed;
  if (std::exchange(archived_through_, through) != through) report(through);
  const bool wishes_checkpoint = archiver.take_checkpoint_wish();
  if (wishes_checkpoint) report(CopyWanted{});
  if (wishes_checkpoint || waits_anew) step(Wake{});
}

}  // namespace patronus
