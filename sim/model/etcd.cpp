// etcd's API (deploy/docs/reference/etcd.md). Keys and values are plain here, and base64 only on the wire.
#include <algorithm>
#include <compare>

#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

std::string etcd_space(const Execution& run) { return *spaces_of(run.request).begin(); }

Numbering numbering_of(const Execution& run) { return run.state.numbering(etcd_space(run)); }

// With the revisions and leases that clients see.
Keys shown_keys(const Execution& run) {
  return numbering_of(run).shown(run.state.spaces.at(etcd_space(run)));
}

// As protobuf's JSON: numbers are texts, and what has its default is left out.
Json message(std::initializer_list<Field> fields) {
  Json result = object();
  for (const auto& [name, value] : fields) {
    const bool is_empty_list = value.is<List>() && value.get<List>().empty();
    if (is_empty_list || !value.evaluate_as_boolean()) continue;
    result = with(result, {{name, value.is<int64_t>() ? Json(value.to_str()) : value}});
  }
  return result;
}

Json with_header(const Execution& run, Json response) {
  return with(std::move(response),
              {{"header", message({{"revision", numbering_of(run).shown(run.revision)}})}});
}

[[noreturn]] void refuse_like_etcd(int status, int code, const std::string& text) {
  throw Refusal{{status, object({{"code", code}, {"message", "etcdserver: " + text}})}};
}

std::vector<std::pair<std::string, Key>> keys_in_range(const Keys& all, const Json& request) {
  std::vector<std::pair<std::string, Key>> keys;
  for (const auto& [name, key] : all) {
    if (is_in_range(request, name)) keys.emplace_back(name, key);
  }
  return keys;
}

Keys etcd_keys_to_read(const Execution& run, const Json& request) {
  const int64_t index = numbering_of(run).index_of(number_of(request, "revision"));
  if (index > run.revision) refuse_like_etcd(400, 11, "mvcc: required revision is a future revision");
  std::optional<Keys> keys = run.keys_at(etcd_space(run), index);
  if (!keys) refuse_like_etcd(400, 11, "mvcc: required revision has been compacted");
  return std::move(*keys);
}

Json etcd_range(const Execution& run, const Json& request) {
  auto keys = keys_in_range(numbering_of(run).shown(etcd_keys_to_read(run, request)), request);
  const size_t count = keys.size();
  if (flag_of(request, "count_only")) return message({{"count", count}});
  const auto is_outside = [&](const std::string& what, int64_t revision) {
    const int64_t most = number_of(request, "max_" + what);
    return revision < number_of(request, "min_" + what) || (most != 0 && revision > most);
  };
  std::erase_if(keys, [&](const auto& entry) {
    return is_outside("mod_revision", entry.second.modified) ||
           is_outside("create_revision", entry.second.created);
  });
  const auto rank =
      [target = text_of(request, "sort_target")](const auto& entry) -> std::pair<int64_t, std::string> {
    if (target == "VERSION") return {entry.second.version, ""};
    if (target == "CREATE") return {entry.second.created, ""};
    if (target == "MOD") return {entry.second.modified, ""};
    return {0, target == "VALUE" ? entry.second.value : entry.first};
  };
  const bool descends = text_of(request, "sort_order") == "DESCEND";
  std::stable_sort(keys.begin(), keys.end(), [&](const auto& a, const auto& b) {
    return descends ? rank(b) < rank(a) : rank(a) < rank(b);
  });
  const auto limit = static_cast<size_t>(number_of(request, "limit"));
  const bool has_more = limit != 0 && keys.size() > limit;
  if (has_more) keys.resize(limit);
  List items;
  for (const auto& [name, key] : keys) items.push_back(etcd_item(name, key, !flag_of(request, "keys_only")));
  return message({{"kvs", items}, {"more", has_more}, {"count", count}});
}

// Outside a transaction, a read of one key has the bytes of a long string.
Json whole_etcd_range(const Execution& run, const Json& request) {
  Json response = etcd_range(run, request);
  const std::string name = text_of(request, "key");
  const Keys keys = etcd_keys_to_read(run, request);
  if (!text_of(request, "range_end").empty() || flag_of(request, "keys_only") || !has(response, "kvs") ||
      !keys.at(name).is_long())
    return response;
  if (!run.is_present(etcd_space(run), name, keys.at(name)))
    refuse_like_etcd(400, 11, "mvcc: required revision has been compacted");
  const Json item =
      with(etcd_item(name, numbering_of(run).shown(keys.at(name))), {{"value", keys.at(name).bytes()}});
  return with(response, {{"kvs", to_json(List{item})}});
}

