#include "sim/trials/etcd_model.h"

#include <algorithm>
#include <compare>
#include <utility>

#include "io/json/members.h"

namespace patronus::sim {
namespace {

// A field that is missing has its default, as in protobuf.
int64_t etcd_number(const picojson::value& message, const std::string& name) {
  return message.contains(name) ? message.get(name).get<int64_t>() : 0;
}
std::string etcd_text(const picojson::value& message, const std::string& name) {
  return message.contains(name) ? message.get(name).get<std::string>() : "";
}

// Responses have numbers as texts, and leave out what has its default.
void show_number(picojson::object& fields, const std::string& name, int64_t number) {
  if (number != 0) fields[name] = picojson::value(std::to_string(number));
}
void show_list(picojson::object& fields, const std::string& name, picojson::array&& list) {
  if (!list.empty()) fields[name] = picojson::value(std::move(list));
}

bool is_in_range(const picojson::value& request, const std::string& key) {
  const std::string first = etcd_text(request, "key");
  const std::string end = etcd_text(request, "range_end");
  if (end.empty()) return key == first;
  return key >= first && (end == std::string(1, '\0') || key < end);
}

// "request_put" and so on.
const std::string& kind_of_op(const picojson::value& op) { return op.get<picojson::object>().begin()->first; }

}  // namespace

EtcdModel::Answer EtcdModel::apply(const Json& op, uint64_t revision) {
  EtcdModel before = *this;
  revision_ = static_cast<int64_t>(revision);
  try {
    return {200, run(op, before)};
  } catch (const Refusal& refusal) {
    *this = std::move(before);
    return {refusal.status, {}};
  }
}

EtcdModel::Fields EtcdModel::run(const Json& op, const EtcdModel& before) {
  const std::string& kind = kind_of_op(op);
  if (kind == "request_range") return range(op.get(kind));
  if (kind == "request_put") return put(op.get(kind));
  if (kind == "request_delete_range") return erase(op.get(kind));
  return txn(op.get(kind), before);
}

EtcdModel::Json EtcdModel::shown(const std::string& name, const Key& key, bool with_value) {
  Fields fields{{"key", Json(name)}};
  show_number(fields, "create_revision", key.create);
  show_number(fields, "mod_revision", key.mod);
  show_number(fields, "version", key.version);
  show_number(fields, "lease", key.lease);
  if (with_value && !key.value.empty()) fields["value"] = Json(key.value);
  return Json(std::move(fields));
}

std::vector<std::string> EtcdModel::select(const Json& request) const {
  std::vector<std::string> names;
  for (const auto& [name, key] : keys_) {
    if (is_in_range(request, name)) names.push_back(name);
  }
  return names;
}

EtcdModel::Fields EtcdModel::range(const Json& request) const {
  std::vector<std::string> names = select(request);
  Fields answer;
  show_number(answer, "count", std::ssize(names));
  if (json::is_true(request, "count_only")) return answer;
  const auto is_outside = [&](const std::string& what, int64_t revision) {
    const int64_t max = etcd_number(request, "max_" + what);
    return revision < etcd_number(request, "min_" + what) || (max != 0 && revision > max);
  };
  std::erase_if(names, [&](const std::string& name) {
    return is_outside("mod_revision", keys_.at(name).mod) ||
           is_outside("create_revision", keys_.at(name).create);
  });
  const std::string target = etcd_text(request, "sort_target");
  const auto rank = [&](const std::string& name) -> std::pair<int64_t, std::string> {
    const Key& key = keys_.at(name);
    if (target == "VERSION") return {key.version, ""};
    if (target == "CREATE") return {key.create, ""};
    if (target == "MOD") return {key.mod, ""};
    return {0, target == "VALUE" ? key.value : name};
  };
  const bool descends = etcd_text(request, "sort_order") == "DESCEND";
  std::stable_sort(names.begin(), names.end(), [&](const std::string& a, const std::string& b) {
    return descends ? rank(b) < rank(a) : rank(a) < rank(b);
  });
  if (const int64_t limit = etcd_number(request, "limit"); limit > 0 && std::ssize(names) > limit) {
    names.resize(static_cast<size_t>(limit));
    answer["more"] = Json(true);
  }
  picojson::array found;
  for (const std::string& name : names)
    found.push_back(shown(name, keys_.at(name), !json::is_true(request, "keys_only")));
  show_list(answer, "kvs", std::move(found));
  return answer;
}

EtcdModel::Fields EtcdModel::put(const Json& request) {
  const std::string name = etcd_text(request, "key");
  const int64_t lease = etcd_number(request, "lease");
  if (lease != 0 && !leases_.contains(lease)) throw Refusal{404};
  const bool keeps_value = json::is_true(request, "ignore_value");
  const bool keeps_lease = json::is_true(request, "ignore_lease");
  const std::optional<Key> old = keys_.contains(name) ? std::optional(keys_.at(name)) : std::nullopt;
  if (!old && (keeps_value || keeps_lease)) throw Refusal{400};
  Key key = old.value_or(Key{"", revision_});
  if (!keeps_value) key.value = etcd_text(request, "value");
  if (!keeps_lease) key.lease = lease;
  key.mod = revision_;
  ++key.version;
  keys_[name] = key;
  changes_.push_back({name, revision_, old, key});
  if (!old || !json::is_true(request, "prev_kv")) return {};
  return {{"prev_kv", shown(name, *old)}};
}

EtcdModel::Fields EtcdModel::erase(const Json& request) {
  picojson::array old;
  for (const std::string& name : select(request)) {
    old.push_back(shown(name, keys_.at(name)));
    changes_.push_back({name, revision_, keys_.at(name), std::nullopt});
    keys_.erase(name);
  }
  Fields answer;
  show_number(answer, "deleted", std::ssize(old));
  if (json::is_true(request, "prev_kv")) show_list(answer, "prev_kvs", std::move(old));
  return answer;
}

bool EtcdModel::holds(const Json& compare) const {
  const std::string target = etcd_text(compare, "target");
  const std::string wanted = etcd_text(compare, "result");
  const auto holds_for = [&](const Key& key) {
    const std::strong_ordering order = target == "VALUE" ? key.value <=> etcd_text(compare, "value")
                                       : target == "CREATE"
                                           ? key.create <=> etcd_number(compare, "create_revision")
                                       : target == "MOD"   ? key.mod <=> etcd_number(compare, "mod_revision")
                                       : target == "LEASE" ? key.lease <=> etcd_number(compare, "lease")
                                                           : key.version <=> etcd_number(compare, "version");
    if (wanted == "GREATER") return std::is_gt(order);
    if (wanted == "LESS") return std::is_lt(order);
    return std::is_eq(order) == (wanted == "EQUAL");
  };
  const std::vector<std::string> names = select(compare);
  if (names.empty()) return target != "VALUE" && holds_for(Key{});
  return std::all_of(names.begin(), names.end(), [&](const auto& name) { return holds_for(keys_.at(name)); });
}

EtcdModel::Fields EtcdModel::txn(const Json& request, const EtcdModel& before) {
  const picojson::array& compares = json::array_of(request, "compare");
  const bool succeeds =
      std::all_of(compares.begin(), compares.end(), [&](const Json& one) { return before.holds(one); });
  picojson::array responses;
  for (const Json& op : json::array_of(request, succeeds ? "success" : "failure")) {
    const std::string name = "response" + kind_of_op(op).substr(kind_of_op(op).find('_'));
    responses.emplace_back(Fields{{name, Json(run(op, before))}});
  }
  Fields answer;
  if (succeeds) answer["succeeded"] = Json(true);
  show_list(answer, "responses", std::move(responses));
  return answer;
}

picojson::array EtcdModel::keys_of(int64_t lease) const {
  picojson::array names;
  for (const auto& [name, key] : keys_) {
    if (key.lease == lease) names.emplace_back(name);
  }
  return names;
}

bool EtcdModel::revoke(int64_t lease, uint64_t revision) {
  if (leases_.erase(lease) == 0) return false;
  revision_ = static_cast<int64_t>(revision);
  for (const Json& name : keys_of(lease)) (void)erase(Json(Fields{{"key", name}}));
  return true;
}

picojson::array EtcdModel::events(const Json& watch) const {
  const picojson::array& filters = json::array_of(watch, "filters");
  picojson::array events;
  for (const Change& change : changes_) {
    const bool is_filtered =
        std::count(filters.begin(), filters.end(), Json(change.after ? "NOPUT" : "NODELETE")) > 0;
    if (is_filtered || !is_in_range(watch, change.key) ||
        change.revision < etcd_number(watch, "start_revision"))
      continue;
    Fields event{{"kv", shown(change.key, change.after.value_or(Key{"", 0, change.revision}))}};
    if (!change.after) event["type"] = Json("DELETE");
    if (change.before && json::is_true(watch, "prev_kv"))
      event["prev_kv"] = shown(change.key, *change.before);
    events.emplace_back(std::move(event));
  }
  return events;
}

}  // namespace patronus::sim
