#include "io/storage/checkpoint/checkpoint_store.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/protocol.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr const char* kRowsName = "rows";
constexpr const char* kAboutName = "about";
constexpr std::string_view kAboutKey = "about";

size_t bytes_of_pages(MDB_env* environment) {
  MDB_envinfo info{};
  MDB_stat page{};
  mdb_env_info(environment, &info);
  mdb_env_stat(environment, &page);
  return (info.me_last_pgno + 1) * page.ms_psize;
}

// LMDB doesn't write pages that a transaction has added and freed again. If they are the last ones, the file
// is shorter than its pages, as if it had been cut short. Returns errno, or 0.
int lengthen_file(MDB_env* environment) {
  mdb_filehandle_t file = -1;
  struct stat found{};
  if (mdb_env_get_fd(environment, &file) != 0 || ::fstat(file, &found) != 0) return errno;
  const size_t needed = bytes_of_pages(environment);
  if (static_cast<size_t>(found.st_size) >= needed) return 0;
  return ::ftruncate(file, static_cast<off_t>(needed)) == 0 && ::fsync(file) == 0 ? 0 : errno;
}

// True if the path still names the file that is open.
bool is_at(const std::string& path, MDB_env* environment) {
  mdb_filehandle_t file = -1;
  struct stat opened{};
  struct stat named{};
  return mdb_env_get_fd(environment, &file) == 0 && ::fstat(file, &opened) == 0 &&
         ::stat(path.c_str(), &named) == 0 && opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

std::string lock_beside(const std::string& path) { return path + "-lock"; }
std::string folder_with(const std::string& path) { return path.substr(0, path.rfind('/') + 1); }
std::string fresh_beside(const std::string& path) { return folder_with(path) + "image.new"; }

// LMDB's table of free pages: a list under each transaction that freed some, with its length first.
constexpr MDB_dbi kFreePages = 0;

bool is_damage(int code) {
  return code == MDB_CORRUPTED || code == MDB_INVALID || code == MDB_VERSION_MISMATCH ||
         code == MDB_PAGE_NOTFOUND || code == MDB_INCOMPATIBLE || code == MDB_BAD_DBI;
}

}  // namespace

// Some errors mean a full disk. LMDB reports a write that a full disk cut short as EIO (mdb_page_flush).
Error CheckpointStore::error(std::string_view what, int code) const {
  if (code == kDamagedRun) return damaged("a row block is missing or has an invalid checksum");
  if (code == kDamagedDescription)
    return {ErrorKind::kCorrupt, "the checkpoint " + path_ + " has missing or invalid metadata"};
  if (code == kLaterDescription)
    return {ErrorKind::kUnsupported,
            "the checkpoint " + path_ + " was written by a newer version of patronusd"};
  const bool full =
      code == MDB_MAP_FULL || code == ENOSPC || code == EDQUOT || code == EMFILE || code == ENFILE ||
      (code == EIO && (has_less_room(path_, limits::kCheckpointSpareBytes) || is_over_quota(path_)));
  std::string text = "can't " + std::string(what) + " the checkpoint " + path_ + ": " + mdb_strerror(code);
  return {full              ? ErrorKind::kNoRoom
          : is_damage(code) ? ErrorKind::kCorrupt
                            : ErrorKind::kFailed,
          std::move(text)};
}

// LMDB takes from the lock file which transaction is the last. A reader writes that number there if nobody
// else has the lock open, and it may have opened the file that another one has just replaced.
Result<> CheckpointStore::open_environment(unsigned flags, bool may_crash) {
  for (int tries = 0; tries < limits::kCheckpointOpenTries; ++tries) {
    TRY(open_files(flags, may_crash));
    if (has_own_lock() && (!is_reader_ || is_at(path_, environment_.get()))) return {};
    environment_.reset();
    if (is_reader_) {
      std::this_thread::sleep_for(limits::kCheckpointOpenPause);
    } else if (const auto failed = remove_file(lock_beside(path_)).failure()) {
      return Error::failed(failed->message);
    }
  }
  return replaced();
}

