// Checks the content of the database. SQLite has no checksums. Its integrity_check finds pages that can't be
// part of a table, and indexes that don't match their table (quick_check doesn't), but no changed values. To
// find those, this compares the sum over the rows of the state, and the readable tables with these rows.
#include <map>
#include <utility>

#include "core/base/result.h"
#include "io/storage/database/database.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr int kProgressSteps = 10'000;  // SQLite's virtual-machine steps between two checks of `stop`

class Check {
 public:
  Check(sqlite3* connection, const std::string& path) : connection_(connection), path_(path) {}

  Result<> structure() {
    std::string answer;
    if (const int code = sqlite::ask(connection_, "PRAGMA integrity_check(1)", answer)) return failed(code);
    return answer == "ok" ? Result<>() : damaged("is corrupt: " + answer);
  }

  Result<> rows(const std::optional<uint64_t>& digest) {
    sqlite::Statement all;
    if (const int code = all.prepare(connection_, "SELECT key, value FROM state_rows ORDER BY key"))
      return failed(code);
    uint64_t sum = 0;
    int code = all.step();
    for (; code == SQLITE_ROW; code = all.step()) {
      sum += row_digest(all.blob(0), all.blob(1));
      if (!expect(all.blob(0), all.blob(1))) return damaged("contains an invalid state row");
    }
    if (code != SQLITE_DONE) return failed(code);
    if (digest && sum != *digest) return damaged("contains rows that differ from those written");
    for (const auto& [place, columns] : endpoints_)
      expected_[static_cast<size_t>(SqlTable::kEndpoints)] += hash_of(SqlTable::kEndpoints, columns);
    return {};
  }

  Result<> table(SqlTable table) {
    const std::string name(sql_table_name(table));
    sqlite::Statement all;
    if (const int code = all.prepare(connection_, "SELECT * FROM " + name)) return failed(code);
    uint64_t sum = 0;
    int code = all.step();
    for (; code == SQLITE_ROW; code = all.step()) {
      Columns columns;
      for (int i = 0; i < all.columns(); ++i) columns.push_back(all.value(i));
      sum += hash_of(table, columns);
    }
    if (code != SQLITE_DONE) return failed(code);
    if (sum == expected_[static_cast<size_t>(table)]) return {};
    return damaged("has a table " + name + " that is inconsistent with the state rows");
  }

 private:
  // Adds what the readable tables must contain for this row.
  bool expect(std::string_view key, std::string_view value) {
    std::optional<SqlRow> row;
    if (!sql_row_of(key, value, row)) return false;
    if (row) expected_[static_cast<size_t>(row->table)] += hash_of(row->table, row->columns);
    if (const auto site = decode_site_row(key, value)) {
      for (size_t i = 0; i < site->fields.endpoints.size(); ++i)
        endpoints_[{site->id, site->fields.endpoints[i].address}] = columns_of(*site, i);
    }
    if (const auto state = decode_endpoint_row(key, value)) {
      if (const auto at = endpoints_.find(state->first); at != endpoints_.end())
        add_state(at->second, state->second);
    }
    return true;
  }
  Error damaged(const std::string& how) const {
    return {ErrorKind::kCorrupt, "the database " + path_ + " " + how};
  }
  Error failed(int code) const { return database_error(path_, "check", code, sqlite3_errmsg(connection_)); }

  sqlite3* connection_;
  const std::string& path_;
  std::array<uint64_t, kSqlTables> expected_{};
  std::map<EndpointKey, Columns> endpoints_;
};

}  // namespace

Result<> check_content(sqlite3* connection, const std::string& path, const std::optional<uint64_t>& digest,
                       const std::atomic<bool>& stop) {
  sqlite3_busy_timeout(connection, limits::kDatabaseBusyMs);
  sqlite3_extended_result_codes(connection, 1);
  sqlite3_progress_handler(
      connection, kProgressSteps,
      [](void* flag) { return static_cast<const std::atomic<bool>*>(flag)->load() ? 1 : 0; },
      const_cast<std::atomic<bool>*>(&stop));
  if (const int code = sqlite::run(connection, "PRAGMA mmap_size = 0; BEGIN"))
    return database_error(path, "check", code, sqlite3_errmsg(connection));
  Check check(connection, path);
  TRY(check.structure());
  TRY(check.rows(digest));
  for (size_t i = 0; i < kSqlTables; ++i) TRY(check.table(static_cast<SqlTable>(i)));
  return {};
}

}  // namespace patronus
