#include "io/storage/checkpoint_store.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr uint32_t kFormat = 1;
constexpr uint32_t kFormatWithVersion = 3;  // 2 was the first release's
constexpr const char* kRowsName = "rows";
constexpr const char* kAboutName = "about";
constexpr std::string_view kAboutKey = "about";

MDB_val value_of(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
std::string_view view(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}

std::string encode_about(const CheckpointInfo& about) {
  std::string bytes;
  Writer out(bytes);
  out.u32(about.end.version > protocol::kOldest ? kFormatWithVersion : kFormat);
  out.u64(about.incarnation.value);
  encode(out, about.end);
  out.u64(about.rows);
  out.boolean(about.installed);
  out.u32(crc32c(bytes));
  return bytes;
}

std::optional<CheckpointInfo> decode_about(std::string_view bytes) {
  if (bytes.size() < 4 ||
      Reader(bytes.substr(bytes.size() - 4)).u32() != crc32c(bytes.substr(0, bytes.size() - 4)))
    return std::nullopt;
  Reader in(bytes.substr(0, bytes.size() - 4));
  CheckpointInfo about;
  const uint32_t format = in.u32();
  if (format != kFormat && format != kFormatWithVersion) in.fail();
  about.incarnation = Incarnation{in.u64()};
  about.end = decode_checkpoint_end(in, format == kFormatWithVersion);
  about.rows = in.u64();
  about.installed = in.boolean();
  if (!in.done()) return std::nullopt;
  return about;
}

// True if it is intact, and of a format or a cluster's version that this program can't read.
bool is_foreign(std::string_view bytes) {
  Reader in(bytes);
  const bool whole = bytes.size() > 4 && Reader(bytes.substr(bytes.size() - 4)).u32() ==
                                             crc32c(bytes.substr(0, bytes.size() - 4));
  const std::optional<CheckpointInfo> about = decode_about(bytes);
  if (about) return about->end.version > protocol::kNewest;
  const uint32_t format = in.u32();
  return whole && format > kFormat && format != kFormatWithVersion;
}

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

using Cursor = std::unique_ptr<MDB_cursor, void (*)(MDB_cursor*)>;

// Writes or deletes a row. `flags` are those of mdb_cursor_put(). Returns LMDB's error, or 0.
int write_row(MDB_cursor* cursor, const Row& row, unsigned flags) {
  MDB_val key = value_of(row.key);
  if (!row.value) {
    const int code = mdb_cursor_get(cursor, &key, nullptr, MDB_SET);
    if (code != 0) return code == MDB_NOTFOUND ? 0 : code;
    return mdb_cursor_del(cursor, 0);
  }
  MDB_val value{row.value->size(), nullptr};
  if (const int code = mdb_cursor_put(cursor, &key, &value, MDB_RESERVE | flags)) return code;
  auto* place = static_cast<char*>(value.mv_data);
  std::memcpy(place, row.value->head.data(), row.value->head.size());
  const std::string_view tail = row.value->tail.view();
  if (!tail.empty()) std::memcpy(place + row.value->head.size(), tail.data(), tail.size());
  return 0;
}

// Most rows come in the order of their keys, and a cursor first looks at the page of the row before.
int write_rows(MDB_txn* transaction, MDB_dbi table, const std::vector<Row>& rows, unsigned flags) {
  MDB_cursor* opened = nullptr;
  if (const int code = mdb_cursor_open(transaction, table, &opened)) return code;
  const Cursor cursor(opened, mdb_cursor_close);
  for (const Row& row : rows) {
    if (const int code = write_row(cursor.get(), row, flags)) return code;
  }
  return 0;
}

// LMDB's table of free pages: a list under each transaction that freed some, with its length first.
constexpr MDB_dbi kFreePages = 0;

bool is_damage(int code) {
  return code == MDB_CORRUPTED || code == MDB_INVALID || code == MDB_VERSION_MISMATCH ||
         code == MDB_PAGE_NOTFOUND || code == MDB_INCOMPATIBLE || code == MDB_BAD_DBI;
}

}  // namespace

// Some errors mean a full disk. LMDB reports a write that a full disk cut short as EIO (mdb_page_flush).
CheckpointError CheckpointStore::error(std::string_view what, int code) const {
  const bool full =
      code == MDB_MAP_FULL || code == ENOSPC || code == EDQUOT || code == EMFILE || code == ENFILE ||
      (code == EIO && (has_less_room(path_, limits::kCheckpointSpareBytes) || is_over_quota(path_)));
  std::string text = "can't " + std::string(what) + " the checkpoint " + path_ + ": " + mdb_strerror(code);
  return {full              ? CheckpointFault::kFull
          : is_damage(code) ? CheckpointFault::kDamaged
                            : CheckpointFault::kFailed,
          std::move(text)};
}

