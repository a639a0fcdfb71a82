// Leases of etcd's clients. They are the same as those of the native API.
#include "io/api/leases.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/lease_ops.h"
#include "io/api/operations.h"
#include "io/etcd/call.h"
#include "io/etcd/limits.h"
#include "io/etcd/range.h"
#include "io/json/base64.h"

namespace patronus::etcd {
namespace {

// Of a lease; etcd's clients expect a positive number.
void put_id(json::Writer& out, LeaseId id) {
  if (id) out.field("ID", std::to_string(static_cast<int64_t>(id.value)));
}

struct LeaseRequest {
  LeaseId id{};
  int64_t ttl = 0;
  bool wants_keys = false;
};

std::variant<LeaseRequest, Error> read_request(const http::Request& request) {
  return understand<LeaseRequest>(request, [](const Message& in) {
    return LeaseRequest{LeaseId{static_cast<uint64_t>(in.integer("ID"))}, in.integer("TTL"),
                        in.boolean("keys")};
  });
}

Error no_lease() { return error(Code::kNotFound, "requested lease not found"); }

api::Step grant(api::Services& node, api::Call& call, Now) {
  std::variant<LeaseRequest, Error> read = read_request(call.request);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto [id, ttl, wants_keys] = std::get<LeaseRequest>(read);
  if (ttl > limits::kKeyTtlSecondsMax) return error_response(error(Code::kOutOfRange, "too large lease TTL"));
  const int64_t seconds = std::max<int64_t>(ttl, 1);
  constexpr uint64_t kPositive = std::numeric_limits<int64_t>::max();
  const LeaseId lease = id ? id : LeaseId{api::new_lease(node.crypto).value & kPositive};
  return api::Write{write_by(*call.caller, LeaseOp{GrantLeaseOp{lease, seconds * 1000}}),
                    [&node, lease, seconds](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome == Outcome::kExists)
                        return error_response(error(Code::kFailedPrecondition, "lease already exists"));
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return respond(node, result.revision, [&](json::Writer& out) {
                        put_id(out, lease);
                        put_number(out, "TTL", static_cast<uint64_t>(seconds));
                      });
                    }};
}

api::Step revoke(api::Services& node, api::Call& call, Now) {
  const std::variant<LeaseRequest, Error> read = read_request(call.request);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  return api::Write{write_by(*call.caller, LeaseOp{EndLeaseOp{std::get<LeaseRequest>(read).id}}),
                    [&node](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome == Outcome::kNoSuchLease) return error_response(no_lease());
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return respond(node, result.revision, [](json::Writer&) {});
                    }};
}

// In etcd this is a stream, so each response is a `result` on a line. Without a TTL the lease has ended.
// Renews the first lease that has no line yet.
api::Step renew_next(const api::Services& node, const Caller& caller, std::deque<LeaseId> leases,
                     std::string lines) {
  if (leases.empty()) return api::json_response(200, std::move(lines));
  const LeaseId id = leases.front();
  leases.pop_front();
  return api::Write{write_by(caller, LeaseOp{RenewLeaseOp{id}}),
                    [&node, caller, id, leases = std::move(leases), lines = std::move(lines)](
                        const WriteResult& result, Now) -> api::Step {
                      if (result.outcome != Outcome::kOk && result.outcome != Outcome::kNoSuchLease)
                        return api::write_problem(result);
                      const std::optional<LeaseView> lease = node.gateway.store().leases().lease(id);
                      std::string line;
                      json::Writer out(line);
                      out.begin_object().begin_object("result");
                      put_header(out, header_of(node, result.revision));
                      put_id(out, id);
                      if (lease) put_number(out, "TTL", static_cast<uint64_t>(lease->ttl_ms / 1000));
                      out.finish();
                      return renew_next(node, caller, leases, lines + line + "\n");
                    }};
}

api::Step keep_alive(api::Services& node, api::Call& call, Now) {
  const std::variant<std::vector<LeaseId>, Error> read = understand_all<LeaseId>(
      call.request, Call::kStream,
      [](const Message& in) { return LeaseId{static_cast<uint64_t>(in.integer("ID"))}; });
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  const auto& leases = std::get<std::vector<LeaseId>>(read);
  return renew_next(node, *call.caller, {leases.begin(), leases.end()}, "");
}

