// The dashboard's tables as other programs read them in SQL: the schema, and how a row of the state becomes a
// row of a table.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/tables/tables.h"
#include "io/storage/sqlite.h"

namespace patronus {

inline constexpr int kDatabaseVersion = 1;               // PRAGMA user_version
inline constexpr int kDatabaseApplication = 0x5054524e;  // PRAGMA application_id: PTRN

enum class SqlTable : uint8_t { kSites, kEndpoints, kPolicies, kPaths, kAudit };
inline constexpr size_t kSqlTables = 5;

// SQL that creates all tables in an empty database.
[[nodiscard]] const std::string& database_schema();
[[nodiscard]] std::string_view sql_table_name(SqlTable table);
[[nodiscard]] size_t sql_column_count(SqlTable table);

using Columns = std::vector<sqlite::Value>;

// The values in the order of the table's columns.
[[nodiscard]] Columns columns_of(const Site& site);
// An endpoint of the site, without its state; add_state() fills that in.
[[nodiscard]] Columns columns_of(const Site& site, size_t position);
void add_state(Columns& endpoint, const EndpointState& state);
[[nodiscard]] Columns columns_of(const Policy& policy);
[[nodiscard]] Columns columns_of(const PathState& path);
[[nodiscard]] Columns columns_of(const AuditRecord& record);

// The SQL row for a row of the state. Endpoints have none, since they combine a site's row and the row of
// their state.
struct SqlRow {
  SqlTable table = SqlTable::kSites;
  Columns columns;
};
// Returns false if the bytes can't be decoded. `row` is empty if this kind of row has no table row of its
// own.
[[nodiscard]] bool sql_row_of(std::string_view key, std::string_view value, std::optional<SqlRow>& row);

// Hash of a table row. Sums of these hashes compare two sets of rows in any order.
[[nodiscard]] uint64_t hash_of(SqlTable table, const Columns& columns);

}  // namespace patronus
