// Keys of etcd's clients. They are the keys of the namespace `etcd`, or of the one that their token names.
#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "io/node/operations/operations.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/range.h"
#include "io/services/etcd/range_stream.h"
#include "io/services/etcd/txn.h"
#include "io/services/etcd/watch.h"

namespace patronus::etcd {
namespace {

std::string_view first_key(const BatchOp& batch) {
  return batch.then.empty() ? std::string_view() : batch.then.front().key;
}

api::Step range(api::View& node, api::Call& call, Now) {
  std::variant<RangeRequest, Error> read = understand<RangeRequest>(call, read_range);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& request = std::get<RangeRequest>(read);
  call.key = request.key;
  const Consistency consistency = request.is_stale ? Consistency::kStale : Consistency::kLinearizable;
  return read_then(
      consistency, [client = Client(node, call), request = std::move(request)](Now) -> api::Step {
        std::variant<Found, TooMany, Error> found = find_keys(client.store(), client.ns, request);
        if (const auto* error = std::get_if<Error>(&found)) return error_response(*error);
        if (auto* all = std::get_if<Found>(&found))
          return client.respond([&](Out& out) { put_found(out, request, std::move(*all)); });
        return api::BeginStream{client.response({}), std::make_unique<RangeStream>(client, request)};
      });
}

api::Step run_step(api::View& node, api::Call& call, std::variant<BatchStep, Error>&& read,
                   PutResult&& fields) {
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& step = std::get<BatchStep>(read);
  call.key = step.key;
  const std::string_view ns = node.gateway.etcd_namespace(*call.caller);
  return Responder(node, call)
      .submit(write_by(*call.caller, write_of(ns, std::move(step))), std::move(fields));
}

api::Step put(api::View& node, api::Call& call, Now) {
  return run_step(node, call, understand<BatchStep>(call, read_put), [](Out& out, const WriteResult& result) {
    if (!result.steps.empty()) put_put(out, result.steps.front());
  });
}

api::Step delete_range(api::View& node, api::Call& call, Now) {
  return run_step(node, call, understand<BatchStep>(call, read_deletion),
                  [](Out& out, const WriteResult& result) { put_deletion(out, result.steps.front()); });
}

api::Step run_txn(const Client& client, TxnRequest&& request) {
  return client.run(std::move(request.batch),
                    [txn = std::move(request.txn), past = std::move(request.past)](
                        Out& out, const WriteResult& result) { put_txn(out, txn, past, result); });
}

// Each part of the reads is a read of its own, so other clients are served in between.
api::Step read_past_and_run(const Client& client, TxnRequest&& request) {
  const Consistency consistency = request.past.empty() ? Consistency::kLinearizable : Consistency::kStale;
  return read_then(consistency, [client, request = std::move(request)](Now) mutable -> api::Step {
    if (!client.may(Action::kWrite)) return error_response(permission_denied());
    if (const std::optional<Error> error = read_past(client.store(), request)) return error_response(*error);
    if (request.past.size() < request.past_reads.size()) return read_past_and_run(client, std::move(request));
    return run_txn(client, std::move(request));
  });
}

api::Step txn(api::View& node, api::Call& call, Now) {
  std::variant<TxnRequest, Error> read = understand<TxnRequest>(call, read_txn);
  if (const auto* error = std::get_if<Error>(&read)) return error_response(*error);
  auto& request = std::get<TxnRequest>(read);
  const Client client(node, call);
  request.batch.ns = client.ns;
  call.key = first_key(request.batch);
  if (request.past_reads.empty()) return run_txn(client, std::move(request));
  return read_past_and_run(client, std::move(request));
}

// In protocol version 1 all namespaces have one history. So this only says whether the revision is in it.
api::Step pretend_to_compact(const Client& client, Index revision) {
  return read_then(Consistency::kLinearizable, [client, revision](Now) -> api::Step {
    if (revision > client.store().applied()) return error_response(future_revision());
    if (revision < client.store().change_log().of(client.ns).oldest()) return error_response(compacted());
    return client.respond([](Out&) {});
  });
}

api::Step compact(api::View& node, api::Call& call, Now) {
  const std::variant<int64_t, Error> wanted =
      understand<int64_t>(call, [](const Message& in) { return in.integer({1, "revision"}); });
  if (const auto* error = std::get_if<Error>(&wanted)) return error_response(*error);
  const Index revision{static_cast<uint64_t>(std::max<int64_t>(std::get<int64_t>(wanted), 0))};
  const Client client(node, call);
  return api::Write{write_by(client.caller, CompactOp{client.ns, revision}),
                    [client, revision](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome == Outcome::kTooOld) return pretend_to_compact(client, revision);
                      if (result.outcome == Outcome::kOutOfOrder) return error_response(future_revision());
                      if (result.outcome == Outcome::kNotFound) return error_response(compacted());
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return client.respond(result.revision, [](Out&) {});
                    }};
}

const api::Operation kOperations[] = {
    {.route = method_at("/v3/kv/range"),
     .id = "etcdRange",
     .summary = "Reads keys like etcd v3",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .results = {{200, "A RangeResponse."}},
     .errors = {429},
     .handler = range},
    {.route = method_at("/v3/kv/put"),
     .id = "etcdPut",
     .summary = "Writes a key like etcd v3",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .writes = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A PutResponse."}},
     .errors = {400, 404},
     .handler = put},
    {.route = method_at("/v3/kv/deleterange"),
     .id = "etcdDeleteRange",
     .summary = "Deletes keys like etcd v3",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .writes = true,
     .results = {{200, "A DeleteRangeResponse."}},
     .errors = {400},
     .handler = delete_range},
    {.route = method_at("/v3/kv/txn"),
     .id = "etcdTxn",
     .summary = "Compares keys, then does all operations or none, like etcd v3",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .writes = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A TxnResponse."}},
     .errors = {400, 404},
     .handler = txn},
    {.route = method_at("/v3/kv/compaction"),
     .id = "etcdCompact",
     .summary = "Gives up the history before a revision, like etcd v3",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .writes = true,
     .results = {{200, "A CompactionResponse."}},
     .errors = {400},
     .handler = compact},
    {.route = method_at("/v3/watch", nullptr),
     .id = "etcdWatch",
     .summary = "A stream of changes like etcd v3",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .freshness = api::Freshness::kCaughtUp,
     .results = {{200, "A line of JSON for each WatchResponse."}},
     .errors = {400},
     .handler = watch},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_key_operations() { return etcd::kOperations; }
}  // namespace patronus::api