api::Step time_to_live(api::Services& node, api::Call& call, Now) {
  const std::variant<LeaseRequest, Error> read = read_request(call.request);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  return read_then(
      Consistency::kLinearizable, [&node, request = std::get<LeaseRequest>(read)](Now now) -> api::Step {
        const Store& store = node.gateway.store();
        const std::optional<LeaseView> lease = store.leases().lease(request.id);
        return respond(node, store.applied(), [&](json::Writer& out) {
          put_id(out, request.id);
          if (!lease) {
            out.field("TTL", "-1");
            return;
          }
          const int64_t left_ms = lease->expires_lease_ms - node.gateway.cluster_stamp(now).lease_ms;
          put_number(out, "TTL", static_cast<uint64_t>(std::max<int64_t>(left_ms, 0) / 1000));
          put_number(out, "grantedTTL", static_cast<uint64_t>(lease->ttl_ms / 1000));
          if (!request.wants_keys) return;
          const std::vector<std::string> keys =
              store.leases().keys_of(request.id, kNamespace, limits::kEtcdKeysMax);
          if (keys.empty()) return;
          out.begin_array("keys");
          for (const std::string& key : keys) out.value(json::base64_encode(key));
          out.end();
        });
      });
}

api::Step list(api::Services& node, api::Call&, Now) {
  return read_then(Consistency::kLinearizable, [&node](Now) -> api::Step {
    const Store& store = node.gateway.store();
    std::vector<LeaseId> leases;
    const bool is_complete =
        store.kv().for_each(kLeaseNamespace, {"", kNoEnd}, limits::kEtcdKeysMax, [&](const KeyView& one) {
          leases.push_back(lease_id(one.key).value_or(LeaseId{}));
          return true;
        });
    if (!is_complete)
      return error_response(error(Code::kResourceExhausted, "there are too many leases to list"));
    return respond(node, store.applied(), [&](json::Writer& out) {
      if (leases.empty()) return;
      out.begin_array("leases");
      for (const LeaseId id : leases) {
        out.begin_object();
        put_id(out, id);
        out.end();
      }
      out.end();
    });
  });
}

constexpr std::string_view kSameAs = "The same as the path without /kv. Some clients use this one.";

// Leases can have keys in all namespaces. So only tokens for all of them may list the leases.
const api::Operation kLeaseOperations[] = {
    {.method = http::Method::kPost,
     .path = "/v3/lease/grant",
     .id = "etcdGrantLease",
     .summary = "Creates a lease like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseGrantResponse.", object(kMessage)}},
     .errors = {400, 412},
     .handler = grant,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/lease/keepalive",
     .id = "etcdKeepLease",
     .summary = "Renews a lease like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseKeepAliveResponse as `result`. Without a TTL, the lease has ended.",
                  object(kMessage)}},
     .errors = {400},
     .handler = keep_alive,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/lease/revoke",
     .id = "etcdEndLease",
     .summary = "Ends a lease like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseRevokeResponse.", object(kMessage)}},
     .errors = {400, 404},
     .handler = revoke,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/lease/revoke",
     .id = "etcdEndLeaseOfKeys",
     .summary = "Ends a lease like etcd v3",
     .description = kSameAs,
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseRevokeResponse.", object(kMessage)}},
     .errors = {400, 404},
     .handler = revoke,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/lease/timetolive",
     .id = "etcdLease",
     .summary = "A lease, like etcd v3",
     .need = api::Need::kViewer,
     .ns = kNamespace,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseTimeToLiveResponse.", object(kMessage)}},
     .errors = {400},
     .handler = time_to_live,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/lease/timetolive",
     .id = "etcdLeaseOfKeys",
     .summary = "A lease, like etcd v3",
     .description = kSameAs,
     .need = api::Need::kViewer,
     .ns = kNamespace,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseTimeToLiveResponse.", object(kMessage)}},
     .errors = {400},
     .handler = time_to_live,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/lease/leases",
     .id = "etcdLeases",
     .summary = "All leases, like etcd v3",
     .need = api::Need::kOperator,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseLeasesResponse.", object(kMessage)}},
     .errors = {429},
     .handler = list,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/lease/leases",
     .id = "etcdLeasesOfKeys",
     .summary = "All leases, like etcd v3",
     .description = kSameAs,
     .need = api::Need::kOperator,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A LeaseLeasesResponse.", object(kMessage)}},
     .errors = {429},
     .handler = list,
     .translate = translate_problem},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_lease_operations() { return etcd::kLeaseOperations; }
}  // namespace patronus::api