// True if the lock file names the last transaction of the open file.
bool CheckpointStore::has_own_lock() const {
  MDB_envinfo before{};
  MDB_envinfo after{};
  MDB_txn* begun = nullptr;
  mdb_env_info(environment_.get(), &before);
  if (mdb_txn_begin(environment_.get(), nullptr, MDB_RDONLY, &begun) != 0) return false;
  const size_t named = mdb_txn_id(Transaction(begun).get());
  mdb_env_info(environment_.get(), &after);
  // A commit reaches the file first, so a reader may find the lock one behind. No page that it needs is
  // reused by then.
  return before.me_last_txnid <= named + (is_reader_ ? 1 : 0) && named <= after.me_last_txnid;
}

Error CheckpointStore::replaced() const {
  return {is_reader_ ? ErrorKind::kCorrupt : ErrorKind::kFailed,
          "the checkpoint " + path_ + " does not match its lock file; it may have just been replaced"};
}

Result<> CheckpointStore::open_files(unsigned flags, bool may_crash) {
  MDB_env* environment = nullptr;
  if (const int code = mdb_env_create(&environment)) return error("prepare", code);
  environment_.reset(environment);
  mdb_env_set_mapsize(environment, map_bytes_);
  mdb_env_set_maxdbs(environment, 3);
  // MDB_NOTLS: a reader belongs to its transaction, not to a thread.
  if (const int code = mdb_env_open(environment, path_.c_str(), MDB_NOSUBDIR | MDB_NOTLS | flags, 0600))
    return error("open", code);
  if (may_crash || !is_short()) return {};
  // LMDB would crash when it reads pages after the end of the file. Usually nobody reads them: the node ended
  // between a commit and lengthen_file(), and only free pages are missing. Another process finds out.
  if ((flags & MDB_RDONLY) != 0 || !check_readable(path_, map_bytes_).ok())
    return Error::corrupt("the checkpoint " + path_ + " is truncated");
  if (const int code = lengthen_file(environment)) return error("extend", code);
  return {};
}

// The transaction is committed, so a full disk must not make the caller repeat it. The next one tries again.
Result<> CheckpointStore::lengthen() {
  const int code = lengthen_file(environment_.get());
  if (code == 0) return {};
  const Error failed = error("extend", code);
  return failed.kind == ErrorKind::kNoRoom ? Result<>() : failed;
}

uint64_t CheckpointStore::file_bytes() const { return bytes_of_pages(environment_.get()); }

bool CheckpointStore::is_short() const {
  // In this order, since another process may be adding pages.
  const uint64_t needed = file_bytes();
  mdb_filehandle_t file = -1;
  struct stat found{};
  return mdb_env_get_fd(environment_.get(), &file) == 0 && ::fstat(file, &found) == 0 &&
         static_cast<uint64_t>(found.st_size) < needed;
}

Result<> CheckpointStore::open_tables(bool read_only) {
  if (!read_only && is_declared_full(path_)) return error("open", ENOSPC);
  Transaction transaction;
  TRY(start(read_only, transaction));
  for (const auto& [name, handle] : {std::pair(kRowsName, &rows_), std::pair(kAboutName, &about_)}) {
    if (const int code = mdb_dbi_open(transaction.get(), name, read_only ? 0U : MDB_CREATE, handle))
      return error("open", code);
  }
  if (const int code = mdb_txn_commit(transaction.release())) return error("open", code);
  return {};
}

Result<CheckpointStore> CheckpointStore::open(const std::string& path, size_t map_bytes, bool may_crash) {
  CheckpointStore checkpoint_store(path, map_bytes);
  TRY(checkpoint_store.open_environment(0, may_crash));
  TRY(checkpoint_store.open_tables(false));
  return checkpoint_store;
}

Result<CheckpointStore> CheckpointStore::open_to_read(const std::string& path, size_t map_bytes) {
  CheckpointStore checkpoint_store(path, map_bytes);
  checkpoint_store.is_reader_ = true;
  TRY(checkpoint_store.open_environment(MDB_RDONLY, false));
  TRY(checkpoint_store.open_tables(true));
  return checkpoint_store;
}

void CheckpointStore::release_memory() {
  if (environment_ && is_at(path_, environment_.get()) && !is_short()) (void)reopen();
}

Result<CheckpointStore> CheckpointStore::open_fresh(const std::string& path, size_t map_bytes) {
  remove_fresh(path);
  return open(fresh_beside(path), map_bytes);
}

