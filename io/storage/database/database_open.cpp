// Creates and opens the database, and checks that the open file is still the right one.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/storage/database/database.h"
#include "io/storage/database/database_files.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

// SQLite's database header: https://www.sqlite.org/fileformat2.html, section 1.3.
constexpr size_t kHeaderBytes = 100;
constexpr std::string_view kMagic("SQLite format 3\0", 16);
constexpr size_t kPagesAt = 28;
constexpr size_t kVersionAt = 60;
constexpr size_t kApplicationAt = 68;

uint32_t big_endian(std::string_view bytes, size_t at) {
  uint32_t number = 0;
  for (const char c : bytes.substr(at, 4)) number = (number << 8) | static_cast<unsigned char>(c);
  return number;
}

// Magic, page size and format versions; text encoding, our schema version, application id.
std::string constant_part(std::string_view header) {
  return std::string(header.substr(0, 24)) + std::string(header.substr(56, 16));
}

bool exists(const std::string& path) {
  struct stat file{};
  return ::lstat(path.c_str(), &file) == 0;
}

// The database contains password hashes, and a restored copy may be readable by everybody. SQLite gives its
// other files the same mode. Access for the group is removed only if others had access too.
void close_to_everybody(const std::string& path) {
  for (const char* part : {"", "-wal", "-shm"}) {
    struct stat file{};
    const std::string name = path + part;
    const bool is_open = ::stat(name.c_str(), &file) == 0 && (file.st_mode & S_IRWXO) != 0;
    if (is_open) (void)::chmod(name.c_str(), file.st_mode & S_IRWXU);
  }
}

constexpr const char* kSettings =
    "PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0; PRAGMA mmap_size = 0; PRAGMA temp_store = "
    "MEMORY;"
    "PRAGMA trusted_schema = OFF; CREATE TEMP TABLE seen(key BLOB PRIMARY KEY) WITHOUT ROWID;";

}  // namespace

std::optional<Database::Identity> Database::identity_of(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return std::nullopt;
  return Identity{file.st_dev, file.st_ino};
}

// Checks the file before SQLite opens it. Closing the descriptor releases no lock, since the process doesn't
// have the database open yet.
Result<> Database::look(const std::string& path, bool& is_there) {
  is_there = exists(path);
  if (!is_there) {
    // SQLite would apply an old WAL to the new database.
    if (!exists(path + "-wal") && !exists(path + "-shm")) return {};
    return Error::corrupt("the database " + path + " is missing, but " + path + "-wal still exists");
  }
  Result<File> opened = File::open(path, O_RDONLY);
  if (!opened.ok())
    return Error{is_want_of_descriptors() ? ErrorKind::kTemporary : ErrorKind::kFailed, opened.message()};
  std::string header(kHeaderBytes, '\0');
  const ssize_t read = ::pread(opened->fd(), header.data(), header.size(), 0);
  if (read < 0) return Error::corrupt(file_error("read", path).message);
  header.resize(static_cast<size_t>(read));
  if (header.size() < kHeaderBytes || !header.starts_with(kMagic))
    return Error::corrupt(path + " is not a valid SQLite database");
  if (big_endian(header, kApplicationAt) == 0 && holds_nothing(path))
    return Error::corrupt(path + " was replaced by an empty database");
  if (big_endian(header, kApplicationAt) != kDatabaseApplication)
    return Error::unsupported(path + " is a database that belongs to another application");
  if (const uint32_t version = big_endian(header, kVersionAt); version != kDatabaseVersion) {
    return Error::unsupported(path + " has schema version " + std::to_string(version) +
                              ", but this patronusd supports version " + std::to_string(kDatabaseVersion));
  }
  return {};
}

// Creates the database under another name first, so that it is never incomplete.
Result<> Database::create(const std::string& path) {
  const std::string made = path + ".new";
  // The directory may have been deleted too.
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), ignored);
  for (const char* part : {"", "-wal", "-shm", "-journal"}) (void)::unlink((made + part).c_str());
  sqlite3* opened = nullptr;
  int code = sqlite3_open_v2(made.c_str(), &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nullptr);
  sqlite::Connection connection(opened);
  if (code == SQLITE_OK) {
    code = sqlite::run(opened, "PRAGMA page_size = " + std::to_string(kPageBytes) + "; BEGIN; " +
                                   database_schema() + "COMMIT; PRAGMA journal_mode = WAL;");
  }
  if (code != SQLITE_OK) return database_error(path, "create", code, sqlite3_errmsg(opened));
  if (sqlite3_close(connection.release()) != SQLITE_OK || ::rename(made.c_str(), path.c_str()) != 0)
    return Error::failed(file_error("create", path).message);
  const std::string directory = path.substr(0, path.find_last_of('/') + 1);
  if (const auto failed = sync_directory(directory.empty() ? "." : directory).failure())
    return Error{is_want_of_descriptors() ? ErrorKind::kTemporary : ErrorKind::kFailed, failed->message};
  return {};
}

Result<Database> Database::open(const std::string& path) {
  bool is_there = false;
  TRY(look(path, is_there));
  if (!is_there) TRY(create(path));
  Database database(path);
  TRY(database.connect());
  TRY(database.prepare());
  std::string header;
  uint64_t size = 0;
  TRY(database.read_header(header, size));
  database.header_ = constant_part(header);
  return database;
}

