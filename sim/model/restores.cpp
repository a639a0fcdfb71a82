// What the restore of a snapshot does in a running cluster (deploy/docs/reference/backups.md).
#include <string>
#include <tuple>

#include "sim/model/closed_access.h"
#include "sim/model/model.h"
#include "sim/model/ownership.h"

namespace patronus::sim::model {

// What is equal keeps its revisions. Watches don't get these changes, but begin again.
void Model::restore(const LogEntry& entry, Execution& run) const {
  const Moment& snapshot = at(entry.restored);
  const auto is_restored = [&](const std::string& space) {
    return !entry.restored_spaces || entry.restored_spaces->contains(space);
  };
  for (const auto& [space, saved] : snapshot.state->spaces) {
    if (!is_restored(space)) continue;
    // For its history, that is like a clearing.
    if (entry.restored_spaces) run.done.clearings.emplace(space, run.revision);
    Keys restored;
    for (auto [name, key] : saved) {
      if (key.lease != 0 && !run.state.leases.contains(key.lease)) continue;
      if (key.expires_ms != 0) key.expires_ms += run.lease_ms - snapshot.lease_ms;
      bool has_expiry = key.expires_ms != 0;
      for (Element& field : key.elements) {
        if (field.expires_ms != 0) field.expires_ms += entry.restore_began_ms - snapshot.lease_ms;
        has_expiry = has_expiry || field.expires_ms != 0;
      }
      const Key* now = run.find(space, name);
      const auto content = [](const Key& stored) {
        return std::tie(stored.value, stored.type, stored.expires_ms, stored.lease, stored.elements,
                        stored.added, stored.last_id, stored.groups);
      };
      const bool is_equal = now != nullptr && content(*now) == content(key) && !has_expiry;
      restored[name] = is_equal ? *now : run.put(space, name, key);
    }
    run.state.spaces.at(space) = restored;
  }
  std::erase_if(run.done.changes, [&](const Change& change) { return is_restored(change.space); });
  // Keys whose application or settings were removed are as private as before, and their grants stay revoked.
  for (const auto& [space, keys] : run.state.spaces) {
    if (!is_restored(space) || run.state.settings.contains(space) || !owner_of(run.state, space).empty())
      continue;
    const bool had_settings = snapshot.state->settings.contains(space);
    if (!had_settings && (keys.empty() || snapshot.state->setting(space, "private") != Json(true))) continue;
    const Json saved = had_settings ? with(snapshot.state->settings.at(space).fields, {{"grants", List()}})
                                    : object({{"private", true}});
    const Closure* closure = closure_of(run.state, space);
    if (closure != nullptr && is_bare(saved) && saved.get("eviction") == Json()) continue;
    run.put_row(run.state.settings, space,
                with(saved, {{"private", closure != nullptr || flag_of(saved, "private")},
                             {"earlier_tokens", closure != nullptr && closure->admits_earlier_tokens}}));
  }
  if (entry.restored_spaces) return;
  for (const auto table : {&State::sites, &State::policies}) {
    Rows& rows = run.state.*table;
    const Rows& saved = (*snapshot.state).*table;
    std::erase_if(rows, [&](const auto& row) { return !saved.contains(row.first); });
    for (auto [id, row] : saved) {
      // A probe key that was replaced stays replaced.
      const int64_t generation = rows.contains(id) ? number_of(rows.at(id).fields, "key_generation") : 0;
      if (generation > number_of(row.fields, "key_generation"))
        row.fields = with(row.fields, {{"key_generation", generation}});
      if (table == &State::sites && !rows.contains(id) && run.state.is_closed)
        row.fields = with(row.fields, {{"key_generation", 100'000'000 + run.revision % 800'000'000}});
      if (!rows.contains(id) || rows.at(id).fields != row.fields) run.put_row(rows, id, row.fields);
    }
  }
}

// A removed application returns in an entry after its keys, with one new token.
void Model::restore_application(const LogEntry& entry, Execution& run) const {
  const std::string& name = entry.added_application;
  // The entry was refused, or repeats an earlier one.
  if (entry.chosen_number == 0 || run.state.tokens.contains(entry.chosen_id)) return;
  const Json& saved = at(last_restored_).state->applications.at(name).fields;
  Json token = object({{"name", name},
                       {"role", "operator"},
                       {"namespaces", List()},
                       {"created_by", entry.creator},
                       {"created_ms", entry.chosen_number}});
  if (flag_of(saved, "redis")) token = with(token, {{"redis_namespace", name}});
  if (!text_of(saved, "etcd_namespace").empty())
    token = with(token, {{"etcd_namespace", saved.get("etcd_namespace")}});
  if (!is_limited(token)) token = with(token, {{"namespaces", List{Json(name)}}});
  run.put_row(run.state.applications, name, saved);
  run.put_row(run.state.tokens, entry.chosen_id, token);
  run.done.audit.push_back({run.revision, entry.creator, "app.add", name, anything(), run.wall_ms});
}

}  // namespace patronus::sim::model
