// Keys of etcd's clients. They are the keys of the namespace `etcd`, or of the one that their token names.
#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "core/base/number_text.h"
#include "core/state/kv/collections/long_string.h"
#include "io/contract/settings/live_settings.h"
#include "io/node/operations/operations.h"
#include "io/services/etcd/call.h"
#include "io/services/etcd/long_response.h"
#include "io/services/etcd/numbers.h"
#include "io/services/etcd/range.h"
#include "io/services/etcd/reading.h"
#include "io/services/etcd/txn.h"
#include "io/services/etcd/watch.h"

namespace patronus::etcd {
namespace {

std::string_view first_key(const BatchOp& batch) {
  return batch.then.empty() ? std::string_view() : batch.then.front().key;
}

// Only a read of one key returns the bytes of a long string. Elsewhere its value is empty, as in histories.
api::Step respond_with_long_string(const Client& client, const RangeRequest& request, KeyView one) {
  if (string_size(one) > limits::kRedisValueBytesMax)
    return error_response(
        error(Code::kResourceExhausted, "the key holds a bitmap that is too large to read at once"));
  const std::optional<std::string> bytes = read_long_string(client.store().kv(), client.ns, one);
  if (!bytes) return error_response(compacted());
  one.value = *bytes;
  return client.respond([&](Out& out) { put_found(out, request, {{one}, 1}); });
}

api::Step respond_with_range(Reading& read) {
  const RangeRequest& wanted = read.request().ranges.front();
  if (const std::vector<Item>& found = read.kept(0); wanted.end.empty() && !wanted.keys_only &&
                                                     !found.empty() &&
                                                     found[0].view().type == ValueType::kLongString)
    return respond_with_long_string(read.client(), wanted, found[0].view());
  const auto put = [&](Out& out) { read.put_range(out, 0); };
  return send_in_pieces(read.client(), {read.client(), Call::kSingle, read.result().revision, put});
}

api::Step range(api::View& node, api::Call& call, Now) {
  RangeRequest read = TRY(understand<RangeRequest>(call, read_range));
  TxnRequest request;
  const RangeRequest& wanted = request.ranges.emplace_back(std::move(read));
  if (wanted.key.empty()) return error_response(no_key());
  call.key = wanted.key;
  const Consistency consistency = wanted.is_stale ? Consistency::kStale : Consistency::kLinearizable;
  return std::make_shared<Reading>(Client(node, call), std::move(request))
      ->run(consistency, respond_with_range);
}

api::Step run_step(api::View& node, api::Call& call, Result<BatchStep, http::Response>&& read,
                   PutResult&& fields) {
  if (!read.ok()) return read.error();
  BatchStep& step = *read;
  call.key = step.key;
  if (!step.lease) {
    const Responder client(node, call);
    return client.submit(write_by(*call.caller, write_of(client.ns, std::move(step))), std::move(fields));
  }
  return run_translated(Client(node, call), {{}, {}, {std::move(step)}, std::vector<BatchStep>()},
                        [fields = std::move(fields)](const Client& client, BatchOp&& batch) mutable {
                          return client.run(std::move(batch), std::move(fields));
                        });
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

api::Step respond_with_reads(Reading& read) {
  const auto put = [&](Out& out) {
    put_txn(out, read.request(), read.result(), [&](size_t range) { read.put_range(out, range); });
  };
  return send_in_pieces(read.client(), {read.client(), Call::kSingle, read.result().revision, put});
}

api::Step write_txn(Reading& past) {
  if (!past.client().may(Action::kWrite)) return error_response(permission_denied());
  return past.client().run(
      std::move(past.request().batch), [read = past.shared_from_this()](Out& out, const WriteResult& result) {
        put_txn(out, read->request(), result, [&](size_t range) { read->put_range(out, range); });
      });
}

size_t txn_ops_max(const StateView& store) {
  const std::string* setting = store.registry().cluster_settings().find(kTxnOpsSetting);
  const std::optional<int64_t> number = setting != nullptr ? exact_number(*setting) : std::nullopt;
  return number ? static_cast<size_t>(*number) : limits::kBatchOpsMax;
}

api::Step txn(api::View& node, api::Call& call, Now) {
  TxnRequest read = TRY(understand<TxnRequest>(
      call, [&](const Message& in) { return read_txn(in, txn_ops_max(node.state), node.state.meter()); }));
  const auto reading = std::make_shared<Reading>(Client(node, call), std::move(read));
  const Client& client = reading->client();
  const TxnRequest& request = reading->request();
  const std::vector<RangeRequest>& ranges = request.ranges;
  call.key = first_key(request.batch);
  if (request.kind == TxnRequest::Kind::kReads) {
    const bool is_stale = !ranges.empty() && std::ranges::all_of(ranges, &RangeRequest::is_stale);
    return reading->run(is_stale ? Consistency::kStale : Consistency::kLinearizable, respond_with_reads);
  }
  if (auto problem = api::namespace_problem(node.gateway, client.caller, Action::kWrite, client.ns))
    return std::move(*problem);
  const auto needs_read = [&](const RangeRequest& one) {
    return one.revision > 0 || !knows_numbers(client, one);
  };
  if (std::ranges::any_of(ranges, needs_read) || !knows_numbers(client, request.batch))
    return reading->run(Consistency::kLinearizable, write_txn);
  reading->translate();
  return write_txn(*reading);
}

api::Step compact_before(const Client& client, Index revision) {
  return api::Write{write_by(client.caller, CompactOp{client.ns, revision}),
                    [client](const WriteResult& result, Now) -> api::Step {
                      if (result.outcome == Outcome::kOutOfOrder) return error_response(future_revision());
                      if (result.outcome == Outcome::kNotFound) return error_response(compacted());
                      if (result.outcome != Outcome::kOk) return api::write_problem(result);
                      return client.respond(result.revision, [](Out&) {});
                    }};
}

api::Step compact(api::View& node, api::Call& call, Now) {
  const int64_t wanted =
      TRY(understand<int64_t>(call, [](const Message& in) { return in.integer({1, "revision"}); }));
  const auto revision = static_cast<uint64_t>(std::max<int64_t>(wanted, 0));
  const Client client(node, call);
  return when_known(knows_revision(client, revision), [client, revision]() -> api::Step {
    if (!knows_revision(client, revision)) return error_response(future_revision());
    return compact_before(client, client.numbering().index_up_to(revision));
  });
}

const api::Operation kOperations[] = {
    {.route = method_at("/v3/kv/range"),
     .id = "etcdRange",
     .summary = "Read a range of keys (etcd v3 API)",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .writes = false,
     .results = {{200, "A RangeResponse."}},
     .errors = {429},
     .handler = range},
    {.route = method_at("/v3/kv/put"),
     .id = "etcdPut",
     .summary = "Write a key (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A PutResponse."}},
     .errors = {400, 404},
     .handler = put},
    {.route = method_at("/v3/kv/deleterange"),
     .id = "etcdDeleteRange",
     .summary = "Delete a range of keys (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "A DeleteRangeResponse."}},
     .errors = {400},
     .handler = delete_range},
    {.route = method_at("/v3/kv/txn"),
     .id = "etcdTxn",
     .summary = "Compare keys, then apply operations atomically (etcd v3 API)",
     .description = "Requires write permission if any branch contains a put or delete.",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .body = {.schema = object(kMessage), .is_optional = true, .is_large = true},
     .results = {{200, "A TxnResponse."}},
     .errors = {400, 404, 429},
     .handler = txn},
    {.route = method_at("/v3/kv/compaction"),
     .id = "etcdCompact",
     .summary = "Compact the history before a revision (etcd v3 API)",
     .need = api::Need::kOperator,
     .in_etcd_namespace = true,
     .results = {{200, "A CompactionResponse."}},
     .errors = {400},
     .handler = compact},
    {.route = method_at("/v3/watch", nullptr),
     .id = "etcdWatch",
     .summary = "Watch for changes (etcd v3 API)",
     .need = api::Need::kViewer,
     .in_etcd_namespace = true,
     .freshness = api::Freshness::kCaughtUp,
     .writes = false,
     .results = {{200, "One line of JSON per WatchResponse."}},
     .errors = {400},
     .handler = watch},
};

}  // namespace
}  // namespace patronus::etcd

namespace patronus::api {
std::span<const Operation> etcd_key_operations() { return etcd::kOperations; }
}  // namespace patronus::api
