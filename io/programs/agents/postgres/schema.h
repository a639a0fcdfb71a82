// The export's schema in PostgreSQL: its tables, and the row of `export_state` that says how far they are and
// who may write them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/programs/agents/postgres/database.h"
#include "io/programs/agents/postgres/tables.h"

namespace patronus::ctl::postgres {

struct ExportState {
  std::string id;  // the same at every address of the database, and on its replicas
  std::string cluster_id;
  uint64_t fencing_token = 0;
  std::string exporter;   // the host name of the exporter that holds the token
  uint64_t revision = 0;  // 0: the tables have nothing of this cluster
  std::set<std::string> namespaces;
  std::optional<Duration> age;  // since the last round began, by PostgreSQL's clock
};

// An exporter's right to write the schema.
struct Claim {
  std::string state_id;
  std::string cluster_id;
  uint64_t fencing_token = 0;
};

struct RowCounts {
  uint64_t written = 0;
  uint64_t deleted = 0;
};
using ChangedRows = std::map<std::string_view, RowCounts>;  // by table

// All functions throw Failure. The destructor closes the connection, which rolls an open transaction back.
class Schema {
 public:
  // Connects, and creates the schema and its tables for this cluster unless they exist.
  Schema(const std::string& url, std::string name, const std::string& cluster_id, Duration timeout);

  std::string place() const { return "schema " + name_ + " of " + database_.place(); }
  [[nodiscard]] ExportState state();

  // Stores the claim's fencing token, after which no exporter with a lower token can commit. If the schema
  // belongs to the cluster `replaced`, the claim's cluster takes it over.
  void claim(const Claim& claim, const std::string& replaced);
  // Begins a transaction, and locks the state until its end. Fails if a later claim was stored.
  [[nodiscard]] ExportState begin(const Claim& claim);
  ChangedRows commit(uint64_t revision, const std::set<std::string>& namespaces);

  void upsert(const ExportTable& table, const RowList& rows);
  void remove(const ExportTable& table, const RowList& rows);
  // Upserts `rows`, and deletes all other rows of the table.
  void replace(const ExportTable& table, const RowList& rows);
  [[nodiscard]] uint64_t latest_audit_revision();

  // To copy a namespace over an earlier copy, call keep_keys() with the ids of each page, and then
  // remove_other_keys(). Without keep_keys(), remove_other_keys() deletes the whole namespace.
  [[nodiscard]] bool has_keys(const std::string& ns);
  void keep_keys(const RowList& ids);
  void remove_other_keys(const std::string& ns);

 private:
  void create(const std::string& cluster_id);
  void add_columns(const ExportTable& target, std::span<const Column> columns);
  ExportState read_state(std::string_view locking);
  std::string state_table() const { return qualified(name_, "export_state"); }

  Database database_;
  std::string name_;
  ChangedRows changed_;
  bool has_kept_keys_ = false;
};

}  // namespace patronus::ctl::postgres
