// The driver's part in checkpoints, snapshots, backups and the dashboard's database: passes on what the core
// wants of them, and tells it what was done.
#include <utility>

#include "io/base/limits.h"
#include "io/programs/driver/driver.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {

bool Driver::make_snapshot(uint64_t ticket) {
  if (snapshot_) return false;
  snapshot_ = WantedSnapshot{ticket, node_.store().applied(), now_.mono + limits::kSnapshotPatience};
  if (node_.checkpoint_applied() < snapshot_->from) {
    report(CopyWanted{});
    step(Wake{});
  }
  return true;
}

// The snapshot must include everything that was applied when it was requested, so it waits for a checkpoint.
void Driver::start_wanted_snapshot() {
  if (!snapshot_ || snapshot_->begun) return;
  if (node_.checkpoint_applied() >= snapshot_->from) {
    snapshot_->begun = true;
    ports_.make_snapshot(snapshot_->ticket);
  } else if (now_.mono >= snapshot_->deadline) {
    SnapshotAnswer late;
    late.ticket = snapshot_->ticket;
    late.failure = "timed out waiting for a checkpoint; the disk is full or slow";
    snapshot_.reset();
    dispatcher_.snapshot_answered(std::move(late), now_);
  }
}

void Driver::snapshot_answered(SnapshotAnswer&& answer) {
  now_ = ports_.now();
  if (snapshot_ && snapshot_->ticket == answer.ticket) snapshot_.reset();
  dispatcher_.snapshot_answered(std::move(answer), now_);
}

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

bool Driver::perform_snapshot(Effect& effect) {
  // The data directory's path may lead to another disk now.
  constexpr const char* kNoFiles = "can't transfer a snapshot while the data files are missing";
  if (std::holds_alternative<MakeSnapshot>(effect)) {
    has_lost_files_ ? step(SnapshotMade{std::nullopt, kNoFiles}) : ports_.make_transfer_copy();
  } else if (auto* wanted = std::get_if<SendPart>(&effect)) {
    ports_.read_part(std::move(*wanted));
  } else if (auto* keep = std::get_if<WritePart>(&effect)) {
    has_lost_files_ ? step(PartWritten{keep->part.offset, kNoFiles})
                    : ports_.keep_part(std::move(keep->part));
  } else if (const auto* install = std::get_if<InstallSnapshot>(&effect)) {
    // The process is about to restart from the snapshot, so no further event matters.
    stopped_ = true;
    ports_.install_snapshot(install->snapshot);
  } else {
    return false;
  }
  return true;
}

void Driver::projected(const Projected& done) {
  now_ = ports_.now();
  step(Projected(done));
}

void Driver::database_report(DatabaseReport&& report) {
  now_ = ports_.now();
  step(std::move(report));
}

void Driver::snapshot_made(SnapshotMade&& made) {
  now_ = ports_.now();
  step(std::move(made));
}

void Driver::checkpoint_damaged(std::string&& reason) {
  now_ = ports_.now();
  ++metrics_.checkpoint_damage;
  step(CheckpointDamaged{std::move(reason)});
}

void Driver::checkpoint_taken(bool is_lost) {
  now_ = ports_.now();
  checkpoint_waits_ = is_lost;
  if (checkpoint_ends_ && !is_lost) {
    metrics_.checkpoints.observe(now_.mono - *checkpoint_since_);
    checkpoint_since_.reset();
  }
  step(CheckpointTaken{is_lost});
}

void Driver::part_read(const SendPart& wanted, std::string&& bytes) {
  now_ = ports_.now();
  metrics_.snapshot_bytes_sent += bytes.size();
  const Message message{node_.raft().hard_state().cluster_id, node_.raft().term(),
                        SnapshotPart{wanted.snapshot, wanted.offset, Blob(std::move(bytes))}};
  links_.send(wanted.to, message);
}

void Driver::part_kept(PartWritten&& kept) {
  now_ = ports_.now();
  step(std::move(kept));
}

}  // namespace patronus
