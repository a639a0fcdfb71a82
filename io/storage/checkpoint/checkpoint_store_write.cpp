// What changes the checkpoint store: writing checkpoints, and folding.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {

Result<> CheckpointStore::transact(const Work& work) {
  Transaction transaction;
  TRY(start(false, transaction));
  RunBlocks blocks(transaction.get());
  if (next_run_ == 0) {
    const std::vector<uint64_t> ids = blocks.ids();
    if (blocks.error() == 0) next_run_ = ids.empty() ? 1 : ids.back() + 1;
  }
  if (blocks.error() == 0) blocks.note(work(transaction.get(), blocks));
  if (is_declared_full(path_)) blocks.note(ENOSPC);
  if (blocks.error() == 0) blocks.note(mdb_txn_commit(transaction.release()));
  transaction.reset();
  if (blocks.error() == 0) return lengthen();
  Error failed = error("write", blocks.error());
  // LMDB may refuse to continue after a failed write.
  if (failed.kind == ErrorKind::kNoRoom) release_memory();
  return failed;
}

Result<> CheckpointStore::begin() {
  draft_.emplace();
  may_have_leftovers_ = !MUTANT(kKeepAbandonedRuns);
  // A process that was killed while it read the file would keep all pages that are freed later from being
  // used.
  if (environment_) mdb_reader_check(environment_.get(), nullptr);
  return erase_unpublished();
}

int CheckpointStore::find_unpublished(MDB_txn* transaction, RunBlocks& blocks, std::vector<uint64_t>& ids) {
  ids = blocks.ids();
  if (ids.empty()) return 0;
  std::optional<CheckpointDescription> description;
  if (const int code = recall(transaction, description)) return code;
  if (!description || !description->set) return 0;
  for (const SortedRun& run : description->set->runs) std::erase(ids, run.id);
  return 0;
}

// Erases the runs that an abandoned checkpoint has left. If this fails in begin(), the checkpoint's next step
// retries it.
Result<> CheckpointStore::erase_unpublished() {
  std::vector<uint64_t> ids;
  const auto find = [&](MDB_txn* transaction, RunBlocks& blocks) {
    return find_unpublished(transaction, blocks, ids);
  };
  const auto erase = [&](MDB_txn*, RunBlocks& blocks) {
    blocks.erase_some(ids.front());
    return 0;
  };
  while (may_have_leftovers_) {
    TRY(look(find));
    may_have_leftovers_ = !ids.empty();
    if (may_have_leftovers_) TRY(transact(erase));
  }
  return {};
}

// Checksums aren't compared: wrong bytes in a block that is only erased are no reason to give up the store.
bool CheckpointStore::has_damaged_leftovers() {
  Transaction transaction;
  if (!about().ok() || !start(false, transaction).ok()) return false;
  RunBlocks blocks(transaction.get());
  std::vector<uint64_t> ids;
  do {
    blocks.note(find_unpublished(transaction.get(), blocks, ids));
    if (!ids.empty()) blocks.erase_some(ids.front());
  } while (!ids.empty() && blocks.error() == 0);
  return blocks.error() != 0 && error("read", blocks.error()).kind == ErrorKind::kCorrupt;
}

Result<> CheckpointStore::write(std::vector<Row> rows) {
  add(std::move(rows));
  return append_down_to(limits::kDraftBytesMax);
}

Result<> CheckpointStore::append_down_to(size_t waiting_bytes) {
  TRY(erase_unpublished());
  while (draft_->waiting_bytes() > waiting_bytes) {
    CheckpointDraft::Progress progress;
    const auto append = [&](MDB_txn* transaction, RunBlocks& blocks) {
      std::optional<CheckpointDescription> last;
      if (const int code = recall(transaction, last)) return code;
      progress = draft_->write_step(blocks, last && last->set ? last->set->live : LiveBytes(), next_run_);
      return 0;
    };
    TRY(transact(append));
    draft_->confirm(std::move(progress));
  }
  return {};
}

