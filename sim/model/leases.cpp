// Leases and locks over HTTP. Clients that wait in a lock's queue are those of sim/workload/locker.h.
#include <algorithm>

#include "sim/model/closed_access.h"
#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

Response lease_response(int status, int64_t id) {
  return {.later = [=](const State& state) -> Response {
    if (!state.leases.contains(id)) return {404, object({{"code", "lease_not_found"}})};
    const int64_t seconds = state.leases.at(id).ttl_ms / 1000;
    return {status, object({{"id", lease_text(id)}, {"ttl_seconds", seconds}, {"expires_at", anything()}})};
  }};
}

Lease& living_lease(Execution& run, const std::string& id, bool ends = false) {
  if (!run.state.leases.contains(lease_number(id))) refuse(404, "lease_not_found");
  run.check_scope(lease_number(id), ends);
  return run.state.leases.at(lease_number(id));
}

Response grant_lease(Execution& run) {
  run.start_lease(lease_number(run.chosen_id), number_of(run.request.body, "ttl_seconds") * 1000);
  return lease_response(201, lease_number(run.chosen_id));
}

Response get_lease(Execution& run) { return lease_response(200, lease_number(run.arg("id"))); }

Response renew_lease(Execution& run) {
  Lease& lease = living_lease(run, run.arg("id"));
  lease.expires_ms = run.lease_ms + lease.ttl_ms;
  return get_lease(run);
}

Response revoke_lease(Execution& run) {
  living_lease(run, run.arg("id"), true);
  const int64_t id = lease_number(run.arg("id"));
  run.audit_if_forced(id, "lease.revoke", lease_text(id));
  run.end_lease(id);
  return {204};
}

Response acquire_lock(Execution& run) {
  const std::string name = run.arg("namespace") + "/" + run.arg("name");
  const std::string id = text_of(run.request.body, "lease");
  Lease& lease = living_lease(run, id);
  if (!run.state.locks.contains(name)) {
    // The node chooses the token. One that isn't higher than all before differs from this.
    run.state.last_fencing_token = std::max(run.state.last_fencing_token + 1, run.chosen_number);
    run.state.locks[name] = {lease_number(id), run.state.last_fencing_token};
  }
  const Lock& lock = run.state.locks.at(name);
  if (lock.lease != lease_number(id)) refuse(409, "lock_held");
  lease.expires_ms = run.lease_ms + lease.ttl_ms;
  return {200, object({{"fencing_token", lock.fencing_token}, {"lease", id}})};
}

Response release_lock(Execution& run) {
  const auto lock = run.state.locks.find(run.arg("namespace") + "/" + run.arg("name"));
  if (lock == run.state.locks.end() || lock->second.fencing_token != run.number_arg("fencing_token"))
    refuse(404, "lock_not_held");
  run.audit_if_forced(lock->second.lease, "lock.release", lock->first);
  run.state.locks.erase(lock);
  return {204};
}

Response list_locks(Execution& run) {
  const std::string prefix = run.arg("namespace") + "/";
  std::vector<std::pair<std::string, Json>> items;
  for (const auto& [full_name, lock] : run.state.locks) {
    if (!full_name.starts_with(prefix)) continue;
    const std::string name = full_name.substr(prefix.size());
    items.emplace_back(name, object({{"name", name}, {"fencing_token", lock.fencing_token}, {"waiting", 0}}));
  }
  return {200, run.page(items)};
}

constexpr Operation kLeaseOperations[] = {
    {"POST /api/v1/leases", grant_lease},
    {"GET /api/v1/leases/{id}", get_lease},
    {"POST /api/v1/leases/{id}", renew_lease},
    {"DELETE /api/v1/leases/{id}", revoke_lease},
    {"POST /api/v1/locks/{namespace}/{name}", acquire_lock},
    {"DELETE /api/v1/locks/{namespace}/{name}", release_lock},
    {"GET /api/v1/locks/{namespace}", list_locks},
};

}  // namespace

void Execution::start_lease(int64_t id, int64_t ttl_ms) {
  Lease& lease = state.leases[id] = {ttl_ms, lease_ms + ttl_ms};
  lease.creator = credential.principal;
  const Rights rights = rights_of(state, credential);
  lease.scope.rank = rights.rank;
  for (const auto& [space, granted] : rights.grants) {
    if (rights.rank < Rank::kOperator && granted == Rank::kOperator && lease.home.empty()) lease.home = space;
  }
  if (!rights.is_token || rights.rank < Rank::kOperator) return;
  const Json& token = state.tokens.at(lease.creator).fields;
  List named = list_of(token, "namespaces");
  if (has(token, "redis_namespace")) named.push_back(token.get("redis_namespace"));
  if (has(token, "etcd_namespace")) named.push_back(token.get("etcd_namespace"));
  for (const Json& space : named) lease.scope.namespaces.insert(space.to_str());
  if (!named.empty()) lease.home = named[0].to_str();
}

void Execution::check_scope(int64_t id, bool ends) const {
  const Lease& lease = state.leases.at(id);
  if (lease.creator == credential.principal) return;
  const Rights rights = rights_of(state, credential);
  const Rank everywhere = rights.namespaces.empty() ? rights.rank : Rank::kNobody;
  const bool is_by_grants = lease.scope.rank < Rank::kOperator;
  if (lease.scope.namespaces.empty() && everywhere < (is_by_grants ? Rank::kAdmin : Rank::kOperator))
    refuse(403, "forbidden");
  std::set<std::string> needed = lease.scope.namespaces;
  for (const auto& [space, keys] : state.spaces) {
    for (const auto& [name, key] : keys) {
      if (ends && key.lease == id) needed.insert(space);
    }
  }
  for (const auto& [name, lock] : state.locks) {
    if (ends && lock.lease == id) needed.insert(name.substr(0, name.find('/')));
  }
  for (const std::string& space : needed) {
    if (rank_in(rights, space) < Rank::kOperator) refuse(403, "forbidden");
  }
}

void Execution::audit_if_forced(int64_t id, std::string action, std::string object) {
  const auto token = state.tokens.find(credential.principal);
  const bool is_program = token != state.tokens.end() && is_limited(token->second.fields);
  const bool is_by_hand = token == state.tokens.end() && action == "lock.release";
  if (state.is_closed && !is_program && (is_by_hand || state.leases.at(id).creator != credential.principal))
    audit(std::move(action), std::move(object), beginning_with("held by "));
}

std::span<const Operation> lease_operations() { return kLeaseOperations; }

}  // namespace patronus::sim::model
