// The SD-WAN's tables as other programs read them in SQL.
#include "core/state/sdwan/tables.h"
#include "io/base/time_text.h"
#include "io/storage/sdwan/storage.h"

namespace patronus::sdwan {
namespace {

int64_t integer(uint64_t value) { return static_cast<int64_t>(value); }
double thousandth(uint32_t value) { return value / 1000.0; }

sqlite::Value time_or_null(int64_t unix_ms) {
  if (unix_ms == 0) return std::monostate{};
  return rfc3339(unix_ms);
}

template <typename Number>
sqlite::Value or_null(const std::optional<Number>& value, double per_unit) {
  if (!value) return std::monostate{};
  return *value / per_unit;
}

std::string preference_name(PathPreference prefer) {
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
  return {};
}

std::string status_name(PathStatus status) {
  switch (status) {
    case PathStatus::kUp:
      return "up";
    case PathStatus::kDegraded:
      return "degraded";
    case PathStatus::kDown:
      return "down";
  }
  return {};
}

Columns columns_of(const Site& site) {
  return {site.id,
          site.fields.name,
          integer(site.fields.key_generation),
          rfc3339(site.created_wall_ms),
          integer(site.create_revision.value),
          integer(site.mod_revision.value),
          integer(site.version)};
}

Columns columns_of(const Site& site, size_t position) {
  const SiteEndpoint& endpoint = site.fields.endpoints[position];
  return {site.id,
          endpoint.address,
          integer(position),
          endpoint.interface_type,
          static_cast<double>(endpoint.cost_or_zero()) / 1e6,
          std::monostate{},
          std::monostate{},
          std::monostate{}};
}

void add_state(Columns& endpoint, const EndpointState& state) {
  endpoint[5] = int64_t{state.reachable};
  endpoint[6] = time_or_null(state.since_wall_ms);
  endpoint[7] = time_or_null(state.seen_wall_ms);
}

Columns columns_of(const Policy& policy) {
  const PolicyFields& fields = policy.fields;
  return {policy.id,
          fields.name,
          int64_t{fields.enabled},
          fields.source_site,
          fields.destination_site,
          preference_name(fields.prefer),
          or_null(fields.max_latency_us, 1000.0),
          or_null(fields.max_jitter_us, 1000.0),
          or_null(fields.max_loss_ppm, 10'000.0),
          rfc3339(policy.created_wall_ms),
          integer(policy.create_revision.value),
          integer(policy.mod_revision.value),
          integer(policy.version)};
}

Columns columns_of(const PathState& path) {
  const PathVerdict& verdict = path.verdict;
  return {path_id(verdict.key),           verdict.key.source_site,          verdict.key.source_endpoint,
          verdict.key.destination_site,   verdict.key.destination_endpoint, status_name(verdict.status),
          thousandth(verdict.latency_us), thousandth(verdict.jitter_us),    verdict.loss_ppm / 10'000.0,
          int64_t{verdict.score},         rfc3339(path.since_wall_ms)};
}

template <typename Table>
std::optional<std::vector<Columns>> row_of(std::string_view key, std::string_view value, const FindRow&) {
  const auto row = Table::decode(key, value);
  if (!row) return std::nullopt;
  if constexpr (std::is_same_v<Table, PathTable>) {
    if (row->second->verdict.key != row->first) return std::nullopt;
    return std::vector<Columns>{columns_of(*row->second)};
  } else {
    return std::vector<Columns>{columns_of(row->second)};
  }
}

std::optional<std::vector<Columns>> endpoints_of(std::string_view key, std::string_view value,
                                                 const FindRow& find) {
  const std::optional<Site> site = decode_site_row(key, value);
  if (!site) return std::nullopt;
  std::vector<Columns> rows;
  for (const SiteEndpoint& endpoint : site->fields.endpoints) {
    rows.push_back(columns_of(*site, rows.size()));
    const std::string state_key = EndpointTable::key_of({site->id, endpoint.address});
    const std::optional<std::string> stored = find(state_key);
    if (!stored) continue;
    const auto state = EndpointTable::decode(state_key, *stored);
    if (!state) return std::nullopt;
    add_state(rows.back(), state->second);
  }
  return rows;
}

sqlite::Value id_of_path(std::string_view key) {
  PathKey path;
  read_name(key.substr(1), path);
  return path_id(path);
}

constexpr SqlTable kSqlTables[] = {
    {.name = "sites",
     .column_count = 7,
     .columns =
         R"(id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, key_generation INTEGER NOT NULL, created_at TEXT NOT NULL,
  create_revision INTEGER NOT NULL, mod_revision INTEGER NOT NULL, version INTEGER NOT NULL)",
     .source = RowKind::kSite,
     .rows_of = row_of<SiteTable>},
    {.name = "endpoints",
     .column_count = 8,
     .columns =
         R"sql(site_id TEXT NOT NULL, address TEXT NOT NULL, position INTEGER NOT NULL, interface_type TEXT NOT NULL,
  cost_per_gb REAL NOT NULL, reachable INTEGER, since TEXT, last_seen TEXT, PRIMARY KEY(site_id, address))sql",
     .source = RowKind::kSite,
     .rows_of = endpoints_of,
     .joined = RowKind::kEndpointState},
    {.name = "policies",
     .column_count = 13,
     .columns =
         R"(id TEXT PRIMARY KEY, name TEXT NOT NULL UNIQUE, enabled INTEGER NOT NULL, source_site TEXT NOT NULL,
  destination_site TEXT NOT NULL, prefer TEXT NOT NULL, max_latency_ms REAL, max_jitter_ms REAL, max_packet_loss_pct REAL,
  created_at TEXT NOT NULL, create_revision INTEGER NOT NULL, mod_revision INTEGER NOT NULL, version INTEGER NOT NULL)",
     .source = RowKind::kPolicy,
     .rows_of = row_of<PolicyTable>},
    {.name = "paths",
     .column_count = 11,
     .columns = R"(id TEXT PRIMARY KEY, source_site TEXT NOT NULL, source_endpoint TEXT NOT NULL,
  destination_site TEXT NOT NULL, destination_endpoint TEXT NOT NULL, status TEXT NOT NULL, latency_ms REAL NOT NULL,
  jitter_ms REAL NOT NULL, packet_loss_pct REAL NOT NULL, score INTEGER NOT NULL, since TEXT NOT NULL)",
     .source = RowKind::kPathState,
     .rows_of = row_of<PathTable>,
     .first_column_of = id_of_path}};

}  // namespace

std::span<const SqlTable> sql_tables() { return kSqlTables; }

}  // namespace patronus::sdwan