Result<> CheckpointStore::settle() {
  std::optional<CheckpointDescription> description;
  TRY(transact([&](MDB_txn* transaction, RunBlocks&) {
    if (const int code = recall(transaction, description)) return code;
    if (!description) return kDamagedDescription;
    description->info.installed = false;
    return put_description(transaction, *description);
  }));
  known_ = std::move(description);
  return {};
}

Result<> CheckpointStore::commit(Incarnation incarnation, const CheckpointEnd& end, bool installed) {
  TRY(append_down_to(limits::kRunStepBytes));
  CheckpointDescription next;
  const auto publish = [&](MDB_txn* transaction, RunBlocks& blocks) {
    std::optional<CheckpointDescription> last;
    if (const int code = recall(transaction, last)) return code;
    if (last && !last->set) return kDamagedDescription;  // see has_table()
    next = {{incarnation, end, 0, installed}, last ? std::move(last->set) : RunSet()};
    RunSet& set = *next.set;
    CheckpointDraft::Progress progress = draft_->write_step(blocks, set.live, next_run_);
    set.runs.insert(set.runs.end(), progress.runs.begin(), progress.runs.end());
    set.live = std::move(*progress.live);
    return blocks.error() != 0 ? blocks.error() : put_description(transaction, next);
  };
  TRY(transact(publish));
  known_ = std::move(next);
  draft_.reset();
  return {};
}

Result<Folded> CheckpointStore::fold() {
  std::optional<CheckpointDescription> description;
  const auto read_it = [&](MDB_txn* transaction, RunBlocks&) { return recall(transaction, description); };
  TRY(look(read_it));
  if (!description || !description->set) return Folded::kNothing;
  RunSet& set = *description->set;
  const std::optional<size_t> first =
      fold_ ? std::nullopt : set.first_to_fold(has_less_room(path_, limits::kCheckpointSpareBytes));
  if (!fold_ && !first) return Folded::kNothing;
  std::optional<Fold> next = fold_;
  const auto step = [&](MDB_txn* transaction, RunBlocks& blocks) {
    if (first) next.emplace(blocks, set.runs, *first, next_run_++);
    next->step(blocks, set.runs);
    return blocks.error() != 0 ? blocks.error() : put_description(transaction, *description);
  };
  if (const auto failed = transact(step).failure()) {
    // After other errors the step may be in the file or not.
    if (failed->kind != ErrorKind::kNoRoom) fold_.reset();
    return *failed;
  }
  fold_ = next->is_done() ? std::nullopt : std::move(next);
  known_ = description;
  if (!fold_) release_memory();
  return set.runs.size() > limits::kRunsMax ? Folded::kTooLittle : Folded::kStep;
}

bool CheckpointStore::has_table() {
  if (!known_) (void)about();
  return known_ && !known_->set;
}

bool CheckpointStore::should_be_rewritten() {
  std::optional<CheckpointDescription> description;
  const auto read_it = [&](MDB_txn* transaction, RunBlocks&) { return describe(transaction, description); };
  if (!look(read_it).ok() || !description || !description->set) return false;
  const RunSet& set = *description->set;
  return file_bytes() > 3 * std::min(set.bytes(), set.live.estimate()) + limits::kCheckpointSlackBytes &&
         !has_less_room(path_, set.bytes() + 2 * limits::kCheckpointSpareBytes);
}

Result<> CheckpointStore::copy_to(CheckpointStore& other, const std::function<bool()>& stop) {
  const std::optional<CheckpointInfo> info = TRY(about());
  if (!info) return {};
  Result<> done = other.begin();
  const auto copy = [&](std::string_view key, std::string_view value) -> Result<> {
    if (done.ok()) done = other.write({{std::string(key), RowValue{std::string(value), {}}}});
    if (done.ok() && stop()) done = Error::failed("the node is shutting down");
    return done;
  };
  const Result<> walked = read(copy);
  TRY(done.ok() ? walked : done);
  return other.commit(info->incarnation, info->end, info->installed);
}

}  // namespace patronus
