// The tables in PostgreSQL, the statements that change them, and their rows as made from the API's items.
// Nothing here does I/O.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "io/base/json/value.h"

namespace patronus::ctl::postgres {

struct Column {
  std::string_view name;  // also that of the field in the API
  std::string_view type;
};

// Only the columns that are listed leave the cluster, whatever else the API returns.
struct ExportTable {
  std::string_view name;
  size_t key_columns;  // the first columns are the primary key
  std::span<const Column> columns;
  // How many of the last columns each release after 0.2.0 has added, in the order of the releases.
  std::array<size_t, 2> added_columns = {};
};

extern const ExportTable kSitesTable;
extern const ExportTable kEndpointsTable;
extern const ExportTable kPoliciesTable;
extern const ExportTable kPathsTable;
extern const ExportTable kUsersTable;
extern const ExportTable kAuditTable;
extern const ExportTable kKeysTable;
[[nodiscard]] std::span<const ExportTable* const> export_tables();

// Rows as a JSON array, which is the parameter $1 of the statements below.
class RowList {
 public:
  // `row` is a JSON object.
  void add(std::string_view row) { rows_.append(rows_.empty() ? "" : ",").append(row); }
  bool empty() const { return rows_.empty(); }
  std::string json() const { return "[" + rows_ + "]"; }

 private:
  std::string rows_;
};

// PostgreSQL's texts can't contain NUL, so it becomes U+FFFD.
[[nodiscard]] std::string row_of(const ExportTable& table, const picojson::value& item);
[[nodiscard]] std::vector<std::string> endpoint_rows_of(const picojson::value& site);

// `item` is a key of a list or of a watch's event. Both throw Failure if it is malformed.
[[nodiscard]] std::string key_row_of(std::string_view ns, const picojson::value& item);
// The same row with its primary key only.
[[nodiscard]] std::string key_id_of(std::string_view ns, const picojson::value& item);

// `schema` must be a plain name in lower case.
[[nodiscard]] std::string qualified(std::string_view schema, std::string_view table);
[[nodiscard]] std::string create_sql(std::string_view schema, const ExportTable& table);
// Writes only the rows that differ, so triggers and replicas see no change twice.
[[nodiscard]] std::string upsert_sql(std::string_view schema, const ExportTable& table);
[[nodiscard]] std::string delete_sql(std::string_view schema, const ExportTable& table);
[[nodiscard]] std::string delete_others_sql(std::string_view schema, const ExportTable& table);

}  // namespace patronus::ctl::postgres
