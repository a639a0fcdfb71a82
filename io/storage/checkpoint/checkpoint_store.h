// The checkpoint store: the rows of the replicated state in an LMDB file (README.md). A checkpoint is
// appended in small transactions, and the last one publishes it with its index, base and state hash. LMDB
// syncs before a commit returns, so after a power failure the file contains the old checkpoint or the new
// one, complete.
//
// Use it from one thread at a time. LMDB reads through mapped memory, so a damaged file can crash the process
// that reads it. Therefore a file that this process didn't write is first read by another process
// (check_readable).
#pragma once

#include <lmdb.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/node/effect.h"
#include "io/storage/checkpoint/checkpoint_description.h"
#include "io/storage/checkpoint/checkpoint_draft.h"
#include "io/storage/checkpoint/checkpoint_folds.h"
#include "io/storage/checkpoint/checkpoint_runs.h"

namespace patronus {

enum class Folded : uint8_t {
  kNothing,    // no fold is due
  kStep,       // more may be due
  kTooLittle,  // there are so many runs that the next checkpoint should wait
};

// The kinds of its errors:
//   kNoRoom       No space on the disk or in the map, or no file can be opened. The store has its last
//   checkpoint; try again. kCorrupt      The content isn't what a node wrote. kUnsupported  A later version
//   of the program has written it. kFailed       Anything else. The content of the file is unknown.
class CheckpointStore {
 public:
  // Opens or creates the file. `map_bytes` is its maximum size; it grows with its content. `may_crash`: only
  // check_readable() sets it, in a process that may be lost.
  static Result<CheckpointStore> open(const std::string& path, size_t map_bytes, bool may_crash = false);

  // Opens an existing file for reading while another process writes it. A damaged file can crash the caller,
  // so call this in a separate process. If the file is replaced meanwhile, a call may fail with kCorrupt.
  static Result<CheckpointStore> open_to_read(const std::string& path, size_t map_bytes);

  // Opens an empty store beside the one at `path`, for replace_by(). A node that starts deletes one that is
  // left (transfer_files.h).
  static Result<CheckpointStore> open_fresh(const std::string& path, size_t map_bytes);
  static void remove_fresh(const std::string& path);
  size_t map_bytes() const { return map_bytes_; }

  // Empty if the store is new.
  Result<std::optional<CheckpointInfo>> about();
  // Reads all rows in key order. Stops if `row` returns a reason why the content is wrong; that is returned
  // as kCorrupt.
  using ReadRow = std::function<Result<>(std::string_view key, std::string_view value)>;
  // If the rows are in runs, `progress` learns before each row how many of their bytes have been passed.
  using ReadProgress = std::function<void(uint64_t passed, uint64_t all)>;
  Result<> read(const ReadRow& row, const ReadProgress& progress = {});
  // The error to return if the content is wrong for this reason.
  Error damaged(const std::string& reason) const {
    return {ErrorKind::kCorrupt, "the checkpoint " + path_ + " is corrupt: " + reason};
  }

  // Writes a checkpoint: begin(), write() for each piece, commit(). Commit makes all of it durable, or
  // nothing. After kNoRoom from any of them, the checkpoint has all rows that it was given, and can go on.
  Result<> begin();
  Result<> write(std::vector<Row> rows);
  // The two halves of write(): take the rows into memory, and append until only so many bytes wait there.
  void add(std::vector<Row>&& rows) { draft_->add(std::move(rows)); }
  Result<> append_down_to(size_t waiting_bytes);
  // `installed`: see CheckpointInfo.
  Result<> commit(Incarnation incarnation, const CheckpointEnd& end, bool installed = false);
  // Clears `installed`: the log matches the store now. From now on a mismatch means damage.
  Result<> settle();
  bool is_writing() const { return draft_.has_value(); }
  // Gives the checkpoint up. The next one frees what it has written.
  void abandon() { draft_.reset(); }

