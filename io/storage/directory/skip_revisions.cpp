#include "io/storage/directory/skip_revisions.h"

#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/command.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/restore.h"
#include "io/storage/file.h"
#include "io/storage/log/segments.h"

namespace patronus {
namespace {

bool is_known(const Entry& entry) {
  return entry.kind != EntryKind::kCommand || protocol_of_command(entry.payload.view()) <= protocol::kNewest;
}

Result<> write_copy(CheckpointStore& to, Incarnation incarnation, Store& store) {
  const CheckpointEnd end = store.checkpoint_end();
  TRY(to.begin());
  for (bool more = true; more;) {
    std::vector<Row> rows;
    more = store.take_rows(CopyTo::kCheckpoint, {limits::kCheckpointPieceRows, limits::kCheckpointPieceBytes},
                           rows);
    TRY(to.write(std::move(rows)));
  }
  // Until the log is restarted, it ends before the checkpoint, as if that had come from another node.
  return to.commit(incarnation, end, true);
}

// A copy of all rows has no deletions, so it must replace the store.
Result<> write(CheckpointStore& to, const std::string& path, Incarnation incarnation, Store& store) {
  if (!store.begin_copy(CopyTo::kCheckpoint)) return write_copy(to, incarnation, store);
  Result<CheckpointStore> opened = CheckpointStore::open_fresh(path, to.map_bytes());
  Result<> done = opened.ok() ? write_copy(*opened, incarnation, store) : opened.error();
  if (done.ok()) done = to.replace_by(std::move(*opened));
  if (!done.ok()) CheckpointStore::remove_fresh(path);
  return done;
}

// For a failure before the disk has changed. If the note stayed, the node would create its cluster as soon as
// it can, even if the operator has continued from another node meanwhile.
Error give_up(const std::string& directory, const Error& reason, const std::string& remedy) {
  if (const auto failed = remove_founding_note(directory).failure())
    return reason.suffixed("; " + failed->message);
  return reason.suffixed("; this node remains in the lost cluster. " + remedy +
                         ", then run patronusctl node recover again");
}

// An error may come after the commit. If nobody can tell, it is taken for done.
bool may_be_written(CheckpointStore& store, const Base& base) {
  const Result<std::optional<CheckpointInfo>> about = store.about();
  return !about.ok() || (*about && (*about)->end.base.index == base.index);
}

}  // namespace

Result<> apply_all(const std::vector<Entry>& entries, Store& store) {
  for (const Entry& entry : entries) {
    if (entry.index <= store.applied()) continue;
    if (!is_known(entry)) {
      return Error::unsupported("log entry " + std::to_string(entry.index.value) +
                                " was written by a newer version of patronusd");
    }
    (void)store.apply(entry);
  }
  return {};
}

Result<> skip_revisions(OpenedData& data) {
  Store& store = data.state.store;
  const wal::Recovered& log = data.directory.recovered;
  // No namespace has this name, so only skipped revisions and restores compact it up to the last entry.
  const bool is_prepared = log.entries.empty() && store.change_log().of("").compacted() == store.applied();
  if (!data.forces_new_cluster || is_prepared) return {};
  const std::string& directory = data.directory.path;
  if (const auto failed = apply_all(log.entries, store).failure())
    return give_up(directory, *failed, "Start that version on this node");
  (void)store.finish_long_writes();
  // All rows may change, and the new segment exists beside the old ones for a moment.
  const size_t needed = 2 * store.bytes() + 2 * segment_bytes();
  if (has_less_room(checkpoint_path(directory), needed))
    return give_up(directory,
                   Error::no_room("the disk containing " + directory + " has less than " +
                                  std::to_string(needed / limits::kMiB) + " MiB free"),
                   "Free up disk space");
  store.skip_revisions(kRevisionsSkipped);
  if (const auto error =
          write(data.state.checkpoint_store, checkpoint_path(directory), log.incarnation, store).failure())
    return may_be_written(data.state.checkpoint_store, store.base())
               ? error->suffixed("; check the disk and its free space")
               : give_up(directory, *error, "Check the disk and its free space");
  TRY(restart_log(data.directory, store.base()));
  const Result<std::optional<CheckpointInfo>> about = data.state.checkpoint_store.about();
  if (!about.ok() || !*about) return Error::failed("can't read back the checkpoint; check the disk");
  return data.state.checkpoint_store.settle();
}

}  // namespace patronus