std::optional<CheckpointError> CheckpointStore::open_environment(unsigned flags, bool may_crash) {
  MDB_env* environment = nullptr;
  if (const int code = mdb_env_create(&environment)) return error("prepare", code);
  environment_.reset(environment);
  mdb_env_set_mapsize(environment, map_bytes_);
  mdb_env_set_maxdbs(environment, 2);
  // MDB_NOTLS: a reader belongs to its transaction, not to a thread.
  if (const int code = mdb_env_open(environment, path_.c_str(), MDB_NOSUBDIR | MDB_NOTLS | flags, 0600))
    return error("open", code);
  if (may_crash || !is_short()) return std::nullopt;
  // LMDB would crash when it reads pages after the end of the file. Usually nobody reads them: the node ended
  // between a commit and lengthen_file(), and only free pages are missing. Another process finds out.
  if ((flags & MDB_RDONLY) != 0 || check_readable(path_, map_bytes_))
    return CheckpointError{CheckpointFault::kDamaged, "the checkpoint " + path_ + " is cut short"};
  if (const int code = lengthen_file(environment)) return error("lengthen", code);
  return std::nullopt;
}

bool CheckpointStore::is_short() const {
  struct stat file{};
  return ::stat(path_.c_str(), &file) == 0 &&
         static_cast<size_t>(file.st_size) < bytes_of_pages(environment_.get());
}

std::optional<CheckpointError> CheckpointStore::open_tables(bool read_only) {
  Transaction transaction;
  if (auto failed = start(read_only, transaction)) return failed;
  for (const auto& [name, handle] : {std::pair(kRowsName, &rows_), std::pair(kAboutName, &about_)}) {
    if (const int code = mdb_dbi_open(transaction.get(), name, read_only ? 0U : MDB_CREATE, handle))
      return error("open", code);
  }
  if (const int code = mdb_txn_commit(transaction.release())) return error("open", code);
  return std::nullopt;
}

std::variant<CheckpointStore, CheckpointError> CheckpointStore::open(const std::string& path,
                                                                     size_t map_bytes, bool may_crash) {
  CheckpointStore checkpoint_store(path, map_bytes);
  if (auto failed = checkpoint_store.open_environment(0, may_crash)) return std::move(*failed);
  if (auto failed = checkpoint_store.open_tables(false)) return std::move(*failed);
  return checkpoint_store;
}

std::variant<CheckpointStore, CheckpointError> CheckpointStore::open_to_read(const std::string& path,
                                                                             size_t map_bytes) {
  CheckpointStore checkpoint_store(path, map_bytes);
  if (auto failed = checkpoint_store.open_environment(MDB_RDONLY, false)) return std::move(*failed);
  if (auto failed = checkpoint_store.open_tables(true)) return std::move(*failed);
  return checkpoint_store;
}

void CheckpointStore::release_memory() {
  if (environment_ && !in_transaction() && is_at(path_, environment_.get()) && !is_short()) (void)reopen();
}

std::optional<CheckpointError> CheckpointStore::reopen() {
  environment_.reset();
  std::optional<CheckpointError> failed = open_environment(0, false);
  if (!failed) failed = open_tables(true);
  if (failed) environment_.reset();
  return failed;
}

std::optional<CheckpointError> CheckpointStore::start(bool read_only, Transaction& transaction) {
  if (auto failed = environment_ ? std::nullopt : reopen()) return failed;
  if (!read_only && is_declared_full(path_)) return error("begin with", ENOSPC);
  MDB_txn* begun = nullptr;
  if (const int code = mdb_txn_begin(environment_.get(), nullptr, read_only ? MDB_RDONLY : 0U, &begun))
    return error("begin with", code);
  transaction.reset(begun);
  return std::nullopt;
}

std::variant<std::optional<CheckpointInfo>, CheckpointError> CheckpointStore::about() {
  Transaction transaction;
  if (auto failed = start(true, transaction)) return *failed;
  MDB_val key = value_of(kAboutKey);
  MDB_val value{};
  const int code = mdb_get(transaction.get(), about_, &key, &value);
  MDB_stat rows{};
  if (const int failed = mdb_stat(transaction.get(), rows_, &rows)) return error("read", failed);
  const CheckpointError damaged{CheckpointFault::kDamaged,
                                "the checkpoint " + path_ + " does not say what it holds"};
  if (code == MDB_NOTFOUND) {
    if (rows.ms_entries > 0) return damaged;
    return std::optional<CheckpointInfo>();
  }
  if (code != 0) return error("read", code);
  if (is_foreign(view(value)))
    return CheckpointError{CheckpointFault::kNewer,
                           "a later version of patronusd has written the checkpoint " + path_};
  std::optional<CheckpointInfo> about = decode_about(view(value));
  if (!about || about->rows != rows.ms_entries) return damaged;
  return about;
}

