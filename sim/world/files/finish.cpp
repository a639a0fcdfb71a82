// What nodes rarely do with their files, or with data that simulated worlds don't have. It is tried when a
// world ends.
#include <algorithm>
#include <deque>
#include <utility>

#include "io/storage/checkpoint/snapshot_files.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/files.h"
#include "sim/world/files/restores.h"

namespace patronus::sim {

void Files::finish(const Disk& disk) {
  if (!runs_) return;
  const Disk::CheckpointStore& state = disk.checkpoint_store();
  const bool is_sound = !state.rows.empty() && !disk.is_damaged();
  if (is_sound) {
    const auto [snapshot, bytes] = as_snapshot(state);
    save_snapshot({snapshot_id(snapshot), snapshot.index, snapshot.bytes, {}}, bytes);
  }
  stop(disk);
  // This takes long, so only some worlds do it.
  if (tape_.chance(300)) try_restores();
}

void Files::try_restores() {
  Restores restores(scratch_.path(), tape_);
  restores.found_first();
  const std::deque<SnapshotFiles::Kept>& kept = snapshots_.kept();
  if (kept.empty()) return;
  const auto any = [&] {
    const SnapshotFiles::Kept& one = kept[tape_.choose(static_cast<uint32_t>(kept.size()))];
    return read_backup(snapshot_path(directory_, one.info.id));
  };
  Backup latest = any();
  Backup older = any();
  // A restore leaves sessions out, and a state without any other row is no state.
  const auto has_content = [](const Backup& backup) {
    return std::any_of(backup.rows.begin(), backup.rows.end(), [](const auto& row) {
      return static_cast<RowKind>(row.first.front()) != RowKind::kSession;
    });
  };
  if (!has_content(latest) || !has_content(older)) return;
  restores.restore(latest);
  if (older.end.base.index > latest.end.base.index) std::swap(latest, older);
  const bool are_of_one_cluster =
      older.end.base.configuration->cluster_id == latest.end.base.configuration->cluster_id;
  restores.restore_merged(latest, are_of_one_cluster ? older : latest);
}

}  // namespace patronus::sim
