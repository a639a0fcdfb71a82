// The server's part for checkpoints: pieces for their thread, and its results.
#include "io/programs/uv/log.h"
#include "io/programs/uv/server/server.h"

namespace patronus::uv {

void Server::checkpoint(Checkpoint&& piece) {
  const Duration delay = throttle_.delay_of(piece, monotonic());
  checkpoint_ends_ = piece.end.has_value();
  checkpoint_store_->submit(std::move(piece), delay);
}

void Server::on_checkpoint_done() {
  if (const std::optional<std::string> complaint = checkpoint_store_->take_complaint()) {
    log_line(LogLevel::kWarn, "checkpoint", *complaint);
    errors_.set(findings::kCheckpointFailing, *complaint, monotonic());
    driver_->checkpoint_waits();
    needs_flush_ = true;
  }
  if (const std::optional<std::string> warning = checkpoint_store_->take_warning())
    log_line(LogLevel::kWarn, "checkpoint", *warning);
  if (std::optional<std::string> damage = checkpoint_store_->take_damage()) {
    driver_->checkpoint_damaged(std::move(*damage));
    needs_flush_ = true;
  }
  if (std::optional<SnapshotMade> made = checkpoint_store_->take_transfer_copy()) {
    if (made->snapshot) transfers_of_state_->made(*made->snapshot);
    errors_.note_failure(findings::kSnapshotFailing, made->failure, monotonic());
    driver_->snapshot_made(std::move(*made));
    needs_flush_ = true;
  }
  if (std::optional<SnapshotAnswer> saved = checkpoint_store_->take_snapshot()) {
    driver_->snapshot_answered(std::move(*saved));
    needs_flush_ = true;
  }
  const std::optional<CheckpointWriter::Done> done = checkpoint_store_->take_done();
  if (!done) return;
  if (!done->error.empty())
    return on_failed_write(done->error + "; the disk can no longer be trusted, stopping the node");
  if (checkpoint_ends_ && !done->is_lost) errors_.set(findings::kCheckpointFailing, "", monotonic());
  driver_->checkpoint_taken(done->is_lost);
  needs_flush_ = true;
}

}  // namespace patronus::uv
