#include "io/programs/agents/postgres/tables.h"

#include <openssl/sha.h>

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/text.h"
#include "io/base/json/base64.h"
#include "io/base/json/members.h"
#include "io/base/json/writer.h"
#include "io/programs/agents/postgres/failure.h"

namespace patronus::ctl::postgres {
namespace {

constexpr Column kSiteColumns[] = {{"id", "text"},
                                   {"tags", "text[]"},
                                   {"latitude", "float8"},
                                   {"longitude", "float8"},
                                   {"name", "text"},
                                   {"status", "text"},
                                   {"last_seen", "timestamptz"},
                                   {"key_generation", "bigint"},
                                   {"created_at", "timestamptz"},
                                   {"create_revision", "bigint"},
                                   {"mod_revision", "bigint"},
                                   {"version", "bigint"},
                                   {"networks", "text[]"}};
constexpr Column kEndpointColumns[] = {
    {"site_id", "text"},         {"address", "text"},       {"position", "integer"},
    {"interface_type", "text"},  {"cost_per_gb", "float8"}, {"reachable", "boolean"},
    {"cost_unknown", "boolean"}, {"gateway", "text"},       {"interface", "text"}};
constexpr Column kPolicyColumns[] = {{"id", "text"},
                                     {"name", "text"},
                                     {"enabled", "boolean"},
                                     {"source_site", "text"},
                                     {"destination_site", "text"},
                                     {"prefer", "text"},
                                     {"max_latency_ms", "float8"},
                                     {"max_jitter_ms", "float8"},
                                     {"max_packet_loss_pct", "float8"},
                                     {"selected_path", "text"},
                                     {"created_at", "timestamptz"},
                                     {"create_revision", "bigint"},
                                     {"mod_revision", "bigint"},
                                     {"version", "bigint"},
                                     {"source_tag", "text"},
                                     {"networks", "text[]"},
                                     {"priority", "integer"}};
constexpr Column kPathColumns[] = {{"id", "text"},
                                   {"source_site", "text"},
                                   {"source_endpoint", "text"},
                                   {"destination_site", "text"},
                                   {"destination_endpoint", "text"},
                                   {"status", "text"},
                                   {"latency_ms", "float8"},
                                   {"jitter_ms", "float8"},
                                   {"packet_loss_pct", "float8"},
                                   {"score", "integer"},
                                   {"since", "timestamptz"}};
constexpr Column kUserColumns[] = {{"id", "text"},
                                   {"email", "text"},
                                   {"name", "text"},
                                   {"role", "text"},
                                   {"groups", "text[]"},
                                   {"disabled", "boolean"},
                                   {"created_at", "timestamptz"},
                                   {"mod_revision", "bigint"},
                                   {"invited_until", "timestamptz"},
                                   {"provider", "text"},
                                   {"factors", "text[]"},
                                   {"lacks_factor", "boolean"},
                                   {"username", "text"}};
constexpr Column kAuditColumns[] = {{"revision", "bigint"}, {"at", "timestamptz"}, {"user_id", "text"},
                                    {"action", "text"},     {"object", "text"},    {"detail", "text"}};
// A key may have 4,096 bytes, and an entry of a B-tree only 2,704. So the primary key has the key's hash.
constexpr Column kKeyColumns[] = {
    {"namespace", "text"},    {"key_sha256", "bytea"},       {"key", "text"},
    {"value", "text"},        {"key_bytes", "bytea"},        {"value_bytes", "bytea"},
    {"content_type", "text"}, {"create_revision", "bigint"}, {"mod_revision", "bigint"},
    {"version", "bigint"}};

void write_value(json::Writer& out, const picojson::value& value) {
  if (!value.is<std::string>()) {
    out.raw(value.serialize());
    return;
  }
  std::string text;
  for (const char c : value.get<std::string>())
    text += c == '\0' ? std::string_view("\uFFFD") : std::string_view(&c, 1);
  out.value(text);
}

void write_columns(json::Writer& out, std::span<const Column> columns, const picojson::value& item) {
  for (const Column& column : columns) {
    const std::string name(column.name);
    if (item.is<picojson::object>() && item.contains(name)) write_value(out.key(name), item.get(name));
  }
}

// In PostgreSQL's hex format.
std::string bytea_of(std::string_view bytes) { return "\\x" + hex_encoded(bytes); }

struct KeyBytes {
  std::string bytes;
  bool is_text = false;  // PostgreSQL can store it as text
};

// The API has the field `name` if the bytes are UTF-8, and NAME_base64 if not.
KeyBytes bytes_in(const picojson::value& item, const std::string& name) {
  const bool is_object = item.is<picojson::object>();
  if (is_object && item.get(name).is<std::string>()) {
    const auto& text = item.get(name).get<std::string>();
    return {text, !text.contains('\0')};
  }
  std::optional<std::string> bytes = json::base64_decode(json::text_of(item, name + "_base64"));
  if (!bytes) throw Failure::passing("the cluster sent an item without a " + name);
  return {std::move(*bytes), false};
}

void write_key_id(json::Writer& out, std::string_view ns, std::string_view key) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), hash.data());
  out.field("namespace", ns);
  out.field("key_sha256", bytea_of({reinterpret_cast<const char*>(hash.data()), hash.size()}));
}

void write_bytes(json::Writer& out, const std::string& name, const KeyBytes& content) {
  if (content.is_text) {
    out.field(name, content.bytes);
  } else {
    out.field(name + "_bytes", bytea_of(content.bytes));
  }
}

