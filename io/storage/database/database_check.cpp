// Checks the content of the database. SQLite has no checksums. Its integrity_check finds pages that can't be
// part of a table, and indexes that don't match their table (quick_check doesn't), but no changed values. To
// find those, this compares the sum over the rows of the state, and the readable tables with these rows.
#include <bit>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/result.h"
#include "io/storage/database/database.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr int kProgressSteps = 10'000;  // SQLite's virtual-machine steps between two checks of `stop`

// Sums of these hashes compare two sets of rows in any order.
uint64_t hash_of(const Columns& columns) {
  std::string bytes;
  Writer out(bytes);
  for (const sqlite::Value& value : columns) {
    out.u8(static_cast<uint8_t>(value.index()));
    if (const auto* number = std::get_if<int64_t>(&value)) {
      out.i64(*number);
    } else if (const auto* real = std::get_if<double>(&value)) {
      out.u64(std::bit_cast<uint64_t>(*real));
    } else if (const auto* text = std::get_if<std::string>(&value)) {
      out.bytes(*text);
    }
  }
  return hash64(bytes);
}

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
    if (const int code = find_.prepare(connection_, "SELECT value FROM state_rows WHERE key = ?"))
      return failed(code);
    uint64_t sum = 0;
    int code = all.step();
    for (; code == SQLITE_ROW; code = all.step()) {
      sum += row_digest(all.blob(0), all.blob(1));
      TRY(expect(all.blob(0), all.blob(1)));
    }
    if (code != SQLITE_DONE) return failed(code);
    if (digest && sum != *digest) return damaged("contains rows that differ from those written");
    return {};
  }

  Result<> table(size_t table) {
    const std::string name(readable_sql_tables()[table].name);
    sqlite::Statement all;
    if (const int code = all.prepare(connection_, "SELECT * FROM " + name)) return failed(code);
    uint64_t sum = 0;
    int code = all.step();
    for (; code == SQLITE_ROW; code = all.step()) {
      Columns columns;
      for (int i = 0; i < all.columns(); ++i) columns.push_back(all.value(i));
      sum += hash_of(columns);
    }
    if (code != SQLITE_DONE) return failed(code);
    if (sum == expected_[table]) return {};
    return damaged("has a table " + name + " that is inconsistent with the state rows");
  }

 private:
  // Adds what the readable tables must contain for this row.
  Result<> expect(std::string_view key, std::string_view value) {
    if (key.empty()) return damaged("contains an invalid state row");
    int read_code = SQLITE_DONE;
    const FindRow find = [&](const std::string& joined) -> std::optional<std::string> {
      find_.bind_blob(1, joined);
      if (const int code = find_.step(); code != SQLITE_ROW) {
        if (code != SQLITE_DONE) read_code = code;
        return std::nullopt;
      }
      std::string found(find_.blob(0));
      find_.reset();
      return found;
    };
    for (size_t i = 0; i < expected_.size(); ++i) {
      const SqlTable& table = readable_sql_tables()[i];
      if (static_cast<RowKind>(key.front()) != table.source) continue;
      const std::optional<std::vector<Columns>> rows = table.rows_of(key, value, find);
      if (read_code != SQLITE_DONE) return failed(read_code);
      if (!rows) return damaged("contains an invalid state row");
      for (const Columns& columns : *rows) expected_[i] += hash_of(columns);
    }
    return {};
  }
  Error damaged(const std::string& how) const {
    return {ErrorKind::kCorrupt, "the database " + path_ + " " + how};
  }
  Error failed(int code) const { return database_error(path_, "check", code, sqlite3_errmsg(connection_)); }

  sqlite3* connection_;
  const std::string& path_;
  sqlite::Statement find_;
  std::vector<uint64_t> expected_ = std::vector<uint64_t>(readable_sql_tables().size());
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
  for (size_t i = 0; i < readable_sql_tables().size(); ++i) TRY(check.table(i));
  return {};
}

}  // namespace patronus
