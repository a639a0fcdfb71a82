// The background work of the archive: passes the node's progress to the archiver, and tells the node which
// log entries it must keep.
#include <algorithm>
#include <optional>
#include <utility>

#include "core/node/node.h"
#include "io/node/operations/duties.h"
#include "io/services/backups/service.h"

namespace patronus::api {
namespace {

// After a restore or a forced recovery, the archiver waits until the applied state has the new cluster id.
Instant archive_deadline(const Archiver& archiver, const Node& core) {
  const Instant deadline = archiver.deadline();
  if (deadline == Instant::never()) return deadline;
  const std::optional<Configuration>& applied = core.store().base().configuration;
  return applied && applied->cluster_id == core.raft().hard_state().cluster_id ? deadline : Instant::never();
}

// `reported` is the last value that was reported to the core.
void follow_archive(BackupService& node, ArchivedThrough& reported, DutyHost& host, Now now) {
  const Node& core = host.node();
  Archiver& archiver = node.archiver;
  if (now.mono < archive_deadline(archiver, core)) return;
  const Store& store = core.store();
  const Log& log = core.raft().log();
  const auto is_before = [&](const Member& member) { return member.id < node.self; };
  archiver.step(
      {.log = log,
       .cluster = store.base().configuration->cluster_id,
       .applied = store.applied(),
       .state_hash = store.hash(),
       .checkpoint = core.checkpoint_applied(),
       .is_replica = core.context().boot.is_replica,
       .leads = core.raft().is_leader(),
       .is_fresh = core.vouches(now),
       .is_trusted = !core.context().refuses_clients(now),
       .rank = static_cast<size_t>(std::ranges::count_if(store.base().configuration->members, is_before)),
       .secret = node.crypto.record().active,
       .now = now.mono,
       .cluster_time = core.cluster_stamp(now),
       .is_alone = log.configuration().members.size() == 1,
       .applied_work = core.applied_work()});
  for (BatchOp& write : archiver.take_writes()) host.write_own(std::move(write));
  const ArchivedThrough through{archiver.needs_log_after(log), archiver.stored_needs(log)};
  const bool waits_anew = !through.needed.empty() && through.needed != reported.needed;
  if (std::exchange(reported, through) != through) host.report(through);
  const bool requests_checkpoint = archiver.take_checkpoint_request();
  if (requests_checkpoint) host.report(CopyWanted{});
  if (requests_checkpoint || waits_anew) host.wake_node();
}

}  // namespace

void add_duties(BackupService& node, const Node& core, Duties& duties) {
  duties.add([&node, reported = ArchivedThrough()](
                 DutyHost& host, Now now) mutable { follow_archive(node, reported, host, now); },
             [&node, &core] { return archive_deadline(node.archiver, core); });
}

}  // namespace patronus::api
