#include "io/services/backups/offsite/database_view.h"

#include <charconv>
#include <utility>
#include <vector>

#include "io/services/backups/offsite/limits.h"
#include "io/storage/archive/target.h"

namespace patronus::backup {
namespace {

constexpr int kBusyPatienceMs = 5'000;

std::string_view blob_of(sqlite3_stmt* statement, int column) {
  const auto* bytes = static_cast<const char*>(sqlite3_column_blob(statement, column));
  return bytes == nullptr
             ? std::string_view()
             : std::string_view(bytes, static_cast<size_t>(sqlite3_column_bytes(statement, column)));
}

template <typename Number>
std::optional<Number> number_of(const std::map<std::string, std::string>& values, const char* name) {
  const auto at = values.find(name);
  Number number = 0;
  if (at == values.end()) return std::nullopt;
  const char* end = at->second.data() + at->second.size();
  const auto [stopped, error] = std::from_chars(at->second.data(), end, number);
  if (error != std::errc() || stopped != end) return std::nullopt;
  return number;
}

}  // namespace

Result<DatabaseView> DatabaseView::open(const std::string& path, bool is_scratch) {
  sqlite3* opened = nullptr;
  const int how = is_scratch ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY;
  const int code =
      sqlite3_open_v2(path.c_str(), &opened, how | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_PRIVATECACHE, nullptr);
  DatabaseView view(path, opened);
  if (code != SQLITE_OK) return view.fault("open");
  sqlite3_busy_timeout(opened, kBusyPatienceMs);
  return view;
}

Error DatabaseView::fault(std::string_view what) const {
  const std::string why = database_ == nullptr ? "out of memory" : sqlite3_errmsg(database_.get());
  return Error::failed("can't " + std::string(what) + " the database " + path_ + ": " + why);
}

Result<DatabaseView::Statement> DatabaseView::prepare(const std::string& sql) {
  sqlite3_stmt* statement = nullptr;
  if (sqlite3_prepare_v2(database_.get(), sql.c_str(), static_cast<int>(sql.size()), &statement, nullptr) !=
      SQLITE_OK)
    return fault("read");
  return Statement(statement);
}

Result<> DatabaseView::begin() {
  if (sqlite3_exec(database_.get(), "BEGIN", nullptr, nullptr, nullptr) != SQLITE_OK) return fault("read");
  return {};
}

void DatabaseView::end() { sqlite3_exec(database_.get(), "COMMIT", nullptr, nullptr, nullptr); }

Result<DatabaseMeta> DatabaseView::meta() {
  Statement prepared = TRY(prepare("SELECT key, value FROM meta LIMIT 100"));
  sqlite3_stmt* statement = prepared.get();
  std::map<std::string, std::string> values;
  int code = 0;
  while ((code = sqlite3_step(statement)) == SQLITE_ROW)
    values.emplace(blob_of(statement, 0), blob_of(statement, 1));
  if (code != SQLITE_DONE) return fault("read");
  const std::optional<ClusterId> cluster = parse_cluster_id(values["cluster_id"]);
  const auto applied = number_of<uint64_t>(values, "applied_index");
  const auto term = number_of<uint64_t>(values, "applied_term");
  const auto lease = number_of<int64_t>(values, "applied_lease_ms");
  const auto wall = number_of<int64_t>(values, "applied_wall_ms");
  if (!cluster || !is_node_id(values["node_id"]) || !applied || !term || !lease || !wall)
    return Error::failed("the database " + path_ + " does not record its cluster and log entry");
  return DatabaseMeta{*cluster, values["node_id"], Index{*applied}, Term{*term}, Stamp{*lease, *wall}};
}

Result<std::map<std::string, uint64_t>> DatabaseView::counts() {
  std::vector<std::string> tables;
  {
    Statement prepared = TRY(prepare(
        "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' "
        "AND name NOT LIKE '\\_litestream\\_%' ESCAPE '\\' ORDER BY name"));
    sqlite3_stmt* statement = prepared.get();
    int code = 0;
    while ((code = sqlite3_step(statement)) == SQLITE_ROW && tables.size() < limits::kBackupTablesMax)
      tables.emplace_back(blob_of(statement, 0));
    if (code != SQLITE_DONE) return fault("read");
  }
  std::map<std::string, uint64_t> counted;
  for (const std::string& table : tables) {
    if (table.find('"') != std::string::npos)
      return Error::failed("the database " + path_ + " contains a table with an unexpected name");
    Statement prepared = TRY(prepare("SELECT count(*) FROM \"" + table + "\""));
    sqlite3_stmt* statement = prepared.get();
    if (sqlite3_step(statement) != SQLITE_ROW) return fault("read");
    counted.emplace(table, static_cast<uint64_t>(sqlite3_column_int64(statement, 0)));
  }
  return counted;
}

Result<> DatabaseView::check_integrity() {
  const Statement prepared = TRY(prepare("PRAGMA integrity_check(1)"));
  sqlite3_stmt* statement = prepared.get();
  if (sqlite3_step(statement) != SQLITE_ROW) return fault("check");
  const std::string_view said = blob_of(statement, 0);
  if (said == "ok") return {};
  return Error::corrupt("the database " + path_ + " is corrupt: " + std::string(said.substr(0, 300)));
}

Result<> DatabaseView::state_rows(const VisitRow& visit) {
  Statement prepared = TRY(prepare("SELECT key, value FROM state_rows ORDER BY key"));
  sqlite3_stmt* statement = prepared.get();
  int code = 0;
  while ((code = sqlite3_step(statement)) == SQLITE_ROW) visit(blob_of(statement, 0), blob_of(statement, 1));
  return code == SQLITE_DONE ? Result<>() : fault("read");
}

}  // namespace patronus::backup
