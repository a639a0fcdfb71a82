// The tables of the database.
#include "io/base/time_text.h"
#include "io/storage/database/database.h"

namespace patronus {
namespace {

std::optional<std::vector<Columns>> audit_row_of(std::string_view key, std::string_view value,
                                                 const FindRow&) {
  const auto row = AuditLog::Table::decode(key, value);
  if (!row || !row->first) return std::nullopt;
  const auto& [index, record] = *row;
  return std::vector<Columns>{Columns{static_cast<int64_t>(index.value), rfc3339(record.wall_ms), record.user,
                                      record.action, record.object, record.detail_text()}};
}

constexpr SqlTable kAuditSqlTable{
    .name = "audit",
    .column_count = 6,
    .columns = R"(revision INTEGER PRIMARY KEY, at TEXT NOT NULL, user_id TEXT NOT NULL, action TEXT NOT NULL,
  object TEXT NOT NULL, detail TEXT NOT NULL)",
    .source = RowKind::kAudit,
    .rows_of = audit_row_of,
    .first_column_of = [](std::string_view key) -> sqlite::Value {
      return static_cast<int64_t>(row_number(key).value_or(0));
    }};

}  // namespace

const std::vector<SqlTable>& readable_sql_tables() {
  static const std::vector<SqlTable> kAll = [] {
    std::vector<SqlTable> all(std::from_range, bundled_storage().sql_tables);
    all.push_back(kAuditSqlTable);
    return all;
  }();
  return kAll;
}

std::string database_schema() {
  std::string schema = "PRAGMA application_id = " + std::to_string(kDatabaseApplication) +
                       "; PRAGMA user_version = " + std::to_string(kDatabaseVersion) + R"(;
CREATE TABLE meta(key TEXT PRIMARY KEY, value) WITHOUT ROWID;
CREATE TABLE state_rows(key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
)";
  for (const SqlTable& table : readable_sql_tables())
    schema.append("CREATE TABLE ").append(table.name).append("(").append(table.columns).append(");\n");
  return schema;
}

}  // namespace patronus
