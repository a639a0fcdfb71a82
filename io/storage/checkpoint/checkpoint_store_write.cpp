// What changes the checkpoint store: writing checkpoints, and folding.
#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mutant.h"
#include "core/base/protocol.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

// Changes rows of the table. Most come in the order of their keys, and a cursor first looks at the page of
// the row before. After an error, calls do nothing.
class RowsTable {
 public:
  // `flags` are those of mdb_cursor_put().
  RowsTable(MDB_txn* transaction, MDB_dbi table, unsigned flags) : flags_(flags) {
    MDB_cursor* opened = nullptr;
    error_ = mdb_cursor_open(transaction, table, &opened);
    cursor_.reset(opened);
  }

  // As RunWriter::add().
  void write(std::string_view name, std::optional<std::string_view> head, std::string_view tail) {
    if (error_ != 0) return;
    MDB_val key = lmdb_value(name);
    if (!head) {
      const int code = mdb_cursor_get(cursor_.get(), &key, nullptr, MDB_SET);
      if (code != MDB_NOTFOUND) error_ = code != 0 ? code : mdb_cursor_del(cursor_.get(), 0);
      return;
    }
    MDB_val value{head->size() + tail.size(), nullptr};
    error_ = mdb_cursor_put(cursor_.get(), &key, &value, MDB_RESERVE | flags_);
    if (error_ != 0) return;
    std::ranges::copy(tail, std::ranges::copy(*head, static_cast<char*>(value.mv_data)).out);
  }
  void write(std::string_view key, const std::optional<RowValue>& value) {
    if (value) return write(key, value->head, value->tail.view());
    write(key, std::nullopt, {});
  }
  int error() const { return error_; }

 private:
  LmdbCursor cursor_{nullptr, mdb_cursor_close};
  unsigned flags_;
  int error_ = 0;
};

int move_to_table(const CheckpointDraft& draft, RunBlocks& blocks, RowsTable&& table) {
  for (RunMerge merge(blocks, draft.runs()); !merge.is_done(); merge.advance(blocks))
    table.write(merge.key(), merge.value(blocks), {});
  for (const auto& [key, value] : draft.waiting()) table.write(key, value);
  blocks.note(table.error());
  blocks.erase_all();
  return blocks.error();
}

}  // namespace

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

// If it fails in begin(), the next step of the checkpoint goes on with it.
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

// With MDB_APPEND, LMDB fills its pages instead of splitting each in the middle.
Result<> CheckpointStore::fill(const std::vector<Row>& rows) {
  return transact([&](MDB_txn* transaction, RunBlocks&) {
    RowsTable table(transaction, rows_, MDB_APPEND);
    for (const Row& row : rows) table.write(row.key, row.value);
    return table.error();
  });
}

Result<> CheckpointStore::settle(const CheckpointInfo& about) {
  TRY(begin());
  return commit(about.incarnation, about.end);
}

Result<> CheckpointStore::commit(Incarnation incarnation, const CheckpointEnd& end, bool installed) {
  const bool may_have_runs = end.version >= protocol::kSortedRuns;
  TRY(may_have_runs ? append_down_to(limits::kRunStepBytes) : erase_unpublished());
  CheckpointDescription next;
  const auto publish = [&](MDB_txn* transaction, RunBlocks& blocks) {
    std::optional<CheckpointDescription> last;
    if (const int code = recall(transaction, last)) return code;
    next = {{incarnation, end, 0, installed}, last ? std::move(last->set) : std::nullopt};
    PATRONUS_ASSERT(may_have_runs || !next.set, "the cluster's version never falls");
    MDB_stat table{};
    if (const int code = mdb_stat(transaction, rows_, &table)) return code;
    if (may_have_runs && table.ms_entries == 0) {
      RunSet& set = next.set ? *next.set : next.set.emplace();
      CheckpointDraft::Progress progress = draft_->write_step(blocks, set.live, next_run_);
      set.runs.insert(set.runs.end(), progress.runs.begin(), progress.runs.end());
      set.live = std::move(*progress.live);
    } else {
      if (next.set) return kDamagedDescription;
      if (const int code = move_to_table(*draft_, blocks, RowsTable(transaction, rows_, 0))) return code;
      if (const int code = mdb_stat(transaction, rows_, &table)) return code;
      next.info.rows = table.ms_entries;
    }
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

bool CheckpointStore::should_be_rewritten() {
  std::optional<CheckpointDescription> description;
  const auto read_it = [&](MDB_txn* transaction, RunBlocks&) { return describe(transaction, description); };
  if (!look(read_it).ok() || !description || description->info.end.version < protocol::kSortedRuns)
    return false;
  const std::optional<RunSet>& set = description->set;
  if (set && file_bytes() <= 3 * std::min(set->bytes(), set->live.estimate()) + limits::kCheckpointSlackBytes)
    return false;
  return !has_less_room(path_, (set ? set->bytes() : file_bytes()) + 2 * limits::kCheckpointSpareBytes);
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
