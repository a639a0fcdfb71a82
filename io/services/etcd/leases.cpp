// Leases of etcd's clients. They are the same as those of the native API.
#include <algorithm>
#include <deque>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/leases/lease_ops.h"
#include "io/node/operations/operations.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/limits.h"
#include "io/services/etcd/numbers.h"

namespace patronus::etcd {
namespace {

constexpr int64_t kTtlSecondsOfEtcdMax = 9'000'000'000;

// Of a lease, in most responses.
void put_id(Out& out, LeaseId stored, uint32_t number = 2) { out.lease({number, "ID"}, stored); }
void put_ttl(Out& out, int64_t seconds) { out.signed_number({3, "TTL"}, seconds); }

struct LeaseRequest {
  LeaseId id{};
  int64_t ttl = 0;
  bool wants_keys = false;
};

LeaseId read_id(const Message& in, uint32_t number) {
  return LeaseId{static_cast<uint64_t>(in.integer({number, "ID"}))};
}

// Calls `then` with the client and the stored id of a lease that the client has named.
api::Step with_stored_id(Client client, LeaseId shown, auto then) {
  const bool knows = knows_lease(client, shown);
  return when_known(knows, [client = std::move(client), shown, then = std::move(then)]() mutable {
    return then(client, client.numbering().stored_id(shown));
  });
}

api::Step grant_stored(const Client& client, LeaseId lease, int64_t seconds) {
  return api::Write{write_by(client.caller, LeaseOp{GrantLeaseOp{lease, seconds * 1000}}),
                    [client, lease, seconds](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome == Outcome::kExists)
                        return error_response(error(Code::kFailedPrecondition, "lease already exists"));
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return client.respond(result.revision, [&](Out& out) {
                        put_id(out, lease);
                        put_ttl(out, seconds);
                      });
                    }};
}

api::Step grant(api::View& node, api::Call& call, Now) {
  const LeaseRequest request = TRY(understand<LeaseRequest>(
      call, [](const Message& in) { return LeaseRequest{read_id(in, 2), in.integer({1, "TTL"})}; }));
  if (request.ttl > kTtlSecondsOfEtcdMax)
    return error_response(error(Code::kOutOfRange, "too large lease TTL"));
  // The server chooses, and the response says what.
  const int64_t seconds = std::clamp<int64_t>(request.ttl, 1, limits::kKeyTtlSecondsMax);
  return with_stored_id(Client(node, call), request.id, [seconds](const Client& client, LeaseId lease) {
    return grant_stored(client, lease ? lease : new_lease(*client.node), seconds);
  });
}

api::Step revoke_stored(const Client& client, LeaseId lease) {
  return client.submit(write_by(client.caller, LeaseOp{EndLeaseOp{lease}}), [](Out&, const WriteResult&) {});
}

api::Step revoke(api::View& node, api::Call& call, Now) {
  const LeaseId id = TRY(understand<LeaseId>(call, [](const Message& in) { return read_id(in, 1); }));
  return with_stored_id(Client(node, call), id, revoke_stored);
}

// In etcd this is a stream. Renews the first lease that has no response yet. Without a TTL the lease has
// ended.
api::Step renew_next(const Client& client, std::deque<LeaseId> leases, std::string responses) {
  if (leases.empty()) return client.response(std::move(responses));
  const LeaseId id = client.numbering().stored_id(leases.front());
  return api::Write{write_by(client.caller, LeaseOp{RenewLeaseOp{id}}),
                    [client, id, leases = std::move(leases), responses = std::move(responses)](
                        const WriteResult& result, Now) mutable -> api::Step {
                      // This node may have lacked an import. To catch up first would reorder a stream's
                      // responses.
                      if (client.numbering().stored_id(leases.front()) != id)
                        return renew_next(client, std::move(leases), std::move(responses));
                      leases.pop_front();
                      if (result.outcome != Outcome::kOk && result.outcome != Outcome::kNoSuchLease)
                        return api::write_problem(result);
                      const std::optional<LeaseView> lease = client.store().leases().lease(id);
                      client.append(responses, Call::kStream, result.revision, [&](Out& out) {
                        put_id(out, id);
                        if (lease) put_ttl(out, lease->ttl_ms / 1000);
                      });
                      return renew_next(client, std::move(leases), std::move(responses));
                    }};
}

api::Step keep_alive(api::View& node, api::Call& call, Now) {
  const std::vector<LeaseId> leases =
      TRY(understand_all<LeaseId>(call, Call::kStream, [](const Message& in) { return read_id(in, 1); }));
  return renew_next(Client(node, call), {leases.begin(), leases.end()}, "");
}

api::Step time_to_live(api::View& node, api::Call& call, Now) {
  const LeaseRequest request = TRY(understand<LeaseRequest>(
      call, [](const Message& in) { return LeaseRequest{read_id(in, 1), 0, in.boolean({2, "keys"})}; }));
  return read_then(
      Consistency::kLinearizable, [client = Client(node, call), request](Now now) -> api::Step {
        const StateView& store = client.store();
        const LeaseId id = client.numbering().stored_id(request.id);
        const std::optional<LeaseView> lease = store.leases().lease(id);
        return client.respond([&](Out& out) {
          put_id(out, id);
          if (!lease) return put_ttl(out, -1);
          const int64_t left_ms = lease->expires_lease_ms - client.node->gateway.cluster_stamp(now).lease_ms;
          put_ttl(out, std::max<int64_t>(left_ms, 0) / 1000);
          out.signed_number({4, "grantedTTL"}, lease->ttl_ms / 1000);
          if (request.wants_keys)
            out.list_of_bytes({5, "keys"}, store.leases().keys_of(id, client.ns, limits::kEtcdKeysMax));
        });
      });
}

api::Step list(api::View& node, api::Call& call, Now) {
  return read_then(Consistency::kLinearizable, [client = Client(node, call)](Now) -> api::Step {
    std::vector<LeaseId> leases;
    const bool is_complete = client.store().kv().for_each(
        kLeaseNamespace, {"", kNoEnd}, limits::kEtcdKeysMax, [&](const KeyView& one) {
          leases.push_back(lease_id(one.key).value_or(LeaseId{}));
          return true;
        });
    if (!is_complete) return error_response(error(Code::kResourceExhausted, "too many leases to list"));
    return client.respond(
        [&](Out& out) { out.messages({2, "leases"}, leases, [&](LeaseId id) { put_id(out, id, 1); }); });
  });
}

api::Operation aliased_operation(api::Operation row, std::string_view path, std::string_view id) {
  row.path = row.route.path = path;
  row.id = id;
  row.description = "Alias of the same path without /kv, used by some clients.";
  return row;
}

const api::Operation kLeaseRevocation{.route = method_at("/v3/lease/revoke"),
                                      .id = "etcdEndLease",
                                      .summary = "Revoke a lease (etcd v3 API)",
                                      .need = api::Need::kOperator,
                                      .in_etcd_namespace = true,
                                      .results = {{200, "A LeaseRevokeResponse."}},
                                      .errors = {400, 404},
                                      .handler = revoke};

const api::Operation kLeaseInspection{.route = method_at("/v3/lease/timetolive"),
                                      .id = "etcdLease",
                                      .summary = "Get a lease (etcd v3 API)",
                                      .need = api::Need::kViewer,
                                      .in_etcd_namespace = true,
                                      .writes = false,
                                      .results = {{200, "A LeaseTimeToLiveResponse."}},
                                      .errors = {400},
                                      .handler = time_to_live};

// Leases can have keys in all namespaces. So only tokens for all of them may list the leases.
const api::Operation kLeaseListing{.route = method_at("/v3/lease/leases"),
                                   .id = "etcdLeases",
                                   .summary = "List all leases (etcd v3 API)",
                                   .need = api::Need::kOperator,
                                   .writes = false,
                                   .results = {{200, "A LeaseLeasesResponse."}},
                                   .errors = {429},
                                   .handler = list};

const api::Operation kLeaseOperations[] = {
    {.route = method_at("/v3/lease/grant"),
     .id = "etcdGrantLease",
     .summary = "Grant a lease (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "A LeaseGrantResponse."}},
     .errors = {400, 412},
     .handler = grant},
    {.route = method_at("/v3/lease/keepalive"),
     .id = "etcdKeepLease",
     .summary = "Renew a lease (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200,
                  "A LeaseKeepAliveResponse in `result`. A missing TTL means that the lease has expired or "
                  "been revoked."}},
     .errors = {400},
     .handler = keep_alive},
    kLeaseRevocation,
    aliased_operation(kLeaseRevocation, "/v3/kv/lease/revoke", "etcdEndLeaseOfKeys"),
    kLeaseInspection,
    aliased_operation(kLeaseInspection, "/v3/kv/lease/timetolive", "etcdLeaseOfKeys"),
    kLeaseListing,
    aliased_operation(kLeaseListing, "/v3/kv/lease/leases", "etcdLeasesOfKeys"),
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_lease_operations() { return etcd::kLeaseOperations; }
}  // namespace patronus::api
