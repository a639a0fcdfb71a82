#include "io/programs/agents/postgres/schema.h"

#include <unistd.h>

#include <array>
#include <chrono>
#include <cstdlib>
#include <limits>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/base/text.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl::postgres {
namespace {

constexpr std::string_view kSchemaFormat = "1";
// With the fencing token after it, this is the application_name of an exporter's transactions.
constexpr std::string_view kSessionName = "patronus export ";

uint64_t number_in(const std::string& text) { return std::strtoull(text.c_str(), nullptr, 10); }

std::string machine_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "unknown";
}

Failure superseded(const ExportState& state) {
  return Failure::passing("the exporter on " + state.exporter + " took over with fencing token " +
                              std::to_string(state.fencing_token) + "; nothing was written",
                          kConflict);
}

}  // namespace

Schema::Schema(const std::string& url, std::string name, const std::string& cluster_id, Duration timeout)
    : database_(url, timeout), name_(std::move(name)) {
  // Shorter than the timeout, so that the message names a lock as the cause.
  database_.run("SET lock_timeout = " + std::to_string(in_ms(timeout) * 2 / 3 + 1));
  create(cluster_id);
}

void Schema::create(const std::string& cluster_id) {
  const std::string names = join(export_tables(), ",", &ExportTable::name);
  const SqlResult found = database_.run(
      "SELECT count(*) FILTER (WHERE relname = 'export_state'), string_agg(relname, ', ' ORDER BY relname) "
      "FROM pg_namespace LEFT JOIN pg_class ON relnamespace = pg_namespace.oid AND relname = ANY "
      "(string_to_array($2, ',')) WHERE nspname = $1 GROUP BY nspname",
      {name_, names + ",export_state"});
  const bool has_schema = !found.row.empty();
  if (has_schema && found.row[0] != "0") return;
  if (has_schema && !found.row[1].empty()) {
    throw Failure::lasting(place() + " contains tables that were not created by an export (" + found.row[1] +
                               "); use a different --schema",
                           kConflict);
  }
  // CREATE SCHEMA IF NOT EXISTS would need the right to create schemas even if this one exists.
  std::string script = has_schema ? "" : "CREATE SCHEMA \"" + name_ + "\";";
  script += "CREATE TABLE " + state_table() +
            " (id text PRIMARY KEY, format integer NOT NULL, cluster_id text NOT NULL, fencing_token bigint "
            "NOT NULL DEFAULT 0, exporter text, revision bigint NOT NULL DEFAULT 0, namespaces text[] NOT "
            "NULL DEFAULT '{}', exported_at timestamptz);";
  for (const ExportTable* table : export_tables()) script += create_sql(name_, *table) + ";";
  script += "CREATE INDEX ON " + qualified(name_, kKeysTable.name) + " USING hash (key);";
  script += "INSERT INTO " + state_table() + " (id, format, cluster_id) VALUES (left(md5(random()::text || " +
            "clock_timestamp()::text), 12), " + std::string(kSchemaFormat) + ", '" + cluster_id + "')";
  database_.run(script);
}

// Adds the columns that a later release introduced, unless they exist. Throws if only some of them exist, so
// that a user's own column with such a name is never overwritten.
void Schema::add_columns(const ExportTable& target, std::span<const Column> columns) {
  const std::string table = qualified(name_, target.name);
  const std::string names = join(columns, ", ", &Column::name);
  const std::string additions = join(columns, ", ", [](const Column& column) {
    return "ADD IF NOT EXISTS " + std::string(column.name) + " " + std::string(column.type);
  });
  const SqlResult found = database_.run(
      "SELECT pg_has_role(relowner, 'USAGE'), (SELECT count(*) FROM pg_attribute WHERE attrelid = "
      "pg_class.oid AND "
      "attname = ANY (string_to_array($2, ', '))) FROM pg_class WHERE oid = $1::regclass",
      {table, names});
  const bool is_owner = found.row.at(0) == "t";
  const uint64_t present = number_in(found.row.at(1));
  if (present == columns.size()) return;
  const std::string statement = "ALTER TABLE " + table + " " + additions;
  if (present > 0) {
    throw Failure::lasting("table " + std::string(target.name) + " in " + place() + " needs the columns " +
                               names + "; rename the existing column with the conflicting name",
                           kConflict);
  }
  if (!is_owner) {
    throw Failure::lasting("table " + std::string(target.name) + " in " + place() +
                               " lacks columns; as the table owner, run: " + statement,
                           kNotAllowed);
  }
  database_.run(statement);
}

// A copy made by pg_dump has the same id. The table's oid distinguishes it from the original, so that both
// can be exported to at once.
ExportState Schema::read_state(std::string_view locking) {
  const SqlResult result = database_.run(
      "SELECT format, id || '-' || tableoid, cluster_id, fencing_token, exporter, revision, "
      "array_to_string(namespaces, ','), round(1000 * extract(epoch FROM greatest(clock_timestamp(), "
      "exported_at) - exported_at)) FROM " +
      state_table() + std::string(locking));
  if (result.count != 1 || result.row[0] != kSchemaFormat) {
    throw Failure::lasting("table export_state in " + place() +
                               " was modified manually or by a newer patronusctl; use that version, or drop "
                               "the schema to start over",
                           kConflict);
  }
  const std::vector<std::string>& row = result.row;
  const std::vector<std::string> namespaces = list_items(row[6]);
  ExportState state{
      row[1], row[2], number_in(row[3]), row[4], number_in(row[5]), {namespaces.begin(), namespaces.end()},
      {}};
  if (!row[7].empty()) state.age = std::chrono::milliseconds(number_in(row[7]));
  return state;
}

