// A database in its own directory, filled from a state, and queried with SQL as other programs do.
#pragma once

#include <chrono>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "core/base/result.h"
#include "core/node/effect.h"
#include "core/state/store.h"
#include "io/storage/database/database.h"

namespace patronus::test {

class DatabaseDirectory {
 public:
  DatabaseDirectory() {
    std::string pattern = ::testing::TempDir() + "patronus-database-XXXXXX";
    directory_ = ::mkdtemp(pattern.data());
    path_ = directory_ + "/dashboard.db";
  }
  ~DatabaseDirectory() { std::filesystem::remove_all(directory_); }
  DatabaseDirectory(const DatabaseDirectory&) = delete;
  DatabaseDirectory& operator=(const DatabaseDirectory&) = delete;
  const std::string& path() const { return path_; }
  const std::string& directory() const { return directory_; }

 private:
  std::string directory_;
  std::string path_;
};

inline Database open_database(const std::string& path) {
  Result<Database> opened = Database::open(path);
  if (!opened.ok()) throw std::runtime_error(opened.message());
  return std::move(*opened);
}

inline Result<> write(Database& database, const Project& piece) {
  if (piece.begins) TRY(database.begin(piece.all));
  TRY(database.put(piece.rows));
  return piece.end ? database.commit(*piece.end, "a", 1'700'000'000'000) : Result<>();
}

// Writes all rows of the state in one transaction.
inline void fill(Database& database, const Store& store) {
  Project piece;
  piece.begins = piece.all = true;
  store.for_each_projected_row(
      [&](std::string_view key, const RowValue& value) { piece.rows.push_back({std::string(key), value}); });
  piece.end = store.base();
  if (const auto failed = write(database, piece).failure()) throw std::runtime_error(failed->message);
}

// The result of a query through a separate connection: one line for each row, with bars between values.
inline std::string sql(const std::string& path, const std::string& question) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const sqlite::Connection connection(opened);
  if (code != SQLITE_OK) throw std::runtime_error(sqlite3_errstr(code));
  std::string answer;
  const auto add = [](void* text, int count, char** values, char**) {
    for (int i = 0; i < count; ++i)
      *static_cast<std::string*>(text) +=
          std::string(i > 0 ? "|" : "") + (values[i] == nullptr ? "NULL" : values[i]);
    *static_cast<std::string*>(text) += "\n";
    return 0;
  };
  if (sqlite3_exec(opened, question.c_str(), add, &answer, nullptr) != SQLITE_OK)
    throw std::runtime_error(sqlite3_errmsg(opened));
  return answer;
}

// Changes the database as another program does.
inline void edit(const std::string& path, const std::string& statements) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  const sqlite::Connection connection(opened);
  sqlite3_busy_timeout(opened, 60'000);
  if (code != SQLITE_OK || sqlite::run(opened, statements) != SQLITE_OK)
    throw std::runtime_error(sqlite3_errmsg(opened));
}

// Moves the WAL into the database file, as Litestream does. SQLite refuses that while another connection
// reads or does the same, so it is tried again.
inline void checkpoint(const std::string& path) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READWRITE, nullptr);
  const sqlite::Connection connection(opened);
  if (code != SQLITE_OK) throw std::runtime_error(sqlite3_errstr(code));
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes(1);
  while (std::chrono::steady_clock::now() < end) {
    std::string busy;
    const int asked = sqlite::ask(opened, "PRAGMA wal_checkpoint(TRUNCATE)", busy);
    if (asked == SQLITE_OK && busy == "0") return;
    if (asked != SQLITE_OK && asked != SQLITE_BUSY) throw std::runtime_error(sqlite3_errmsg(opened));
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  throw std::runtime_error("another connection has prevented a checkpoint for a minute");
}

}  // namespace patronus::test
