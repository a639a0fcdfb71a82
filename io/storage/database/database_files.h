// The files of the dashboard's database. Beside the database NAME are SQLite's NAME-wal and NAME-shm,
// Litestream's directory .NAME-litestream, and NAME.lock. The lock file shows that the database belongs to a
// node, and its lock that a process uses it. Quarantined databases are called NAME.damaged-1 and so on, with
// the same suffixes.
#pragma once

#include <string>

#include "core/base/result.h"
#include "io/storage/file.h"

namespace patronus {

// Held while the database is in use.
class DatabaseLock {
 public:
  // Creates the directory and takes the lock. The error is one line that names PATRONUS_DB_PATH and says why
  // a node can't use this file: another process uses it, another program or a later version wrote it, or it
  // is damaged and was never a node's database.
  static Result<DatabaseLock> take(const std::string& path);

 private:
  explicit DatabaseLock(File&& file) : file_(std::move(file)) {}
  File file_;
};

// True if there is no such file, or it is empty or has only Litestream's own tables. Litestream creates such
// a database, and a WAL, when the node's has been deleted.
[[nodiscard]] bool holds_nothing(const std::string& path);

// Renames the database's files, so that a new database and a new generation of Litestream can start. Close
// the database first. Keeps the latest limits::kQuarantinedMax and deletes older ones. A crash at any point
// never leaves a WAL beside a database that it doesn't belong to. Returns the new name, which is empty if
// there was no file.
Result<std::string> quarantine_database(const std::string& path);

}  // namespace patronus