  // Does one small transaction of folding, also while a checkpoint is written. No error changes the rows.
  Result<Folded> fold();
  // True if the disk has room for a copy of the store, and the rows take less than a third of the file,
  // which LMDB never shortens.
  [[nodiscard]] bool should_be_rewritten();
  // True if the rows are in an LMDB table, as cluster versions 1 and 2 stored them. Such a store takes no
  // checkpoint; a copy of it does.
  [[nodiscard]] bool has_table();
  // Writes the last checkpoint to a new store. Fails as soon as `stop` returns true.
  Result<> copy_to(CheckpointStore& other, const std::function<bool()>& stop);
  // Gives the file of `fresh`, which has a checkpoint, the place of this one. Also after an error, this is
  // the store that has the name.
  Result<> replace_by(CheckpointStore fresh);

  // Reads a byte of each page that read() may need.
  void touch_all();
  // True if damage would make begin() fail. It erases what begin() would, in a transaction that is given up.
  [[nodiscard]] bool has_damaged_leftovers();
  // True if the file ends before its last page.
  bool is_short() const;
  // True if the lists of free pages can be read and contain only pages that may be free.
  [[nodiscard]] bool has_whole_free_lists();
  // LMDB keeps the pages of its largest transaction, and all that it has mapped, until its file is closed. So
  // this opens the file again, unless it was deleted, replaced or cut short.
  // If that fails, the next use tries again. Only for a store from open().
  void release_memory();

 private:
  struct CloseEnvironment {
    void operator()(MDB_env* environment) const { mdb_env_close(environment); }
  };
  struct AbortTransaction {
    void operator()(MDB_txn* transaction) const { mdb_txn_abort(transaction); }
  };
  using Transaction = std::unique_ptr<MDB_txn, AbortTransaction>;
  // Returns LMDB's error, or 0. An error of the blocks counts too.
  using Work = std::function<int(MDB_txn*, RunBlocks&)>;

  Result<> open_environment(unsigned flags, bool may_crash);
  Result<> open_files(unsigned flags, bool may_crash);
  bool has_own_lock() const;
  Error replaced() const;
  Result<> open_tables(bool read_only);
  Result<> reopen();
  CheckpointStore(std::string path, size_t map_bytes) : path_(std::move(path)), map_bytes_(map_bytes) {}
  Result<> start(bool read_only, Transaction& transaction);
  Error error(std::string_view what, int code) const;
  // Do the work in a transaction that only reads, and in one that is committed.
  Result<> look(const Work& work);
  Result<> transact(const Work& work);
  Result<> lengthen();
  uint64_t file_bytes() const;
  // These return LMDB's error, or 0. A new store has no description.
  int describe(MDB_txn* transaction, std::optional<CheckpointDescription>& description);
  // The same for writing: if the record is damaged, it takes the one that this process knows.
  int recall(MDB_txn* transaction, std::optional<CheckpointDescription>& description);
  int put_description(MDB_txn* transaction, const CheckpointDescription& description) const;
  int read_table(MDB_txn* transaction, const ReadRow& row, Result<>& reason) const;
  int find_unpublished(MDB_txn* transaction, RunBlocks& blocks, std::vector<uint64_t>& ids);
  Result<> erase_unpublished();

  std::string path_;
  size_t map_bytes_;
  std::unique_ptr<MDB_env, CloseEnvironment> environment_;  // null after a failed reopen()
  MDB_dbi rows_ = 0;
  MDB_dbi about_ = 0;
  bool is_reader_ = false;                      // from open_to_read()
  std::optional<CheckpointDescription> known_;  // the last one that was read or written
  bool may_have_leftovers_ = false;  // of an earlier draft; the current one has no runs until they are erased
  std::optional<CheckpointDraft> draft_;
  std::optional<Fold> fold_;
  uint64_t next_run_ = 0;  // its id; 0 until the first transaction has looked
};

// Touches the whole file in a child process, to find damage that crashes the reader. Succeeds if the child
// reached the end, even if rows are wrong, and no damage is in the way of begin(). The child
// inherits no open files and is killed if this process ends. Call it before the process starts threads.
Result<> check_readable(const std::string& path, size_t map_bytes);

}  // namespace patronus