ExportState Schema::state() { return read_state(""); }

void Schema::claim(const Claim& claim, const std::string& replaced) {
  const std::string token = std::to_string(claim.fencing_token);
  // The tokens of another cluster can't be compared with ours.
  const bool replaces = replaced != claim.cluster_id && state().cluster_id == replaced;
  // An exporter that was paused or cut off in a transaction still locks the state, so its session is ended.
  database_.run(
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = session_user AND datname = "
      "current_database() AND substring(application_name FROM $1)::numeric <= $2::numeric AND pid IN (SELECT "
      "pid FROM pg_locks WHERE relation = $3::regclass)",
      {"^" + std::string(kSessionName) + "([0-9]+)$",
       replaces ? std::to_string(std::numeric_limits<uint64_t>::max()) : token, state_table()});
  if (replaces) {
    database_.run("UPDATE " + state_table() +
                      " SET cluster_id = $1, fencing_token = 0, revision = 0, exported_at = NULL WHERE "
                      "cluster_id = $2",
                  {claim.cluster_id, replaced});
  }
  const SqlResult stored = database_.run(
      "UPDATE " + state_table() +
          " SET fencing_token = $1, exporter = $2 WHERE cluster_id = $3 AND fencing_token <= $1",
      {token, machine_name(), claim.cluster_id});
  if (stored.count == 0) throw superseded(state());
  for (const ExportTable* table : export_tables()) {
    size_t missing = table->added_columns[0] + table->added_columns[1];
    for (const size_t count : table->added_columns) {
      if (count > 0) add_columns(*table, table->columns.last(missing).first(count));
      missing -= count;
    }
  }
}

ExportState Schema::begin(const Claim& claim) {
  changed_.clear();
  database_.run("BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL application_name = '" +
                std::string(kSessionName) + std::to_string(claim.fencing_token) + "'");
  ExportState state = read_state(" FOR UPDATE");
  if (state.id != claim.state_id) throw Failure::passing(place() + " was recreated");
  if (state.cluster_id != claim.cluster_id || state.fencing_token != claim.fencing_token)
    throw superseded(state);
  return state;
}

ChangedRows Schema::commit(uint64_t revision, const std::set<std::string>& namespaces) {
  // now() is when the transaction began, which was before the revision was fixed.
  database_.run("UPDATE " + state_table() +
                    " SET revision = $1, namespaces = string_to_array($2, ','), exported_at = now()",
                {std::to_string(revision), join(namespaces, ",")});
  database_.run("COMMIT");
  return std::exchange(changed_, {});
}

void Schema::upsert(const ExportTable& table, const RowList& rows) {
  if (rows.empty()) return;
  changed_[table.name].written += database_.run(upsert_sql(name_, table), {rows.json()}).count;
}

void Schema::remove(const ExportTable& table, const RowList& rows) {
  if (!rows.empty())
    changed_[table.name].deleted += database_.run(delete_sql(name_, table), {rows.json()}).count;
}

void Schema::replace(const ExportTable& table, const RowList& rows) {
  changed_[table.name].deleted +=
      database_.run(delete_others_sql(name_, table), {rows.json()}, limits::kExportScanTimeout).count;
  upsert(table, rows);
}

uint64_t Schema::latest_audit_revision() {
  return number_in(
      database_.run("SELECT max(revision) FROM " + qualified(name_, kAuditTable.name)).row.at(0));
}

bool Schema::has_keys(const std::string& ns) {
  const std::string sql =
      "SELECT FROM " + qualified(name_, kKeysTable.name) + " WHERE namespace = $1 LIMIT 1";
  return database_.run(sql, {ns}, limits::kExportScanTimeout).count > 0;
}

void Schema::keep_keys(const RowList& ids) {
  if (!std::exchange(has_kept_keys_, true))
    database_.run("CREATE TEMPORARY TABLE kept_keys (key_sha256 bytea PRIMARY KEY)");
  database_.run(
      "INSERT INTO pg_temp.kept_keys SELECT * FROM json_to_recordset($1::json) AS given(key_sha256 bytea)",
      {ids.json()});
}

void Schema::remove_other_keys(const std::string& ns) {
  std::string sql = "DELETE FROM " + qualified(name_, kKeysTable.name) + " AS stored WHERE namespace = $1";
  if (has_kept_keys_) {
    // The temporary table has no statistics otherwise.
    database_.run("ANALYZE pg_temp.kept_keys", {}, limits::kExportScanTimeout);
    sql +=
        " AND NOT EXISTS (SELECT FROM pg_temp.kept_keys AS kept WHERE kept.key_sha256 = stored.key_sha256)";
  }
  changed_[kKeysTable.name].deleted += database_.run(sql, {ns}, limits::kExportScanTimeout).count;
  if (std::exchange(has_kept_keys_, false)) database_.run("DROP TABLE pg_temp.kept_keys");
}

}  // namespace patronus::ctl::postgres
