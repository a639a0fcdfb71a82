#include "sim/world/files/files.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "io/storage/checkpoint/snapshot_files.h"
#include "sim/hooks/hooks.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/violation.h"

namespace patronus::sim {

std::unique_ptr<Files> Files::make([[maybe_unused]] const Profile& profile, [[maybe_unused]] Tape& tape,
                                   [[maybe_unused]] const NodeId& node) {
#ifdef PATRONUS_MUTANTS
  return std::make_unique<Files>(profile, tape, node);
#else
  return nullptr;
#endif
}

Files::Files(const Profile& profile, Tape& tape, const NodeId& node)
    : profile_(profile),
      tape_(tape.track("files")),
      directory_(scratch_.path() + "/data"),
      log_(directory_, profile.segment_bytes, tape_),
      snapshots_(directory_, tape_),
      database_(scratch_.path() + "/dashboard.db", node, tape_) {}

void Files::checkpoint(const Disk& disk) {
  finish_checkpoint();
  Checkpoint whole = disk.checkpoint_under_way();
  // Now and then the disk is full at first. A checkpoint that replaces a damaged one begins in another file.
  std::optional<FullDisk> no_room;
  if (!whole.all && tape_.chance(50)) no_room.emplace(checkpoint_path(directory_));
  const size_t size = whole.rows.size();
  const size_t each = size / (tape_.chance(200) ? 2 + tape_.choose(3) : 1) + 1;
  for (size_t from = 0; from <= size; from += each) {
    finish_checkpoint();
    const auto begin = whole.rows.begin() + static_cast<std::ptrdiff_t>(from);
    const auto end = whole.rows.begin() + static_cast<std::ptrdiff_t>(std::min(size, from + each));
    Checkpoint piece;
    piece.rows.assign(std::make_move_iterator(begin), std::make_move_iterator(end));
    piece.all = whole.all && from == 0;
    if (from + each > size) piece.end = whole.end;
    checkpoints_->submit(std::move(piece));
    is_checkpointing_ = true;
  }
  ++checkpoints_written_;
  if (!no_room) return;
  (void)bell_.wait_for("a complaint about a full disk", [this] { return checkpoints_->take_complaint(); });
  // A request for a copy of the state fails at once meanwhile.
  checkpoints_->make_transfer_copy(transfer_paths(directory_).made);
  const SnapshotMade made = bell_.wait_for("the refusal of a copy on a full disk",
                                           [this] { return checkpoints_->take_transfer_copy(); });
  if (made.snapshot || made.failure.empty())
    throw Violation("files", "the state is copied before its checkpoint is done");
}

void Files::finish_checkpoint() {
  if (!std::exchange(is_checkpointing_, false)) return;
  const CheckpointWriter::Done done =
      bell_.wait_for("the end of a checkpoint", [this] { return checkpoints_->take_done(); });
  if (!done.error.empty()) throw Violation("files", done.error);
  (void)checkpoints_->take_complaint();  // it may have complained several times
}

void Files::copy_state(const Snapshot& snapshot) {
  finish_checkpoint();
  checkpoints_->make_transfer_copy(transfer_paths(directory_).made);
  const SnapshotMade made =
      bell_.wait_for("the end of a copy of the state", [this] { return checkpoints_->take_transfer_copy(); });
  if (made.snapshot != snapshot)
    throw Violation("files", "the state is copied for another node with another content: " + made.failure);
  snapshots_.made(snapshot);
}

void Files::save_snapshot(const SnapshotInfo& info, const std::string& bytes) {
  finish_checkpoint();
  const uint64_t ticket = ++snapshots_saved_;
  checkpoints_->make_snapshot(directory_, ticket);
  const SnapshotAnswer answer =
      bell_.wait_for("the end of a snapshot", [this] { return checkpoints_->take_snapshot(); });
  const bool is_right = answer.ticket == ticket && answer.found.size() == 1 &&
                        answer.found.front().id == info.id && answer.found.front().index == info.index &&
                        answer.found.front().bytes == info.bytes;
  if (!is_right || !answer.failure.empty())
    throw Violation("files", "the snapshot " + info.id + " is another one: " + answer.failure);
  if (bytes_in(snapshot_path(directory_, info.id)) != bytes)
    throw Violation("files", "the snapshot " + info.id + " has other bytes");
  snapshots_.saved(info, bytes);
}

void Files::committed(const Database& database, const Store& state) {
  // Comparing everything takes longer than writing.
  if (++transactions_ % 32 != 1) return;
  database_.compare(database.rows(), state.applied() == database.index() ? &state : nullptr);
}

void Files::stop(const Disk& disk) {
  if (!std::exchange(runs_, false)) return;
  finish_checkpoint();
  checkpoints_.reset();
  log_.stop();
  snapshots_.stop();
  database_.stop();
  lock_.close();
  log_.compare(disk);
  // A bit of the simulated checkpoint store may have flipped since it was written.
  if (disk.is_damaged()) return;
  if (const std::string how = difference(checkpoint_path(directory_), disk.checkpoint_store()); !how.empty())
    throw Violation("files", "the checkpoint store has another content than was written: " + how);
}

void Files::report(std::map<std::string, uint64_t>& counts) const {
  counts["real start"] += starts_;
  counts["real write"] += log_.writes();
  counts["real checkpoint"] += checkpoints_written_;
  counts["real snapshot"] += snapshots_saved_;
  counts["real directory refused"] += refusals_;
}

}  // namespace patronus::sim
