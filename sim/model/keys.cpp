// Keys over HTTP (deploy/docs/reference/http-api.md).
#include <compare>

#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

Json key_revisions(const std::string& name, const Key& key) {
  return object({{"key", name},
                 {"create_revision", key.created},
                 {"mod_revision", key.modified},
                 {"version", key.version}});
}

int64_t fencing_token_of(const State& state, const std::string& lock) {
  return state.locks.contains(lock) ? state.locks.at(lock).fencing_token : 0;
}

// The key that a put describes.
Key new_key(const Execution& run, std::string value, std::string type, int64_t ttl_seconds,
            const std::string& lease) {
  if (!lease.empty() && !run.state.leases.contains(lease_number(lease))) refuse(404, "lease_not_found");
  return {std::move(value), std::move(type), ttl_seconds == 0 ? 0 : run.lease_ms + ttl_seconds * 1000,
          lease_number(lease)};
}

void check_write_conditions(const Execution& run) {
  if (run.has_arg("lock") && fencing_token_of(run.state, run.arg("lock")) != run.number_arg("fencing_token"))
    refuse(412, "lock_not_held");
  const Key* key = run.find(run.arg("namespace"), run.arg("key"));
  const int64_t modified = key == nullptr ? 0 : key->modified;
  const bool is_unmet = (run.has_arg("If-Match") && run.number_arg("If-Match") != modified) ||
                        (run.has_arg("If-None-Match") && key != nullptr);
  if (is_unmet)
    refuse(412, "precondition_failed", run.has_arg("lock") || run.has_arg("lease") ? 0 : modified);
}

Response put_key(Execution& run) {
  check_write_conditions(run);
  const std::string type = run.has_arg("Content-Type") ? run.arg("Content-Type") : kUntyped;
  const Key& key =
      run.put(run.arg("namespace"), run.arg("key"),
              new_key(run, run.request.body.to_str(), type, run.number_arg("ttl_seconds"), run.arg("lease")));
  return {key.version == 1 ? 201 : 200, key_revisions(run.arg("key"), key), key.modified};
}

Response delete_key(Execution& run) {
  check_write_conditions(run);
  if (!run.erase(run.arg("namespace"), run.arg("key"))) refuse(404, "key_not_found");
  return {204};
}

// The byte 0xff is the generator's only way to write a value that isn't UTF-8.
Json with_http_value(const Json& item, const std::string& bytes) {
  return with(item, {{!bytes.contains('\xff') ? "value" : "value_base64", bytes}});
}

Keys keys_to_read(const Execution& run) {
  if (run.number_arg("revision") > run.revision) refuse(400, "future_revision");
  std::optional<Keys> keys = run.keys_at(run.arg("namespace"), run.number_arg("revision"));
  if (!keys) refuse(410, "compacted");
  return std::move(*keys);
}

Response get_key(Execution& run) {
  const Keys keys = keys_to_read(run);
  if (!keys.contains(run.arg("key"))) refuse(404, "key_not_found");
  const Key* key = &keys.at(run.arg("key"));
  const bool has_long_value = key->is_long() && run.is_present(run.arg("namespace"), run.arg("key"), *key);
  if (key->is_long() && !has_long_value && !run.has_arg("meta")) refuse(410, "compacted");
  if (run.number_arg("If-None-Match") == key->modified) return {304, {}, key->modified};
  const bool is_collection = key->kind() != "string";
  const std::string type = key->is_long() ? kUntyped : key->type;
  if (!run.has_arg("meta") && !is_collection)
    return {200, object({{"content_type", type}, {"value", key->bytes()}}), key->modified};
  // A key has at least a second left, also one of an earlier revision that has expired since.
  Json ttl = key->expires_ms == 0 ? Json() : run.time_left(key->expires_ms, 1000, 999);
  for (const char* bound : {"(least)", "(most)"}) {
    if (key->expires_ms != 0 && number_of(ttl, bound) == 0) ttl = with(ttl, {{bound, 1}});
  }
  const Json lease = key->lease == 0 ? Json() : Json(lease_text(key->lease));
  Json item = with(http_item(run.arg("key"), *key), {{"ttl_seconds", ttl}, {"lease", lease}});
  if (has_long_value) item = with_http_value(item, key->bytes());
  if (is_collection) item = with(item, {{"elements", anything()}, {"cursor", Json()}});
  return {200, item, key->modified};
}

