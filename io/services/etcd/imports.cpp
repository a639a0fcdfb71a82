// The revision and the leases of a namespace, for patronusctl etcd import and export.
#include <span>
#include <string>

#include "core/state/etcd/import_op.h"
#include "io/contract/keys/etcd_imports.h"
#include "io/node/operations/body.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/services/keys/key_json.h"
#include "io/services/keys/leases.h"

namespace patronus::api {
namespace {

// A page scans at most this many of the cluster's leases, so it may contain none from the namespace.
constexpr size_t kLeasesExaminedMax = 4'096;

contract::EtcdLease etcd_lease_body(const EtcdNumbering& numbering, LeaseId stored, int64_t ttl_ms) {
  return {{to_hex(numbering.shown_id(stored).value), ttl_ms / 1000}, to_hex(stored.value)};
}

Step get_etcd_state(View& node, Call& call, Now) {
  if (const auto error = refuse_namespace(call.request)) return *error;
  const PageWanted page = TRY(page_wanted(call.request));
  const std::string& ns = call.request.path_param("namespace");
  const StateView& store = node.state;
  const EtcdNumbering& numbering = store.registry().etcd_numbering(ns);
  contract::EtcdState body{numbering.revision_of(store.applied())};
  size_t examined = 0;
  const std::string first = page.after + '\0';
  store.kv().for_each(kLeaseNamespace, {first, kNoEnd}, SIZE_MAX, [&](const KeyView& record) {
    store.meter().add(limits::kRedisChangeWork);
    const LeaseId id = lease_id(record.key).value_or(LeaseId{});
    const StoredLease stored = StoredLease::of(record.value);
    if ((stored.scope && stored.scope->names(ns)) || !store.leases().keys_of(id, ns, 1).empty())
      body.leases.push_back(etcd_lease_body(numbering, id, stored.lease.ttl_ms));
    if (++examined == kLeasesExaminedMax || body.leases.size() == page.limit) body.cursor = record.key;
    return body.cursor.empty();
  });
  return respond_with(body);
}

Step respond_to_etcd_import(const StateView& store, const ImportEtcdOp& op, const WriteResult& result) {
  if (result.outcome == Outcome::kLimitReached) {
    return Problem::conflict(
        "too_many_imports",
        "import limit reached: each namespace allows " + std::to_string(limits::kRevisionJumpsMax) +
            " revision increases and " + std::to_string(limits::kRenamedLeasesMax) +
            " lease IDs shared with other namespaces, and at most " +
            std::to_string(limits::kEtcdNumberingsMax) + " namespaces can receive imports");
  }
  if (result.outcome == Outcome::kExists)
    return Problem::conflict("lease_exists",
                             "a lease ID is already in use; try again after that lease expires");
  if (result.outcome != Outcome::kOk) return write_problem(result);
  const EtcdNumbering& numbering = store.registry().etcd_numbering(op.ns);
  contract::EtcdState body{numbering.revision_of(result.revision)};
  for (const GrantLeaseOp& lease : op.leases)
    body.leases.push_back(etcd_lease_body(numbering, numbering.stored_id(lease.id), lease.ttl_ms));
  return respond_with(body);
}

Step import_etcd_state(View& node, Call& call, Now) {
  if (const auto error = refuse_namespace(call.request)) return *error;
  contract::EtcdImport request;
  if (auto problem =
          read_into(request, call, nullptr, {limits::kHttpBodyBytesMax, 4 * limits::kImportedLeasesMax}))
    return *problem;
  ImportEtcdOp op{call.request.path_param("namespace"), request.compacted_revision};
  for (const contract::ImportedLease& lease : request.leases)
    op.leases.push_back({TRY(read_lease(lease.etcd_id)), lease.ttl_seconds * 1000});
  return write_for(call, ImportEtcdOp(op), [&node, op](const WriteResult& result, Now) {
    return respond_to_etcd_import(node.state, op, result);
  });
}

const Operation kEtcdImportOperations[] = {
    {.route = contract::kGetEtcdState,
     .id = "etcdState",
     .summary = "Get a namespace's revision and leases as seen by etcd clients",
     .description = "Lists the leases that have keys in the namespace or belong to tokens assigned to it.",
     .need = Need::kViewer,
     .freshness = Freshness::kCaughtUp,
     .query = {kLimit, kCursor},
     .results = {{200, "A page of leases. A page can be empty and still have a cursor."}},
     .errors = {422},
     .handler = get_etcd_state},
    {.route = contract::kImportEtcdState,
     .id = "importEtcdState",
     .summary = "Raise the revisions that etcd clients see in a namespace, and import leases",
     .description = "Repeating the request only renews the leases.",
     .need = Need::kOperator,
     .body = {.schema = object<contract::EtcdImport>(), .is_large = true},
     .results = {{200, "The revision and the leases from the request."}},
     .errors = {409},
     .handler = import_etcd_state},
};

}  // namespace

std::span<const Operation> etcd_import_operations() { return kEtcdImportOperations; }

}  // namespace patronus::api
