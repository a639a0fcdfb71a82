#include "sim/world/files/tables.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>

#include "io/base/time_text.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr const char* kSqlNull = "NULL";

std::string fraction_text(double value) {
  std::array<char, 96> text{};
  (void)std::snprintf(text.data(), text.size(), "%.6f", value);
  return text.data();
}

std::string moment_if_any(int64_t unix_ms) { return unix_ms == 0 ? kSqlNull : rfc3339(unix_ms); }

template <typename Number>
std::string share_text(const std::optional<Number>& value, double whole) {
  return value ? fraction_text(*value / whole) : kSqlNull;
}

std::string table_line(const std::string& table, const std::vector<std::string>& columns) {
  std::string line = table;
  for (const std::string& column : columns) line += "|" + column;
  return line;
}

std::string whole_text(uint64_t value) { return std::to_string(value); }

// The documented columns, by name.
struct ReadableTable {
  const char* name;
  const char* columns;
};
constexpr ReadableTable kReadableTables[] = {
    {"sites", "id, name, key_generation, created_at, create_revision, mod_revision, version"},
    {"endpoints", "site_id, address, position, interface_type, cost_per_gb, reachable, since, last_seen"},
    {"policies",
     "id, name, enabled, source_site, destination_site, prefer, max_latency_ms, max_jitter_ms, "
     "max_packet_loss_pct, created_at, create_revision, mod_revision, version"},
    {"paths",
     "id, source_site, source_endpoint, destination_site, destination_endpoint, status, latency_ms, "
     "jitter_ms, packet_loss_pct, score, since"},
    {"audit", "revision, at, user_id, action, object, detail"},
};

const char* word_for(PathPreference prefer) {
  switch (prefer) {
    case PathPreference::kScore:
      return "score";
    case PathPreference::kLatency:
      return "latency";
    case PathPreference::kLoss:
      return "loss";
    case PathPreference::kCost:
      return "cost";
  }
  return "";
}

const char* word_for(PathStatus status) {
  switch (status) {
    case PathStatus::kUp:
      return "up";
    case PathStatus::kDegraded:
      return "degraded";
    case PathStatus::kDown:
      return "down";
  }
  return "";
}

void add_site(const Tables& tables, const Site& site, std::vector<std::string>& lines) {
  lines.push_back(table_line("sites", {site.id, site.fields.name, whole_text(site.fields.key_generation),
                                       rfc3339(site.created_wall_ms), whole_text(site.create_revision.value),
                                       whole_text(site.mod_revision.value), whole_text(site.version)}));
  for (size_t i = 0; i < site.fields.endpoints.size(); ++i) {
    const SiteEndpoint& endpoint = site.fields.endpoints[i];
    const EndpointState* state = tables.endpoint(site.id, endpoint.address);
    const bool is_known = state != nullptr;
    lines.push_back(
        table_line("endpoints", {site.id, endpoint.address, whole_text(i), endpoint.interface_type,
                                 fraction_text(static_cast<double>(endpoint.cost_or_zero()) / 1e6),
                                 is_known ? whole_text(state->reachable ? 1 : 0) : kSqlNull,
                                 is_known ? moment_if_any(state->since_wall_ms) : kSqlNull,
                                 is_known ? moment_if_any(state->seen_wall_ms) : kSqlNull}));
  }
}

}  // namespace

std::vector<std::string> readable_tables(const StateView& state) {
  const Tables& tables = state.tables();
  std::vector<std::string> lines;
  for (const auto& [id, site] : tables.sites()) add_site(tables, site, lines);
  for (const auto& [id, policy] : tables.policies()) {
    const PolicyFields& fields = policy.fields;
    lines.push_back(table_line(
        "policies", {id, fields.name, whole_text(fields.enabled ? 1 : 0), fields.source_site,
                     fields.destination_site, word_for(fields.prefer), share_text(fields.max_latency_us, 1e3),
                     share_text(fields.max_jitter_us, 1e3), share_text(fields.max_loss_ppm, 1e4),
                     rfc3339(policy.created_wall_ms), whole_text(policy.create_revision.value),
                     whole_text(policy.mod_revision.value), whole_text(policy.version)}));
  }
  for (const auto& [key, path] : tables.paths()) {
    if (!path) continue;
    const PathVerdict& verdict = path->verdict;
    lines.push_back(table_line(
        "paths", {path_id(key), key.source_site, key.source_endpoint, key.destination_site,
                  key.destination_endpoint, word_for(verdict.status), fraction_text(verdict.latency_us / 1e3),
                  fraction_text(verdict.jitter_us / 1e3), fraction_text(verdict.loss_ppm / 1e4),
                  whole_text(verdict.score), rfc3339(path->since_wall_ms)}));
  }
  for (const auto& [index, record] : state.audit()) {
    lines.push_back(table_line("audit", {whole_text(index.value), rfc3339(record.wall_ms), record.user,
                                         record.action, record.object, record.detail_text()}));
  }
  std::sort(lines.begin(), lines.end());
  return lines;
}

std::vector<std::string> readable_tables(sqlite3* database) {
  std::vector<std::string> lines;
  for (const auto& [table, columns] : kReadableTables) {
    const auto add = [&, &name = table](sqlite3_stmt* row) {
      std::vector<std::string> values;
      for (int i = 0; i < sqlite3_column_count(row); ++i) {
        if (sqlite3_column_type(row, i) == SQLITE_FLOAT) {
          values.push_back(fraction_text(sqlite3_column_double(row, i)));
          continue;
        }
        const auto* text = reinterpret_cast<const char*>(sqlite3_column_text(row, i));
        values.emplace_back(text == nullptr ? kSqlNull : text);
      }
      lines.push_back(table_line(name, values));
    };
    ask_database(database, std::string("SELECT ") + columns + " FROM " + table, add);
  }
  std::sort(lines.begin(), lines.end());
  return lines;
}

void ask_database(sqlite3* database, const std::string& sql, const std::function<void(sqlite3_stmt*)>& row) {
  sqlite3_stmt* statement = nullptr;
  int code = sqlite3_prepare_v2(database, sql.c_str(), -1, &statement, nullptr);
  while (code == SQLITE_OK || code == SQLITE_ROW) {
    code = sqlite3_step(statement);
    if (code == SQLITE_ROW) row(statement);
  }
  const std::string reason = code == SQLITE_DONE ? "" : sqlite3_errmsg(database);
  sqlite3_finalize(statement);
  if (!reason.empty()) throw Violation("files", "the database can't be asked " + sql + ": " + reason);
}

}  // namespace patronus::sim