Result<> Database::connect() {
  close_to_everybody(path_);
  identity_ = identity_of(path_);
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path_.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  connection_.reset(opened);
  if (code != SQLITE_OK) return error("open", code);
  sqlite3_extended_result_codes(opened, 1);
  sqlite3_busy_timeout(opened, limits::kDatabaseBusyMs);
  // Keep the WAL on close, so that Litestream can continue.
  sqlite3_db_config(opened, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, nullptr);
  std::string mode;
  if (const int failed = sqlite::ask(opened, "PRAGMA journal_mode = WAL", mode)) return error("open", failed);
  if (mode != "wal") return Error::failed("the database " + path_ + " can't be put into WAL mode");
  const std::string settings =
      kSettings + ("PRAGMA cache_size = -" + std::to_string(limits::kDatabaseCacheKiB));
  if (const int failed = sqlite::run(opened, settings)) return error("open", failed);
  sqlite3_wal_hook(
      opened,
      [](void* frames, sqlite3*, const char*, int count) {
        *static_cast<int*>(frames) = count;
        return SQLITE_OK;
      },
      wal_frames_.get());
  if (!identity_ || identity_of(path_) != identity_)
    return Error::failed("the database " + path_ + " was replaced while it was being opened");
  return {};
}

Result<> Database::prepare() {
  const std::pair<sqlite::Statement*, std::string_view> fixed[] = {
      {&begin_, "BEGIN IMMEDIATE"},
      {&commit_, "COMMIT"},
      {&rollback_, "ROLLBACK"},
      {&find_row_, "SELECT value FROM state_rows WHERE key = ?"},
      {&put_row_,
       "INSERT INTO state_rows VALUES(?, ?) ON CONFLICT(key) DO UPDATE SET value = excluded.value"},
      {&delete_row_, "DELETE FROM state_rows WHERE key = ?"},
      {&see_, "INSERT OR IGNORE INTO temp.seen VALUES(?)"},
      {&forget_seen_, "DELETE FROM temp.seen"},
      {&unseen_, "SELECT key FROM state_rows WHERE key NOT IN (SELECT key FROM temp.seen)"},
      {&put_meta_,
       "INSERT INTO meta VALUES(?, ?) ON CONFLICT(key) DO UPDATE SET value = excluded.value WHERE value IS "
       "NOT "
       "excluded.value"},
  };
  for (const auto& [statement, sql] : fixed) {
    if (const int code = statement->prepare(connection_.get(), sql)) return error("read", code);
  }
  for (const SqlTable& table : readable_sql_tables()) {
    const std::string name(table.name);
    std::string values = "?";
    for (size_t column = 1; column < table.column_count; ++column) values += ", ?";
    if (const int code = insert_.emplace_back().prepare(connection_.get(),
                                                        "INSERT INTO " + name + " VALUES(" + values + ")"))
      return error("read", code);
    const std::string where =
        " WHERE " + std::string(table.columns.substr(0, table.columns.find(' '))) + " = ?";
    if (const int code = delete_.emplace_back().prepare(connection_.get(), "DELETE FROM " + name + where))
      return error("read", code);
  }
  return {};
}

Result<> Database::read_header(std::string& header, uint64_t& size) const {
  sqlite3_file* file = nullptr;
  int code = sqlite3_file_control(connection_.get(), "main", SQLITE_FCNTL_FILE_POINTER, &file);
  if (code != SQLITE_OK || file == nullptr || file->pMethods == nullptr) return error("read", code);
  sqlite3_int64 bytes = 0;
  header.assign(kHeaderBytes, '\0');
  code = file->pMethods->xFileSize(file, &bytes);
  if (code == SQLITE_OK)
    code = file->pMethods->xRead(file, header.data(), static_cast<int>(header.size()), 0);
  if (code == SQLITE_IOERR_SHORT_READ) return Error::corrupt("the database " + path_ + " is truncated");
  if (code != SQLITE_OK) return database_error(path_, "read", code, sqlite3_errstr(code));
  size = static_cast<uint64_t>(bytes);
  return {};
}

Result<> Database::check() {
  const std::optional<Identity> now = identity_of(path_);
  if (!now) return Error::corrupt("the database " + path_ + " is missing");
  if (now != identity_) {
    return Error::corrupt("the database " + path_ + " was replaced by another file");
  }
  std::string header;
  uint64_t size = 0;
  TRY(read_header(header, size));
  if (constant_part(header) != header_)
    return Error::corrupt("the header of the database " + path_ + " is corrupt");
  const uint64_t pages = big_endian(header, kPagesAt);
  const bool is_whole = pages > 0 && size >= pages * kPageBytes;
  suspicions_ = is_whole ? 0 : suspicions_ + 1;
  if (suspicions_ < limits::kDatabaseSuspicions) return {};
  return Error::corrupt("the database " + path_ + " is truncated: found " + std::to_string(size) +
                        " bytes, expected " + std::to_string(pages * kPageBytes));
}

uint64_t Database::bytes() const {
  struct stat file{};
  return ::stat(path_.c_str(), &file) == 0 ? static_cast<uint64_t>(file.st_size) : 0;
}

Result<> Database::check_all(const std::atomic<bool>& stop) const {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path_.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const sqlite::Connection connection(opened);
  if (code != SQLITE_OK) return database_error(path_, "check", code, sqlite3_errmsg(opened));
  return check_content(opened, path_, digest_, stop);
}

}  // namespace patronus