void CheckpointStore::remove_fresh(const std::string& path) {
  (void)remove_file(fresh_beside(path));
  (void)remove_file(lock_beside(fresh_beside(path)));
}

// The old lock file, with LMDB's readers and transactions, is deleted. The directory is opened first, so that
// nothing has changed if there are too many open files.
Result<> CheckpointStore::replace_by(CheckpointStore fresh) {
  fresh.environment_.reset();
  Result<File> directory = File::open(folder_with(path_), O_RDONLY | O_DIRECTORY);
  if (!directory.ok())
    return Error{is_want_of_descriptors() ? ErrorKind::kNoRoom : ErrorKind::kFailed, directory.message()};
  Result<> done = rename_file(fresh.path_, path_);
  if (!done.ok()) return Error::failed(done.message());
  done = remove_file(lock_beside(path_));
  if (done.ok()) done = remove_file(lock_beside(fresh.path_));
  if (done.ok() && ::fsync(directory->fd()) != 0) done = file_error("sync", directory->path());
  fresh.path_ = path_;
  *this = std::move(fresh);
  // If it can't be opened, the next use tries again.
  (void)reopen();
  if (!done.ok()) return Error::failed(done.message());
  return {};
}

Result<> CheckpointStore::reopen() {
  environment_.reset();
  Result<> done = open_environment(0, false);
  if (done.ok()) done = open_tables(true);
  if (!done.ok()) environment_.reset();
  return done;
}

Result<> CheckpointStore::start(bool read_only, Transaction& transaction) {
  if (!environment_) TRY(reopen());
  MDB_txn* begun = nullptr;
  if (const int code = mdb_txn_begin(environment_.get(), nullptr, read_only ? MDB_RDONLY : 0U, &begun))
    return error("start a transaction on", code);
  transaction.reset(begun);
  return {};
}

Result<> CheckpointStore::look(const Work& work) {
  Transaction transaction;
  TRY(start(true, transaction));
  RunBlocks blocks(transaction.get());
  if (blocks.error() == 0) blocks.note(work(transaction.get(), blocks));
  // A writer with another lock file knows nothing of this reader, and may have reused the pages.
  if (is_reader_ && !has_own_lock()) return replaced();
  return blocks.error() == 0 ? Result<>() : error("read", blocks.error());
}

int CheckpointStore::describe(MDB_txn* transaction, std::optional<CheckpointDescription>& description) {
  MDB_val key = lmdb_value(kAboutKey);
  MDB_val value{};
  const int code = mdb_get(transaction, about_, &key, &value);
  if (code == MDB_NOTFOUND) return known_ ? kDamagedDescription : 0;
  if (code != 0) return code;
  description = decode_description(lmdb_view(value));
  if (!description) return is_foreign_description(lmdb_view(value)) ? kLaterDescription : kDamagedDescription;
  if (description->info.end.version > protocol::kNewest) return kLaterDescription;
  known_ = description;
  return 0;
}

// An intact record comes first, since a transaction that reported an error may be in the file.
int CheckpointStore::recall(MDB_txn* transaction, std::optional<CheckpointDescription>& description) {
  const int code = describe(transaction, description);
  if (code != kDamagedDescription || !known_) return code;
  description = known_;
  return 0;
}

int CheckpointStore::put_description(MDB_txn* transaction, const CheckpointDescription& description) const {
  const std::string bytes = encode_description(description);
  MDB_val key = lmdb_value(kAboutKey);
  MDB_val value = lmdb_value(bytes);
  return mdb_put(transaction, about_, &key, &value, 0);
}

Result<std::optional<CheckpointInfo>> CheckpointStore::about() {
  std::optional<CheckpointDescription> description;
  const auto check = [&](MDB_txn* transaction, RunBlocks&) {
    MDB_stat rows{};
    if (const int code = describe(transaction, description)) return code;
    if (const int code = mdb_stat(transaction, rows_, &rows)) return code;
    return rows.ms_entries == (description ? description->info.rows : 0) ? 0 : kDamagedDescription;
  };
  TRY(look(check));
  return description ? std::optional(description->info) : std::nullopt;
}