Json etcd_put(Execution& run, const Json& request) {
  const std::string name = text_of(request, "key");
  Key key{.value = text_of(request, "value"),
          .lease = numbering_of(run).stored_lease(number_of(request, "lease"))};
  if (key.lease != 0 && !run.state.leases.contains(key.lease))
    refuse_like_etcd(404, 5, "requested lease not found");
  const Key* old = run.find(etcd_space(run), name);
  if (old == nullptr && (flag_of(request, "ignore_value") || flag_of(request, "ignore_lease")))
    refuse_like_etcd(400, 3, "key not found");
  if (flag_of(request, "ignore_value")) {
    std::tie(key.value, key.type, key.elements, key.added, key.last_id, key.groups) =
        std::tie(old->value, old->type, old->elements, old->added, old->last_id, old->groups);
  }
  if (flag_of(request, "ignore_lease"))
    std::tie(key.lease, key.expires_ms) = std::tie(old->lease, old->expires_ms);
  Json response = old != nullptr && flag_of(request, "prev_kv")
                      ? message({{"prev_kv", etcd_item(name, numbering_of(run).shown(*old))}})
                      : object();
  run.put(etcd_space(run), name, key);
  return response;
}

Json etcd_delete(Execution& run, const Json& request) {
  List old;
  for (const auto& [name, key] : keys_in_range(shown_keys(run), request)) {
    old.push_back(etcd_item(name, key));
    run.erase(etcd_space(run), name);
  }
  return message({{"deleted", old.size()}, {"prev_kvs", flag_of(request, "prev_kv") ? old : List()}});
}

bool etcd_comparison_holds(const Keys& all, const Json& compare) {
  const std::string target = text_of(compare, "target");
  const std::string result = text_of(compare, "result");
  const auto holds = [&](const Key& key) {
    const std::strong_ordering order = target == "VALUE" ? key.value <=> text_of(compare, "value")
                                       : target == "CREATE"
                                           ? key.created <=> number_of(compare, "create_revision")
                                       : target == "MOD" ? key.modified <=> number_of(compare, "mod_revision")
                                       : target == "LEASE" ? key.lease <=> number_of(compare, "lease")
                                                           : key.version <=> number_of(compare, "version");
    if (result == "GREATER") return std::is_gt(order);
    return result == "LESS" ? std::is_lt(order) : std::is_eq(order) == (result == "EQUAL");
  };
  const auto keys = keys_in_range(all, compare);
  if (keys.empty()) return target != "VALUE" && holds(Key());
  return std::all_of(keys.begin(), keys.end(), [&](const auto& entry) { return holds(entry.second); });
}

// All comparisons, also those of inner transactions, see the state from `before`.
Json etcd_txn(Execution& run, const Json& request, const Keys& before) {
  const List& compares = list_of(request, "compare");
  const bool succeeded = std::all_of(compares.begin(), compares.end(), [&](const Json& comparison) {
    return etcd_comparison_holds(before, comparison);
  });
  List responses;
  for (const Json& step : list_of(request, succeeded ? "success" : "failure")) {
    const auto& [kind, inner] = *step.get<picojson::object>().begin();
    const Json response = kind == "request_txn"   ? with(etcd_txn(run, inner, before), {{"header", object()}})
                          : kind == "request_put" ? with_header(run, etcd_put(run, inner))
                          : kind == "request_range" ? with_header(run, etcd_range(run, inner))
                                                    : with_header(run, etcd_delete(run, inner));
    responses.push_back(object({{"response" + kind.substr(kind.find('_')), response}}));
  }
  return message({{"succeeded", succeeded}, {"responses", responses}});
}

Response etcd_grant(Execution& run) {
  const int64_t wished = number_of(run.request.body, "ID");
  const int64_t id = wished != 0 ? wished : lease_number(run.chosen_id);
  const int64_t seconds = std::max<int64_t>(number_of(run.request.body, "TTL"), 1);
  const int64_t stored = numbering_of(run).stored_lease(id);
  if (run.state.leases.contains(stored)) refuse_like_etcd(412, 9, "lease already exists");
  run.start_lease(stored, seconds * 1000);
  return {200, with_header(run, message({{"ID", id}, {"TTL", seconds}}))};
}

Response etcd_revoke(Execution& run) {
  const int64_t id = numbering_of(run).stored_lease(number_of(run.request.body, "ID"));
  if (!run.state.leases.contains(id)) refuse_like_etcd(404, 5, "requested lease not found");
  run.check_scope(id, true);
  run.audit_if_forced(id, "lease.revoke", lease_text(id));
  run.end_lease(id);
  return {200, with_header(run, object())};
}

Response etcd_keep_alive(Execution& run) {
  const int64_t shown_id = number_of(run.request.body, "ID");
  const int64_t id = numbering_of(run).stored_lease(shown_id);
  const auto lease = run.state.leases.find(id);
  if (lease != run.state.leases.end()) {
    run.check_scope(id, false);
    lease->second.expires_ms = run.lease_ms + lease->second.ttl_ms;
  }
  return {.later = [id,
                    head = with_header(run, message({{"ID", shown_id}}))](const State& state) -> Response {
    if (!state.leases.contains(id)) return {200, object({{"result", head}})};
    return {200,
            object({{"result", with(head, {{"TTL", std::to_string(state.leases.at(id).ttl_ms / 1000)}})}})};
  }};
}