std::string quoted_name(std::string_view name) { return std::string("\"").append(name).append("\""); }

// `"a", "b"`, each name after the prefix.
std::string names_of(std::span<const Column> columns, std::string_view prefix = "") {
  return join(columns, ", ",
              [&](const Column& column) { return std::string(prefix) + quoted_name(column.name); });
}

std::string definitions_of(std::span<const Column> columns) {
  return join(columns, ", ",
              [](const Column& column) { return quoted_name(column.name) + " " + std::string(column.type); });
}

std::span<const Column> key_of(const ExportTable& table) { return table.columns.first(table.key_columns); }

// The rows of $1, under the name `given`.
std::string option_rows(std::span<const Column> columns) {
  return "json_to_recordset($1::json) AS given(" + definitions_of(columns) + ")";
}

std::string same_key(const ExportTable& table) {
  return "(" + names_of(key_of(table), "stored.") + ") = (" + names_of(key_of(table), "given.") + ")";
}

}  // namespace

const ExportTable kSitesTable{"sites", 1, kSiteColumns, {1}};
const ExportTable kEndpointsTable{"endpoints", 2, kEndpointColumns, {3}};
const ExportTable kPoliciesTable{"policies", 1, kPolicyColumns, {3}};
const ExportTable kPathsTable{"paths", 1, kPathColumns};
const ExportTable kUsersTable{"users", 1, kUserColumns, {4, 1}};
const ExportTable kAuditTable{"audit", 1, kAuditColumns};
const ExportTable kKeysTable{"keys", 2, kKeyColumns};

std::span<const ExportTable* const> export_tables() {
  static constexpr std::array kAll{&kSitesTable, &kEndpointsTable, &kPoliciesTable, &kPathsTable,
                                   &kUsersTable, &kAuditTable,     &kKeysTable};
  return kAll;
}

std::string row_of(const ExportTable& table, const picojson::value& item) {
  std::string row;
  json::Writer out(row);
  write_columns(out.begin_object(), table.columns, item);
  out.finish();
  return row;
}

std::vector<std::string> endpoint_rows_of(const picojson::value& site) {
  std::vector<std::string> rows;
  for (picojson::value endpoint : json::array_of(site, "endpoints")) {
    if (!endpoint.is<picojson::object>()) continue;
    endpoint.get<picojson::object>()["site_id"] = site.get("id");
    endpoint.get<picojson::object>()["position"] = picojson::value(static_cast<int64_t>(rows.size()));
    endpoint.get<picojson::object>().emplace("cost_unknown", picojson::value(false));
    rows.push_back(row_of(kEndpointsTable, endpoint));
  }
  return rows;
}

std::string key_row_of(std::string_view ns, const picojson::value& item) {
  constexpr size_t kPlainColumns = 4;  // the last ones, which are as in the API
  const KeyBytes key = bytes_in(item, "key");
  std::string row;
  json::Writer out(row);
  write_key_id(out.begin_object(), ns, key.bytes);
  write_bytes(out, "key", key);
  // A collection has no value.
  if (!item.contains("type")) write_bytes(out, "value", bytes_in(item, "value"));
  write_columns(out, kKeysTable.columns.last(kPlainColumns), item);
  out.finish();
  return row;
}

std::string key_id_of(std::string_view ns, const picojson::value& item) {
  std::string row;
  json::Writer out(row);
  write_key_id(out.begin_object(), ns, bytes_in(item, "key").bytes);
  out.finish();
  return row;
}

std::string qualified(std::string_view schema, std::string_view table) {
  return quoted_name(schema) + "." + quoted_name(table);
}

std::string create_sql(std::string_view schema, const ExportTable& table) {
  return "CREATE TABLE " + qualified(schema, table.name) + " (" + definitions_of(table.columns) +
         ", PRIMARY KEY (" + names_of(key_of(table)) + "))";
}

std::string upsert_sql(std::string_view schema, const ExportTable& table) {
  const std::string name = qualified(schema, table.name);
  const std::span<const Column> rest = table.columns.subspan(table.key_columns);
  return "INSERT INTO " + name + " (" + names_of(table.columns) + ") SELECT * FROM " +
         option_rows(table.columns) + " WHERE NOT EXISTS (SELECT FROM " + name + " AS stored WHERE " +
         same_key(table) + " AND (" + names_of(rest, "stored.") + ") IS NOT DISTINCT FROM (" +
         names_of(rest, "given.") + ")) ON CONFLICT (" + names_of(key_of(table)) + ") DO UPDATE SET (" +
         names_of(rest) + ") = ROW(" + names_of(rest, "excluded.") + ")";
}

std::string delete_sql(std::string_view schema, const ExportTable& table) {
  return "DELETE FROM " + qualified(schema, table.name) + " AS stored USING " + option_rows(key_of(table)) +
         " WHERE " + same_key(table);
}

// EXCEPT is never quadratic. A join may be, since PostgreSQL can't know how many rows $1 has.
std::string delete_others_sql(std::string_view schema, const ExportTable& table) {
  const std::string name = qualified(schema, table.name);
  const std::string key = names_of(key_of(table));
  return "DELETE FROM " + name + " WHERE (" + key + ") IN (SELECT " + key + " FROM " + name +
         " EXCEPT SELECT * FROM " + option_rows(key_of(table)) + ")";
}

}  // namespace patronus::ctl::postgres