Response list_keys(Execution& run) {
  std::vector<std::pair<std::string, Json>> items;
  for (const auto& [name, key] : keys_to_read(run)) {
    if (name.starts_with(run.arg("prefix")))
      items.emplace_back(name, http_item(name, key, !run.has_arg("keys_only")));
  }
  const int64_t revision = run.has_arg("revision") ? run.number_arg("revision") : run.revision;
  return {200, with(run.page(items), {{"revision", revision}})};
}

bool batch_comparison_holds(const Execution& run, const Json& compare) {
  const std::string target = text_of(compare, "target");
  const std::string op = text_of(compare, "op");
  const Key* key = target == "lock" ? nullptr : run.find(run.arg("namespace"), text_of(compare, "key"));
  if (target == "value" && key == nullptr) return op == "!=";
  const int64_t operand = number_of(compare, "value");
  const Key found = key == nullptr ? Key() : *key;
  const std::strong_ordering order = target == "value"     ? found.value <=> text_of(compare, "value")
                                     : target == "exists"  ? (key != nullptr) <=> flag_of(compare, "value")
                                     : target == "version" ? found.version <=> operand
                                     : target == "lock"
                                         ? fencing_token_of(run.state, text_of(compare, "key")) <=> operand
                                         : found.modified <=> operand;
  return op == "<" ? std::is_lt(order) : op == ">" ? std::is_gt(order) : std::is_eq(order) == (op == "=");
}

Json run_batch_step(Execution& run, const Json& step) {
  const std::string space = run.arg("namespace");
  const std::string op = text_of(step, "op");
  const std::string name = text_of(step, "key");
  if (op == "put") {
    const std::string type =
        has(step, "content_type") ? text_of(step, "content_type") : "text/plain; charset=utf-8";
    const Key key =
        new_key(run, text_of(step, "value"), type, number_of(step, "ttl_seconds"), text_of(step, "lease"));
    return with(key_revisions(name, run.put(space, name, key)), {{"op", op}});
  }
  if (op == "get") {
    const Key* key = run.find(space, name);
    Json item = key == nullptr ? object({{"key", name}}) : http_item(name, *key);
    item.get<picojson::object>().erase("size");
    return with(item, {{"op", op}, {"found", key != nullptr}});
  }
  int deleted = 0;
  for (const auto& [other, key] : Keys(run.state.spaces.at(space))) {
    if (op == "delete" ? other == name : other.starts_with(name)) deleted += run.erase(space, other) ? 1 : 0;
  }
  return object({{"op", op}, {"key", name}, {"deleted", deleted}});
}

Response run_batch(Execution& run) {
  const Json& batch = run.request.body;
  bool succeeded = true;
  for (const Json& compare : list_of(batch, "compare")) {
    if (batch_comparison_holds(run, compare)) continue;
    if (!has(batch, "else") && text_of(compare, "target") == "lock") refuse(412, "lock_not_held");
    if (!has(batch, "else")) refuse(409, "compare_failed");
    succeeded = false;
  }
  List results;
  for (const Json& step : list_of(batch, succeeded ? "then" : "else"))
    results.push_back(run_batch_step(run, step));
  return {200, object({{"succeeded", succeeded}, {"revision", run.revision}, {"results", results}})};
}

constexpr Operation kKeyOperations[] = {
    {"PUT /api/v1/state/{namespace}/{key}", put_key},
    {"DELETE /api/v1/state/{namespace}/{key}", delete_key},
    {"GET /api/v1/state/{namespace}/{key}", get_key},
    {"GET /api/v1/state/{namespace}", list_keys},
    {"POST /api/v1/state/{namespace}/batch", run_batch},
};

}  // namespace

Json http_item(const std::string& name, const Key& key, bool with_value) {
  Json item = with(key_revisions(name, key), {{"content_type", key.type}});
  if (key.kind() != "string") return with(item, {{"type", key.kind()}, {"size", key.elements.size()}});
  if (key.is_long()) return with(item, {{"type", "string"}, {"size", key.bytes().size()}});
  return with_value ? with_http_value(item, key.value) : item;
}

std::span<const Operation> key_operations() { return kKeyOperations; }

}  // namespace patronus::sim::model
