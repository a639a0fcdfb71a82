// Keys of etcd's clients. They are the keys of the namespace `etcd`.
#include <algorithm>
#include <memory>
#include <utility>

#include "io/api/operations.h"
#include "io/etcd/call.h"
#include "io/etcd/range.h"
#include "io/etcd/range_stream.h"
#include "io/etcd/txn.h"
#include "io/etcd/watch.h"

namespace patronus::etcd {
namespace {

api::Step range(api::Services& node, api::Call& call, Now) {
  std::variant<RangeRequest, Error> read = understand<RangeRequest>(call.request, read_range);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& request = std::get<RangeRequest>(read);
  const Consistency consistency = request.is_stale ? Consistency::kStale : Consistency::kLinearizable;
  return read_then(
      consistency, [&node, caller = *call.caller, request = std::move(request)](Now) -> api::Step {
        const Store& store = node.gateway.store();
        std::variant<Found, TooMany, Error> found = find_keys(store, request);
        if (const auto* error = std::get_if<Error>(&found)) return error_response(*error);
        if (auto* all = std::get_if<Found>(&found))
          return respond(node, store.applied(),
                         [&](json::Writer& out) { put_found(out, request, std::move(*all)); });
        http::Response response = respond(node, store.applied(), [](json::Writer&) {});
        response.body.pop_back();  // the stream ends the object
        return api::BeginStream{std::move(response),
                                std::make_unique<RangeStream>(store, request, Permit(node.gateway, caller))};
      });
}

using PutResult = std::function<void(json::Writer& out, const WriteResult& result)>;

api::Step run(const api::Services& node, const api::Call& call, BatchOp&& batch, PutResult&& put) {
  return api::Write{write_by(*call.caller, std::move(batch)),
                    [&node, put = std::move(put)](const WriteResult& result, Now) -> api::Step {
                      if (const std::optional<Error> error = error_of(result)) return error_response(*error);
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return respond(node, result.revision, [&](json::Writer& out) { put(out, result); });
                    }};
}

api::Step put(api::Services& node, api::Call& call, Now) {
  std::variant<BatchOp, Error> batch = understand<BatchOp>(call.request, read_put);
  if (const auto* error = std::get_if<Error>(&batch)) return error_response(*error);
  return run(node, call, std::get<BatchOp>(std::move(batch)),
             [](json::Writer& out, const WriteResult& result) { put_put(out, result.steps.front()); });
}

api::Step delete_range(api::Services& node, api::Call& call, Now) {
  std::variant<BatchOp, Error> batch = understand<BatchOp>(call.request, read_deletion);
  if (const auto* error = std::get_if<Error>(&batch)) return error_response(*error);
  return run(node, call, std::get<BatchOp>(std::move(batch)),
             [](json::Writer& out, const WriteResult& result) { put_deletion(out, result.steps.front()); });
}

api::Step txn(api::Services& node, api::Call& call, Now) {
  std::variant<TxnRequest, Error> read = understand<TxnRequest>(call.request, read_txn);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& request = std::get<TxnRequest>(read);
  return run(node, call, std::move(request.batch),
             [txn = std::move(request.txn)](json::Writer& out, const WriteResult& result) {
               put_txn(out, txn, result);
             });
}

// The namespace's history has a budget, and compacts itself. So this only says
// whether etcd would accept the revision.
api::Step compact(api::Services& node, api::Call& call, Now) {
  const std::variant<int64_t, Error> revision =
      understand<int64_t>(call.request, [](const Message& in) { return in.integer("revision"); });
  if (const auto* error = std::get_if<Error>(&revision)) return error_response(*error);
  return read_then(Consistency::kLinearizable,
                   [&node, wanted = std::get<int64_t>(revision)](Now) -> api::Step {
                     const Store& store = node.gateway.store();
                     const Index index{static_cast<uint64_t>(std::max<int64_t>(wanted, 0))};
                     if (index > store.applied()) return error_response(future_revision());
                     if (index < store.change_log().of(kNamespace).compacted())
                       return error_response(compacted());
                     return respond(node, store.applied(), [](json::Writer&) {});
                   });
}

const api::Operation kOperations[] = {
    {.method = http::Method::kPost,
     .path = "/v3/kv/range",
     .id = "etcdRange",
     .summary = "Reads keys like etcd v3",
     .need = api::Need::kViewer,
     .ns = kNamespace,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A RangeResponse.", object(kMessage)}},
     .errors = {429},
     .handler = range,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/put",
     .id = "etcdPut",
     .summary = "Writes a key like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A PutResponse.", object(kMessage)}},
     .errors = {400, 404},
     .handler = put,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/deleterange",
     .id = "etcdDeleteRange",
     .summary = "Deletes keys like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A DeleteRangeResponse.", object(kMessage)}},
     .errors = {400},
     .handler = delete_range,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/txn",
     .id = "etcdTxn",
     .summary = "Compares keys, then does all operations or none, like etcd v3",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .writes = true,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A TxnResponse.", object(kMessage)}},
     .errors = {400, 404},
     .handler = txn,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/kv/compaction",
     .id = "etcdCompact",
     .summary = "Has no effect: the nodes compact by themselves",
     .need = api::Need::kOperator,
     .ns = kNamespace,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A CompactionResponse.", object(kMessage)}},
     .errors = {400},
     .handler = compact,
     .translate = translate_problem},
    {.method = http::Method::kPost,
     .path = "/v3/watch",
     .id = "etcdWatch",
     .summary = "A stream of changes like etcd v3",
     .need = api::Need::kViewer,
     .ns = kNamespace,
     .freshness = api::Freshness::kCaughtUp,
     .ignores_query = true,
     .body = {.schema = object(kMessage), .is_optional = true},
     .results = {{200, "A line of JSON for each WatchResponse."}},
     .errors = {400},
     .handler = watch,
     .translate = translate_problem},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_key_operations() { return etcd::kOperations; }
}  // namespace patronus::api
