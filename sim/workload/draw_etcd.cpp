// Requests like those of etcd's clients.
#include <algorithm>

#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

constexpr int64_t kImportedLease = 1'000'000;

model::Key etcd_key(const Draw& d, const std::string& name) {
  model::Key key = d.key_in("etcd", name);
  const int64_t stored = key.lease;
  key = d.state().numbering("etcd").shown(key);
  key.lease = stored;
  return key;
}

int64_t old_etcd_revision(const Draw& d) {
  return d.near(d.state().numbering("etcd").shown(d.old_revision()));
}

// The id by which a client names a stored lease. The imported id is used only once both namespaces have had
// it, since a request that is under way during that import may mean either lease.
int64_t etcd_lease(const Draw& d, int64_t stored) {
  for (const auto& [space, numbering] : d.state().numberings) {
    if (numbering.renamed.empty()) continue;
    if (numbering.stored_lease(kImportedLease) == stored || stored == kImportedLease) return kImportedLease;
  }
  return stored == kImportedLease ? 7 : stored;
}

Json draw_etcd_read(const Draw& d) {
  Json read = draw_etcd_range(d);
  if (d.chance(100)) return with(read, {{"count_only", true}});
  if (d.chance(300)) read = with(read, {{"limit", 1 + d.number(3)}});
  if (d.chance(200)) read = with(read, {{"keys_only", true}});
  if (d.chance(300)) {
    read = with(read, {{"sort_order", d.pick({"NONE", "ASCEND", "DESCEND"})},
                       {"sort_target", d.pick({"KEY", "VERSION", "CREATE", "MOD", "VALUE"})}});
  }
  if (!d.chance(200)) return read;
  const std::string bound = d.pick({"min_mod", "max_mod", "min_create", "max_create"}) + "_revision";
  return with(read, {{bound, d.near(etcd_key(d, d.key()).modified)}});
}

Request draw_etcd_whole_read(Draw& d) {
  Json read = with(draw_etcd_read(d), {{"serializable", d.chance(200)}});
  if (d.chance(300)) read = with(read, {{"revision", old_etcd_revision(d)}});
  return {"POST /v3/kv/range", {}, read};
}