int CheckpointStore::read_table(MDB_txn* transaction, const ReadRow& row, Result<>& reason) const {
  MDB_cursor* opened = nullptr;
  if (const int code = mdb_cursor_open(transaction, rows_, &opened)) return code;
  const LmdbCursor cursor(opened, mdb_cursor_close);
  MDB_val key{};
  MDB_val value{};
  int code = mdb_cursor_get(cursor.get(), &key, &value, MDB_FIRST);
  for (; code == 0; code = mdb_cursor_get(cursor.get(), &key, &value, MDB_NEXT)) {
    reason = row(lmdb_view(key), lmdb_view(value));
    if (!reason.ok()) break;
  }
  return code == MDB_NOTFOUND ? 0 : code;
}

Result<> CheckpointStore::read(const ReadRow& row, const ReadProgress& progress) {
  Result<> reason;
  const auto read_all = [&](MDB_txn* transaction, RunBlocks& blocks) {
    std::optional<CheckpointDescription> description;
    if (const int code = describe(transaction, description)) return code;
    if (!description || !description->set) return read_table(transaction, row, reason);
    const uint64_t all = description->set->bytes();
    uint64_t passed = 0;
    for (RunMerge merge(blocks, description->set->runs); !merge.is_done(); passed += merge.advance(blocks)) {
      if (progress) progress(passed, all);
      const std::optional<std::string_view> value = merge.value(blocks);
      if (value && blocks.error() == 0) reason = row(merge.key(), *value);
      if (!reason.ok()) break;
    }
    return 0;
  };
  TRY(look(read_all));
  return reason.ok() ? Result<>() : damaged(reason.message());
}

void CheckpointStore::touch_all() {
  const auto touch_row = [](std::string_view key, std::string_view value) -> Result<> {
    touch_pages(key);
    touch_pages(value);
    return {};
  };
  (void)look([&](MDB_txn* transaction, RunBlocks& blocks) {
    std::optional<CheckpointDescription> description;
    Result<> reason;
    (void)describe(transaction, description);
    (void)read_table(transaction, touch_row, reason);
    if (description && description->set) {
      for (const SortedRun& run : description->set->runs) blocks.touch(run);
    }
    return 0;
  });
}

bool CheckpointStore::has_whole_free_lists() {
  MDB_envinfo info{};
  mdb_env_info(environment_.get(), &info);
  Transaction transaction;
  if (!start(true, transaction).ok()) return false;
  MDB_cursor* opened = nullptr;
  if (mdb_cursor_open(transaction.get(), kFreePages, &opened) != 0) return false;
  const LmdbCursor cursor(opened, mdb_cursor_close);
  MDB_val key{};
  MDB_val list{};
  int code = mdb_cursor_get(cursor.get(), &key, &list, MDB_FIRST);
  for (; code == 0; code = mdb_cursor_get(cursor.get(), &key, &list, MDB_NEXT)) {
    std::vector<size_t> pages(list.mv_size / sizeof(size_t));
    std::memcpy(pages.data(), list.mv_data, pages.size() * sizeof(size_t));
    // The first two pages are never free.
    const bool is_whole = !pages.empty() && pages[0] < pages.size() &&
                          std::all_of(
                              pages.begin() + 1, pages.begin() + 1 + static_cast<ptrdiff_t>(pages[0]),
                              [&](size_t page) { return page > 1 && page <= info.me_last_pgno; });
    if (!is_whole) return false;
  }
  return code == MDB_NOTFOUND;
}

Result<> check_readable(const std::string& path, size_t map_bytes) {
  if (::access(path.c_str(), F_OK) != 0) return {};
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return Error::failed(std::string("can't fork: ") + std::strerror(errno));
  if (child == 0) {
    // The child must not keep the data directory locked, or keep reading, if the node ends. Else a node that
    // is restarted at once would report that another process uses the directory.
    (void)::close_range(STDERR_FILENO + 1, ~0U, 0);
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    // Errors of reading don't matter here, since the parent will find them too. What matters is that the
    // child reaches the end.
    Result<CheckpointStore> opened = CheckpointStore::open(path, map_bytes, true);
    if (opened.ok()) {
      opened->touch_all();
      if (opened->is_short() && !opened->has_whole_free_lists()) ::_exit(1);
      if (opened->has_damaged_leftovers()) ::_exit(1);
    }
    ::_exit(0);
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return {};
  return Error::corrupt("the checkpoint " + path + " is corrupt: reading it crashes the process");
}

}  // namespace patronus