Response etcd_time_to_live(Execution& run) {
  const int64_t shown_id = number_of(run.request.body, "ID");
  const int64_t id = numbering_of(run).stored_lease(shown_id);
  if (!run.state.leases.contains(id))
    return {200, with_header(run, message({{"ID", shown_id}, {"TTL", -1}}))};
  List keys;
  for (const auto& [name, key] : run.state.spaces.at(etcd_space(run))) {
    if (key.lease == id && flag_of(run.request.body, "keys")) keys.emplace_back(name);
  }
  const Lease& lease = run.state.leases.at(id);
  const Json left = run.time_left(lease.expires_ms, 1000, 0);
  return {
      200,
      with_header(
          run,
          message({{"ID", shown_id}, {"TTL", left}, {"grantedTTL", lease.ttl_ms / 1000}, {"keys", keys}}))};
}

Json etcd_compact(Execution& run, const Json& request) {
  const int64_t index = numbering_of(run).index_of(number_of(request, "revision"));
  const int64_t oldest = run.state.usage.at(etcd_space(run)).oldest;
  if (index > run.revision - (run.is_entry ? 1 : 0))
    refuse_like_etcd(400, 11, "mvcc: required revision is a future revision");
  // An entry begins with expiries, whose changes can push the revision out of a full history.
  const bool was_pushed_out =
      run.chosen_number == 1 && run.usage_afterwards->at(etcd_space(run)).oldest > index;
  if (index < oldest || (index == oldest && run.chosen_number == 1) || was_pushed_out)
    refuse_like_etcd(400, 11, "mvcc: required revision has been compacted");
  if (!run.is_entry) refuse(500, "a compaction needs an entry");
  run.done.compactions[{etcd_space(run), run.revision}] = index;
  return object();
}

[[noreturn]] void refuse_election(const std::string& text) {
  throw Refusal{{409, object({{"code", 2}, {"message", "election: " + text}})}};
}

bool is_etcd_leader(const Execution& run, const Json& leader) {
  const Key* key = run.find(etcd_space(run), text_of(leader, "key"));
  return (key == nullptr ? 0 : numbering_of(run).shown(key->created)) == number_of(leader, "rev");
}

Json etcd_proclaim(Execution& run, const Json& request) {
  if (!is_etcd_leader(run, request.get("leader"))) refuse_election("not leader");
  return etcd_put(run, with(request.get("leader"), {{"value", request.get("value")}}));
}

Json etcd_unlock(Execution& run, const Json& request) {
  run.erase(etcd_space(run), text_of(request, "key"));
  return object();
}

Json etcd_resign(Execution& run, const Json& request) {
  return is_etcd_leader(run, request.get("leader")) ? etcd_unlock(run, request.get("leader")) : object();
}

Json etcd_leader(Execution& run, const Json& request) {
  const std::string name = text_of(request, "name");
  const auto keys = keys_in_range(shown_keys(run), object({{"key", name + "/"}, {"range_end", name + "0"}}));
  if (keys.empty()) refuse_election("no leader");
  const auto oldest =
      std::ranges::min_element(keys, {}, [](const auto& entry) { return entry.second.created; });
  return message({{"kv", etcd_item(oldest->first, oldest->second)}});
}

template <auto kRun>
Response respond_like_etcd(Execution& run) {
  return {200, with_header(run, kRun(run, run.request.body))};
}

Json whole_etcd_txn(Execution& run, const Json& request) { return etcd_txn(run, request, shown_keys(run)); }

constexpr Operation kEtcdOperations[] = {
    {"POST /v3/kv/range", respond_like_etcd<whole_etcd_range>},
    {"POST /v3/kv/put", respond_like_etcd<etcd_put>},
    {"POST /v3/kv/deleterange", respond_like_etcd<etcd_delete>},
    {"POST /v3/kv/txn", respond_like_etcd<whole_etcd_txn>},
    {"POST /v3/kv/compaction", respond_like_etcd<etcd_compact>},
    {"POST /v3/lock/unlock", respond_like_etcd<etcd_unlock>},
    {"POST /v3/election/proclaim", respond_like_etcd<etcd_proclaim>},
    {"POST /v3/election/resign", respond_like_etcd<etcd_resign>},
    {"POST /v3/election/leader", respond_like_etcd<etcd_leader>},
    {"POST /v3/lease/grant", etcd_grant},
    {"POST /v3/lease/revoke", etcd_revoke},
    {"POST /v3/lease/keepalive", etcd_keep_alive},
    {"POST /v3/lease/timetolive", etcd_time_to_live},
};

}  // namespace

bool is_in_range(const Json& request, const std::string& key) {
  const std::string first = text_of(request, "key");
  const std::string end = text_of(request, "range_end");
  return end.empty() ? key == first : key >= first && (end == std::string(1, '\0') || key < end);
}

Json etcd_item(const std::string& name, const Key& key, bool with_value) {
  return message({{"key", name},
                  {"create_revision", key.created},
                  {"mod_revision", key.modified},
                  {"version", key.version},
                  {"lease", key.lease},
                  {"value", with_value ? key.value : ""}});
}

std::span<const Operation> etcd_operations() { return kEtcdOperations; }

}  // namespace patronus::sim::model