Json draw_etcd_put(const Draw& d, const std::string& key) {
  Json put = object({{"key", key}, {"prev_kv", d.chance(400)}});
  put = d.chance(100) ? with(put, {{"ignore_value", true}})
                      : with(put, {{"value", d.value().substr(0, 3'000)}});
  if (d.chance(100)) return with(put, {{"ignore_lease", true}});
  return d.chance(250) ? with(put, {{"lease", std::to_string(etcd_lease(d, d.lease()))}}) : put;
}

Json draw_etcd_comparison(const Draw& d) {
  const Json range = draw_etcd_range(d);
  const model::Key key = etcd_key(d, model::text_of(range, "key"));
  const std::string target = d.pick({"VERSION", "CREATE", "MOD", "VALUE", "LEASE"});
  const std::string result =
      target == "LEASE" ? d.pick({"EQUAL", "NOT_EQUAL"}) : d.pick({"EQUAL", "NOT_EQUAL", "LESS", "GREATER"});
  const Json compare = with(range, {{"target", target}, {"result", result}});
  if (target == "VERSION") return with(compare, {{"version", d.near(key.version)}});
  if (target == "CREATE") return with(compare, {{"create_revision", d.near(key.created)}});
  if (target == "MOD") return with(compare, {{"mod_revision", d.near(key.modified)}});
  if (target == "LEASE")
    return with(
        compare,
        {{"lease", std::to_string(d.chance(500) ? etcd_lease(d, key.lease) : etcd_lease(d, d.lease()))}});
  return with(compare, {{"value", d.chance(500) ? key.value.substr(0, 30) : "7"}});
}

// etcd refuses a transaction that may write a key twice, so each write takes its key out of `unwritten`.
Json draw_etcd_txn(const Draw& d, std::vector<std::string>& unwritten, int depth) {
  const auto is_of_b = [](const std::string& key) { return key.starts_with('b'); };
  model::List compares;
  for (int64_t left = d.number(3); left > 0; --left) compares.push_back(draw_etcd_comparison(d));
  Json txn = object({{"compare", compares}});
  for (const char* branch : {"success", "failure"}) {
    model::List steps;
    for (int64_t left = d.number(3); left > 0; --left) {
      const int64_t kind = d.number(5);
      if (kind == 4 && depth == 0) {
        steps.push_back(object({{"request_txn", draw_etcd_txn(d, unwritten, 1)}}));
      } else if (kind == 0 || unwritten.empty()) {
        steps.push_back(object({{"request_range", draw_etcd_read(d)}}));
      } else if (kind == 1 && std::ranges::count_if(unwritten, is_of_b) == 2 && d.chance(600)) {
        std::erase_if(unwritten, is_of_b);
        const Json range = object({{"key", "b"}, {"range_end", "c"}, {"prev_kv", d.chance(500)}});
        steps.push_back(object({{"request_delete_range", range}}));
      } else {
        const auto chosen = unwritten.begin() + d.number(static_cast<uint32_t>(unwritten.size()));
        const std::string key = std::move(*chosen);
        unwritten.erase(chosen);
        steps.push_back(
            kind == 1 ? object({{"request_delete_range", object({{"key", key}, {"prev_kv", d.chance(500)}})}})
                      : object({{"request_put", draw_etcd_put(d, key)}}));
      }
    }
    txn = with(txn, {{branch, steps}});
  }
  return txn;
}

Request draw_etcd_whole_txn(Draw& d) {
  std::vector<std::string> unwritten{"a", "ab", "b", "b/c"};
  return {"POST /v3/kv/txn", {}, draw_etcd_txn(d, unwritten, 0)};
}

Request draw_etcd_reads(Draw& d) {
  std::vector<std::string> none;
  const Json txn = draw_etcd_txn(d, none, 0);
  model::List steps = model::list_of(txn, "success");
  if (d.chance(400))
    steps.push_back(
        object({{"request_range", with(draw_etcd_read(d), {{"revision", old_etcd_revision(d)}})}}));
  return {"POST /v3/kv/txn", {}, with(txn, {{"success", steps}})};
}

// So that the end of a lease, and a deletion, have more keys than a low ceiling permits an entry.
Request draw_etcd_leased_keys(Draw& d) {
  const std::string lease = std::to_string(etcd_lease(d, d.lease()));
  model::List steps;
  for (const char* key : {"a", "ab", "b", "b/c"})
    steps.push_back(object({{"request_put", object({{"key", key}, {"value", "held"}, {"lease", lease}})}}));
  return {"POST /v3/kv/txn", {}, object({{"success", steps}})};
}

// If an id were granted again during a restore, a saved key's lease would have ended and be there too.
Request draw_etcd_grant(Draw& d) {
  const int64_t id = d.chance(400)        ? 0
                     : d.profile.restores ? 10 + static_cast<int64_t>(d.serial)
                                          : 1 + d.number(2);
  return {"POST /v3/lease/grant", {}, object({{"ID", id}, {"TTL", d.seconds() - 1}})};
}

Request about_an_etcd_lease(const Draw& d, const std::string& verb) {
  return {"POST /v3/lease/" + verb,
          {},
          object({{"ID", std::to_string(etcd_lease(d, d.lease()))}, {"keys", d.chance(700)}})};
}

// A node that lacks an import renews such a lease with two entries, but the model knows one for a request.
Request draw_etcd_renewal(Draw& d) {
  const int64_t id = etcd_lease(d, d.lease());
  return {"POST /v3/lease/keepalive", {}, object({{"ID", std::to_string(id == kImportedLease ? 7 : id)}})};
}

// The keys a and b/c stand for those of candidates.
Request draw_election(Draw& d) {
  const std::string key = d.pick({"a", "b/c"});
  const Json leader = object({{"key", key},
                              {"rev", d.near(etcd_key(d, key).created)},
                              {"lease", std::to_string(d.chance(700) ? 0 : etcd_lease(d, d.lease()))}});
  const int64_t kind = d.number(4);
  if (kind == 0) return {"POST /v3/election/leader", {}, object({{"name", "b"}})};
  if (kind == 1) return {"POST /v3/lock/unlock", {}, object({{"key", key}})};
  return {kind == 2 ? "POST /v3/election/proclaim" : "POST /v3/election/resign",
          {},
          object({{"leader", leader}, {"value", "me"}})};
}

// Like draw_etcd_grant(), it grants no id again in a world with restores.
Request draw_etcd_import(Draw& d) {
  const std::string space = d.pick({"etcd", "shop.etcd"});
  Json body = object();
  if (d.chance(500)) {
    const int64_t present = d.state().numbering(space).shown(d.model.revision());
    body = with(body, {{"compacted_revision", std::max<int64_t>(present - 20 + d.number(3) * 500, 1)}});
  }
  const Json lease = object({{"etcd_id", model::lease_text(kImportedLease)}, {"ttl_seconds", d.seconds()}});
  if (!d.profile.restores) body = with(body, {{"leases", model::List{lease}}});
  return {"POST /api/v1/namespaces/{namespace}/etcd", {{"namespace", space}}, body};
}

constexpr Choice kEtcdChoices[] = {
    {2, draw_etcd_import},
    {4, draw_etcd_whole_read},
    {4, [](Draw& d) { return Request{"POST /v3/kv/put", {}, draw_etcd_put(d, d.key())}; }},
    {1,
     [](Draw& d) {
       return Request{"POST /v3/kv/deleterange", {}, with(draw_etcd_range(d), {{"prev_kv", d.chance(500)}})};
     }},
    {4, draw_etcd_whole_txn},
    {2, draw_etcd_reads},
    {2, draw_etcd_leased_keys},
    {1,
     [](Draw& d) {
       return Request{"POST /v3/kv/compaction", {}, object({{"revision", old_etcd_revision(d)}})};
     }},
    {2, draw_election},
    {2, draw_etcd_grant},
    {1, [](Draw& d) { return about_an_etcd_lease(d, "revoke"); }},
    {1, draw_etcd_renewal},
    {1, [](Draw& d) { return about_an_etcd_lease(d, "timetolive"); }},
};

}  // namespace

Json draw_etcd_range(const Draw& draw) {
  const int64_t kind = draw.number(4);
  if (kind == 0) return object({{"key", draw.key()}});
  if (kind == 1) return object({{"key", "a"}, {"range_end", draw.pick({"b", "b/c", "c"})}});
  return object({{"key", kind == 2 ? draw.key() : "a"}, {"range_end", std::string(1, '\0')}});
}

std::span<const Choice> etcd_choices() { return kEtcdChoices; }

}  // namespace patronus::sim
