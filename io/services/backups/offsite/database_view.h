// Reads a node's SQLite database from another process, for backups and restores. Never writes to it.
// io/storage/README.md describes the schema.
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/raft/entry.h"

namespace patronus::backup {

// The content of the table `meta`.
struct DatabaseMeta {
  ClusterId cluster;
  NodeId node;
  Index applied;  // index of the state that the rows belong to
  Term term;
  Stamp stamp;

  friend bool operator==(const DatabaseMeta&, const DatabaseMeta&) = default;
};

class DatabaseView {
 public:
  // The file must exist. A running node's database is opened read-only. A database that Litestream has just
  // restored needs `is_scratch`, since SQLite must create files beside it.
  static Result<DatabaseView> open(const std::string& path, bool is_scratch);

  // All reads between begin() and end() see the same transaction.
  Result<> begin();
  void end();

  Result<DatabaseMeta> meta();
  // The number of rows of each table, by name.
  Result<std::map<std::string, uint64_t>> counts();
  // Runs PRAGMA integrity_check. Returns its first error.
  Result<> check_integrity();
  // Visits the rows of the state in ascending order of keys.
  using VisitRow = std::function<void(std::string_view key, std::string_view value)>;
  Result<> state_rows(const VisitRow& visit);

 private:
  struct Close {
    void operator()(sqlite3* database) const { sqlite3_close_v2(database); }
  };
  struct Finalize {
    void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
  };
  using Statement = std::unique_ptr<sqlite3_stmt, Finalize>;

  DatabaseView(std::string path, sqlite3* database) : path_(std::move(path)), database_(database) {}
  Result<Statement> prepare(const std::string& sql);
  Error fault(std::string_view what) const;

  std::string path_;
  std::unique_ptr<sqlite3, Close> database_;
};

}  // namespace patronus::backup
