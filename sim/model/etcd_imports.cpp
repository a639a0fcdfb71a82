// What an import changes for etcd's clients (deploy/docs/reference/etcd-import.md).
#include <algorithm>
#include <iterator>

#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

// Returns the id under which it is stored. The generator imports only ids that nothing else grants.
int64_t import_lease(Execution& run, const std::string& space, int64_t id, int64_t ttl_ms) {
  std::map<int64_t, Lease>& leases = run.state.leases;
  if (const auto present = leases.find(run.state.numbering(space).stored_lease(id));
      present != leases.end() && !present->second.scope.namespaces.contains(space))
    run.state.numberings[space].renamed[id] = lease_number(run.chosen_id);
  const int64_t stored = run.state.numbering(space).stored_lease(id);
  const Lease created{
      ttl_ms, 0, run.credential.principal, {.rank = Rank::kOperator, .namespaces = {space}}, space};
  Lease& lease = leases.try_emplace(stored, created).first->second;
  lease.expires_ms = run.lease_ms + lease.ttl_ms;
  return stored;
}

Response import_etcd_state(Execution& run) {
  const std::string space = run.arg("namespace");
  const int64_t compacted = number_of(run.request.body, "compacted_revision");
  if (run.state.numbering(space).shown(run.revision) <= compacted)
    run.state.numberings[space].offsets[run.revision] = compacted + 1 - run.revision;
  const int64_t oldest = run.state.numbering(space).index_of(compacted) + 1;
  if (compacted != 0 && oldest > run.state.usage.at(space).oldest)
    run.done.compactions[{space, run.revision}] = oldest;
  List leases;
  for (const Json& lease : list_of(run.request.body, "leases")) {
    const int64_t stored = import_lease(run, space, lease_number(text_of(lease, "etcd_id")),
                                        number_of(lease, "ttl_seconds") * 1000);
    leases.push_back(with(lease, {{"id", lease_text(stored)}}));
  }
  return {200, object({{"etcd_revision", run.state.numbering(space).shown(run.revision)},
                       {"leases", leases},
                       {"cursor", Json()}})};
}

constexpr Operation kEtcdImportOperations[] = {
    {"POST /api/v1/namespaces/{namespace}/etcd", import_etcd_state},
};

}  // namespace

int64_t Numbering::shown(int64_t revision) const {
  const auto later = offsets.upper_bound(revision);
  return revision + (later == offsets.begin() ? 0 : std::prev(later)->second);
}

int64_t Numbering::index_of(int64_t shown_revision) const {
  int64_t index = shown_revision;
  for (const auto& [first, offset] : offsets) {
    if (index >= first) index = std::max(shown_revision - offset, first - 1);
  }
  return index;
}

// The two ids of a renamed lease change places.
int64_t Numbering::stored_lease(int64_t id) const {
  for (const auto& [visible, stored] : renamed) {
    if (id == visible || id == stored) return id == visible ? stored : visible;
  }
  return id;
}

Key Numbering::shown(Key key) const {
  key.created = shown(key.created);
  key.modified = shown(key.modified);
  key.lease = stored_lease(key.lease);
  return key;
}

Keys Numbering::shown(Keys keys) const {
  for (auto& [name, key] : keys) key = shown(key);
  return keys;
}

std::span<const Operation> etcd_import_operations() { return kEtcdImportOperations; }

}  // namespace patronus::sim::model