std::optional<CheckpointError> CheckpointStore::read(const ReadRow& row) {
  Transaction transaction;
  if (auto failed = start(true, transaction)) return failed;
  MDB_cursor* opened = nullptr;
  if (const int code = mdb_cursor_open(transaction.get(), rows_, &opened)) return error("read", code);
  const Cursor cursor(opened, mdb_cursor_close);
  MDB_val key{};
  MDB_val value{};
  int code = mdb_cursor_get(cursor.get(), &key, &value, MDB_FIRST);
  for (; code == 0; code = mdb_cursor_get(cursor.get(), &key, &value, MDB_NEXT)) {
    if (const std::optional<std::string> reason = row(view(key), view(value))) return damaged(*reason);
  }
  return code == MDB_NOTFOUND ? std::nullopt : std::optional(error("read", code));
}

bool CheckpointStore::has_whole_free_lists() {
  MDB_envinfo info{};
  mdb_env_info(environment_.get(), &info);
  Transaction transaction;
  if (start(true, transaction)) return false;
  MDB_cursor* opened = nullptr;
  if (mdb_cursor_open(transaction.get(), kFreePages, &opened) != 0) return false;
  const Cursor cursor(opened, mdb_cursor_close);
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

std::optional<CheckpointError> CheckpointStore::begin() {
  // A process that was killed while it read the file would keep all pages that are freed later from being
  // used.
  if (environment_) mdb_reader_check(environment_.get(), nullptr);
  return start(false, transaction_);
}

std::optional<CheckpointError> CheckpointStore::write(const std::vector<Row>& rows) {
  const int code = write_rows(transaction_.get(), rows_, rows, 0);
  if (code == 0) return std::nullopt;
  abandon();
  return error("write", code);
}

// With MDB_APPEND, LMDB fills its pages instead of splitting each in the middle.
std::optional<CheckpointError> CheckpointStore::fill(const std::vector<Row>& rows) {
  Transaction transaction;
  if (auto failed = start(false, transaction)) return failed;
  if (const int code = write_rows(transaction.get(), rows_, rows, MDB_APPEND)) return error("write", code);
  if (const int code = mdb_txn_commit(transaction.release())) return error("write", code);
  return std::nullopt;
}

std::optional<CheckpointError> CheckpointStore::settle(const CheckpointInfo& about) {
  if (std::optional<CheckpointError> failed = begin()) return failed;
  return commit(about.incarnation, about.end);
}

std::optional<CheckpointError> CheckpointStore::commit(Incarnation incarnation, const CheckpointEnd& end,
                                                       bool installed) {
  Transaction transaction = std::move(transaction_);
  MDB_stat rows{};
  if (const int code = mdb_stat(transaction.get(), rows_, &rows)) return error("write", code);
  const std::string bytes = encode_about({incarnation, end, rows.ms_entries, installed});
  MDB_val key = value_of(kAboutKey);
  MDB_val value = value_of(bytes);
  if (const int code = mdb_put(transaction.get(), about_, &key, &value, 0)) return error("write", code);
  if (const int code = mdb_txn_commit(transaction.release())) return error("write", code);
  if (const int code = lengthen_file(environment_.get())) return error("write", code);
  return std::nullopt;
}

std::optional<CheckpointError> check_readable(const std::string& path, size_t map_bytes) {
  if (::access(path.c_str(), F_OK) != 0) return std::nullopt;
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0)
    return CheckpointError{CheckpointFault::kFailed, std::string("can't fork: ") + std::strerror(errno)};
  if (child == 0) {
    // The child must not keep the data directory locked, or keep reading, if the node ends. Else a node that
    // is restarted at once would report that another process uses the directory.
    (void)::close_range(STDERR_FILENO + 1, ~0U, 0);
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    // Errors don't matter here, since the parent will find them too. What matters is that the child reaches
    // the end.
    std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, map_bytes, true);
    if (auto* checkpoint_store = std::get_if<CheckpointStore>(&opened)) {
      uint32_t sum = 0;
      (void)checkpoint_store->about();
      (void)checkpoint_store->read(
          [&sum](std::string_view key, std::string_view value) -> std::optional<std::string> {
            sum = crc32c(key, crc32c(value, sum));
            return std::nullopt;
          });
      if (checkpoint_store->is_short() && !checkpoint_store->has_whole_free_lists()) ::_exit(1);
    }
    ::_exit(0);
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return std::nullopt;
  return CheckpointError{CheckpointFault::kDamaged,
                         "the checkpoint " + path + " is damaged so badly that reading it ends a process"};
}

}  // namespace patronus
