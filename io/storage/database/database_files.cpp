#include "io/storage/database/database_files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <charconv>
#include <filesystem>
#include <set>

#include "io/storage/database/database.h"
#include "io/storage/limits.h"
#include "io/storage/sqlite.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kDamaged = ".damaged-";

fs::path directory_of(const std::string& path) {
  const fs::path parent = fs::path(path).parent_path();
  return parent.empty() ? fs::path(".") : parent;
}

// The database and its other files, the WAL first. A database without its WAL is only older, but a WAL
// without its database would be applied to the next one.
std::vector<fs::path> parts_of(const fs::path& directory, const std::string& name) {
  return {directory / (name + "-wal"), directory / (name + "-shm"), directory / (name + "-journal"),
          directory / ("." + name + "-litestream"), directory / name};
}

// The numbers of the databases that are quarantined already.
std::set<size_t> quarantine_numbers(const fs::path& directory, const std::string& name,
                                    std::error_code& error) {
  std::set<size_t> numbers;
  const std::string prefix = name + std::string(kDamaged);
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    std::string one = at->path().filename().string();
    if (one.starts_with('.')) one.erase(0, 1);
    if (!one.starts_with(prefix)) continue;
    size_t number = 0;
    const char* const begin = one.data() + prefix.size();
    const auto [stop, fault] = std::from_chars(begin, one.data() + one.size(), number);
    if (fault == std::errc() && stop != begin && number <= limits::kDatabaseQuarantineNumberMax)
      numbers.insert(number);
  }
  return numbers;
}

// Why a node can't use this file. Empty for a damaged database of a node and for one that holds nothing:
// those are quarantined later.
std::optional<std::string> fault_of(const std::string& path, bool was_ours) {
  const Result<Database> opened = Database::open(path);
  const std::optional<Error> failed = opened.failure();
  if (!failed) return std::nullopt;
  switch (failed->kind) {
    case ErrorKind::kUnsupported:
      return "can't be used: " + failed->message +
             "; use another file, or the version of patronusd that created it";
    case ErrorKind::kFailed:
      return "can't be used: " + failed->message +
             "; use a writable path, or set it to off to disable the database";
    case ErrorKind::kCorrupt:
      if (was_ours || holds_nothing(path)) return std::nullopt;
      return "can't be used: " + failed->message +
             ", and no node has used this path before; use another file";
    default:
      return std::nullopt;
  }
}

}  // namespace

bool holds_nothing(const std::string& path) {
  struct stat file{};
  if (::lstat(path.c_str(), &file) != 0) return errno == ENOENT;
  if (S_ISREG(file.st_mode) && file.st_size == 0) return true;
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const sqlite::Connection connection(opened);
  if (code != SQLITE_OK) return false;
  sqlite3_busy_timeout(opened, limits::kDatabaseBusyMs);
  std::string others;
  return sqlite::ask(opened, "SELECT count(*) FROM sqlite_master WHERE name NOT GLOB '_litestream_*'",
                     others) == SQLITE_OK &&
         others == "0";
}

Result<DatabaseLock> DatabaseLock::take(const std::string& path) {
  const std::string named = "PATRONUS_DB_PATH='" + path + "' ";
  std::error_code error;
  if (fs::is_directory(path, error))
    return Error::failed(named + "is a directory; specify a file inside it, such as " + path +
                         "/dashboard.db");
  fs::create_directories(directory_of(path), error);
  if (error) {
    return Error::failed(named + "can't be used: can't create " + directory_of(path).string() + ": " +
                         error.message() + "; use a writable path, or set it to off to disable the database");
  }
  const std::string lock_path = path + ".lock";
  const bool was_ours = fs::exists(lock_path, error);
  Result<File> opened = File::open(lock_path, O_RDWR | O_CREAT);
  if (!opened.ok())
    return Error::failed(named + "can't be used: " + opened.message() +
                         "; use a writable path, or set it to off to disable the database");
  DatabaseLock lock(std::move(*opened));
  if (!lock.file_.try_lock())
    return Error::failed(named + "is in use by another process; give each node its own file");
  std::optional<std::string> fault = fault_of(path, was_ours);
  if (!fault) return lock;
  // Else the lock file would say later that this file belongs to a node.
  if (!was_ours) fs::remove(lock_path, error);
  return Error::invalid(named + *fault);
}

Result<std::string> quarantine_database(const std::string& path) {
  const fs::path directory = directory_of(path);
  const std::string name = fs::path(path).filename().string();
  std::error_code error;
  if (!fs::exists(directory, error)) return "";
  std::set<size_t> numbers = quarantine_numbers(directory, name, error);
  if (error) return Error::failed("can't list " + directory.string() + ": " + error.message());
  const size_t number = numbers.empty() ? 1 : *numbers.rbegin() + 1;
  std::string aside = name + std::string(kDamaged) + std::to_string(number);
  const std::vector<fs::path> from = parts_of(directory, name);
  const std::vector<fs::path> to = parts_of(directory, aside);
  bool any = false;
  for (size_t i = 0; i < from.size(); ++i) {
    if (fs::symlink_status(from[i], error).type() == fs::file_type::not_found) continue;
    fs::rename(from[i], to[i], error);
    if (error) return Error::failed("can't quarantine " + from[i].string() + ": " + error.message());
    any = true;
  }
  if (!any) return "";
  numbers.insert(number);
  while (numbers.size() > limits::kQuarantinedMax) {
    const std::string oldest = name + std::string(kDamaged) + std::to_string(*numbers.begin());
    for (const fs::path& part : parts_of(directory, oldest)) fs::remove_all(part, error);
    numbers.erase(numbers.begin());
  }
  TRY(sync_directory(directory.string()));
  return aside;
}

}  // namespace patronus
