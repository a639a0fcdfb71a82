#include "sim/model/state.h"

#include <algorithm>
#include <iomanip>
#include <sstream>
#include <utility>

#include "sim/world/violation.h"

namespace patronus::sim::model {
namespace {

void erase_keys(Execution& run, const auto& is_selected) {
  for (const auto& [space, keys] : run.state.spaces) {
    if (run.held.contains(space)) continue;
    for (auto at = keys.begin(); at != keys.end();) {
      const auto& [name, key] = *at++;
      if (is_selected(key)) run.erase(space, std::string(name));
    }
  }
}

}  // namespace

void refuse(int status, const char* code, int64_t etag) {
  const bool is_about_caller = status == 401 || status == 403;
  throw Refusal{{status, is_about_caller ? Json() : object({{"code", code}}), etag}};
}

int64_t Execution::number_arg(const std::string& name) const {
  std::string text = arg(name);
  std::erase(text, '"');
  return whole_number(text).value_or(0);
}

Json Execution::plan(Json (*prepare)(const State&, const Request&)) const {
  if (!is_entry) return prepare(state, request);
  std::optional<picojson::object> common;
  for (int64_t seen = began; seen < revision; ++seen) {
    try {
      const picojson::object prepared = prepare(state_at(seen), request).get<picojson::object>();
      if (!std::ranges::all_of(prepared, [&](const auto& field) {
            return !has(planned, field.first) || planned.get(field.first) == field.second;
          }))
        continue;
      if (!common) common = prepared;
      for (auto& [name, value] : *common) value = value == prepared.at(name) ? value : anything();
    } catch (const Refusal&) {
      continue;
    }
  }
  if (common) return Json(*common);
  throw Violation("model", describe(request) + " is in the log at revision " + std::to_string(revision) +
                               " as " + shown(planned) + ", which no state since revision " +
                               std::to_string(began) + " allows");
}

const Key* Execution::find(const std::string& space, const std::string& name) const {
  const Keys& keys = state.spaces.at(space);
  return keys.contains(name) ? &keys.at(name) : nullptr;
}

std::optional<Keys> Execution::keys_at(const std::string& space, int64_t at_revision) const {
  Keys keys = state.spaces.at(space);
  if (at_revision == 0) return keys;
  if (at_revision < state.usage.at(space).oldest) return std::nullopt;
  for (auto at = past.changes.rbegin(); at != past.changes.rend() && at->revision > at_revision; ++at) {
    if (at->space != space || at->revision > revision) continue;
    keys.erase(at->key);
    if (at->before) keys[at->key] = *at->before;
  }
  return keys;
}

const Key& Execution::put(const std::string& space, const std::string& name, Key key) {
  const Key* old = find(space, name);
  key.created = old == nullptr ? revision : old->created;
  key.modified = revision;
  key.version = old == nullptr ? 1 : old->version + 1;
  done.changes.push_back({revision, space, name, old == nullptr ? std::nullopt : std::optional(*old), key});
  return state.spaces.at(space)[name] = std::move(key);
}

bool Execution::erase(const std::string& space, const std::string& name) {
  const Key* old = find(space, name);
  if (old == nullptr) return false;
  done.changes.push_back({revision, space, name, *old, std::nullopt});
  state.spaces.at(space).erase(name);
  return true;
}

void Execution::put_row(Rows& rows, const std::string& id, Json fields) const {
  Row& row = rows[id];
  row = {std::move(fields), row.version == 0 ? revision : row.created, revision, row.version + 1};
}

void Execution::end_lease(int64_t id) {
  state.leases.erase(id);
  std::erase_if(state.locks, [&](const auto& lock) { return lock.second.lease == id; });
  erase_keys(*this, [&](const Key& key) { return key.lease == id; });
}

void Execution::expire(const std::set<int64_t>& overdue_leases) {
  for (const auto& [id, lease] : std::map(state.leases)) {
    if (lease.expires_ms <= lease_ms && !overdue_leases.contains(id)) end_lease(id);
  }
  erase_keys(*this, [&](const Key& key) {
    return (key.expires_ms != 0 && key.expires_ms <= lease_ms) ||
           (key.lease != 0 && !state.leases.contains(key.lease));
  });
  const auto has_ended = [&](const Element& field) {
    return field.expires_ms != 0 && field.expires_ms <= lease_ms;
  };
  erase_keys(*this, [&](const Key& key) {
    return key.kind() == "hash" && std::ranges::all_of(key.elements, has_ended);
  });
  for (const auto& [space, keys] : state.spaces) {
    for (const auto& [name, key] : keys) {
      if (held.contains(space) || std::ranges::none_of(key.elements, has_ended)) continue;
      Key shortened = key;
      std::erase_if(shortened.elements, has_ended);
      put(space, name, std::move(shortened));
    }
  }
}

void Execution::audit(std::string action, std::string object, Json detail) {
  done.audit.push_back(
      {revision, credential.principal, std::move(action), std::move(object), std::move(detail), wall_ms});
}

Json Execution::time_left(int64_t expires_ms, int64_t unit_ms, int64_t rounding_ms) const {
  const auto left = [&](int64_t now_ms) {
    return (std::max<int64_t>(expires_ms - now_ms, 0) + rounding_ms) / unit_ms;
  };
  return between(left(lease_ms + lag_ms), left(lease_ms));
}

Json Execution::page(const std::vector<std::pair<std::string, Json>>& items, size_t limit_max) const {
  const size_t limit =
      has_arg("limit") ? std::min(limit_max, static_cast<size_t>(number_arg("limit"))) : limit_max;
  List listed;
  for (const auto& [id, item] : items) {
    if (has_arg("_after") && id <= arg("_after")) continue;
    if (listed.size() == limit) return object({{"items", listed}, {"cursor", beginning_with("")}});
    listed.push_back(item);
  }
  return object({{"items", listed}, {"cursor", Json()}});
}

std::string lease_text(int64_t id) {
  std::ostringstream out;
  out << std::hex << std::setw(16) << std::setfill('0') << static_cast<uint64_t>(id);
  return out.str();
}

int64_t lease_number(const std::string& text) {
  return text.empty() ? 0 : static_cast<int64_t>(std::stoull(text, nullptr, 16));
}

}  // namespace patronus::sim::model
