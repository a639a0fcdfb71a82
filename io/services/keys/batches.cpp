#include "io/services/keys/batches.h"

#include <algorithm>
#include <array>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/leases/lease_ops.h"
#include "io/base/json/base64.h"
#include "io/base/json/json.h"
#include "io/base/json/utf8.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/http/media_type.h"
#include "io/services/keys/collections.h"
#include "io/services/keys/key_json.h"
#include "io/services/keys/leases.h"

namespace patronus::api {
namespace {

// A key is given as text, or in base64 for arbitrary bytes.
std::string read_key(json::Fields& in, StepKind kind) {
  const std::optional<std::string> coded =
      in.optional_string("key_base64", {.bytes_max = limits::kWideKeyBytesMax * 4 / 3 + 4});
  const std::string_view field = coded ? "key_base64" : "key";
  if (coded && in.optional_value("key") != nullptr) in.error(field, "cannot be combined with key");
  const std::optional<std::string> key =
      coded ? json::base64_decode(*coded)
            : in.required_string("key", {.bytes_max = limits::kWideKeyBytesMax});
  if (!key) {
    in.error(field, "is not valid base64");
    return {};
  }
  if (!in.has(field) || (kind == StepKind::kDeletePrefix && key->empty())) return *key;
  if (const auto fault = kind == StepKind::kPut ? new_key_fault(*key) : key_fault(*key))
    in.error(field, *fault);
  return *key;
}

// A value is given as text, or in base64 for arbitrary bytes.
Blob read_value(json::Fields& in, std::string& content_type) {
  const std::optional<std::string> text =
      in.optional_string("value", {.bytes_max = limits::kWideValueBytesMax});
  const std::optional<std::string> coded =
      in.optional_string("value_base64", {.bytes_max = limits::kWideValueBytesMax * 4 / 3 + 4});
  if (text && coded) in.error("value_base64", "cannot be combined with value");
  if (in.optional_value("value") == nullptr && in.optional_value("value_base64") == nullptr)
    in.error("value", in.has("value") ? R"(must not be null; use "" for an empty value)" : "is missing",
             json::FieldFault::kMissing);
  content_type = text ? "text/plain; charset=utf-8" : "application/octet-stream";
  if (const auto type =
          in.optional_string("content_type", {.bytes_min = 1, .bytes_max = limits::kContentTypeBytesMax})) {
    if (const std::optional<std::string> fault = content_type_fault(*type)) in.error("content_type", *fault);
    content_type = *type;
  }
  if (text) return Blob(*text);
  if (!coded) return Blob();
  std::optional<std::string> bytes = json::base64_decode(*coded);
  if (!bytes) {
    in.error("value_base64", "is not valid base64");
    return Blob();
  }
  if (bytes->size() > limits::kWideValueBytesMax) {
    in.error("value_base64", "exceeds the limit of " + std::to_string(limits::kWideValueBytesMax) + " bytes");
  }
  return Blob(std::move(*bytes));
}

BatchStep read_step(json::Fields& in) {
  BatchStep step;
  const std::string op = in.required_string("op", {.bytes_max = 32});
  if (op == "put") {
    step.kind = StepKind::kPut;
    step.value = read_value(in, step.content_type);
    step.ttl_ms = in.optional_int("ttl_seconds", 1, limits::kKeyTtlSecondsMax).value_or(0) * 1000;
    if (const auto lease = in.optional_string("lease", {.bytes_max = limits::kAccountIdBytesMax})) {
      step.lease = lease_id(*lease).value_or(LeaseId{});
      if (!step.lease) in.error("lease", "is not a valid lease ID: expected 16 hexadecimal digits");
      if (step.ttl_ms != 0) in.error("lease", "can't be combined with ttl_seconds");
    }
  } else if (op == "get") {
    step.kind = StepKind::kGet;
  } else if (op == "delete") {
    step.kind = StepKind::kDelete;
  } else if (op == "delete_prefix") {
    step.kind = StepKind::kDeletePrefix;
  } else if (in.has("op")) {
    in.error("op", "must be put, get, delete or delete_prefix");
  }
  step.key = read_key(in, step.kind);
  return step;
}

void read_operand(json::Fields& in, Compare& compare, std::string& words) {
  switch (compare.target) {
    case CompareTarget::kExists: {
      const bool wanted = in.required_bool("value");
      compare.number = wanted ? 1 : 0;
      words += wanted ? "true" : "false";
      break;
    }
    case CompareTarget::kVersion:
    case CompareTarget::kCreateRevision:
    case CompareTarget::kModRevision:
    case CompareTarget::kLease:
    case CompareTarget::kLock:
      compare.number = static_cast<uint64_t>(in.required_int("value", 0));
      words += std::to_string(compare.number);
      break;
    case CompareTarget::kValue: {
      std::string ignored;
      compare.value = read_value(in, ignored);
      words += "the given value";
      break;
    }
  }
}

Compare read_compare(json::Fields& in, std::string& words) {
  Compare compare;
  compare.key = read_key(in, StepKind::kGet);
  const std::string target = in.required_string("target", {.bytes_max = 32});
  const std::string op = in.required_string("op", {.bytes_max = 8});
  words =
      target + " of " + (json::is_valid_utf8(compare.key) ? compare.key : "the given key") + " " + op + " ";
  if (op == "=") {
    compare.relation = CompareRelation::kEqual;
  } else if (op == "!=") {
    compare.relation = CompareRelation::kNotEqual;
  } else if (op == "<") {
    compare.relation = CompareRelation::kLess;
  } else if (op == ">") {
    compare.relation = CompareRelation::kGreater;
  } else if (in.has("op")) {
    in.error("op", "must be =, !=, < or >");
  }
  if (target == "exists") {
    compare.target = CompareTarget::kExists;
  } else if (target == "version") {
    compare.target = CompareTarget::kVersion;
  } else if (target == "mod_revision") {
    compare.target = CompareTarget::kModRevision;
  } else if (target == "value") {
    compare.target = CompareTarget::kValue;
  } else if (target == "lock") {
    compare.target = CompareTarget::kLock;
    if (const auto fault = lock_fault(compare.key)) in.error("key", "is not a valid lock name: " + *fault);
  } else {
    if (in.has("target")) in.error("target", "must be exists, version, mod_revision, value or lock");
    (void)in.optional_value("value");
    return compare;
  }
  read_operand(in, compare, words);
  return compare;
}

size_t bytes_of(const BatchOp& op) {
  size_t bytes = 0;
  for (const Compare& compare : op.compare) bytes += compare.key.size() + compare.value.size();
  for (const BatchStep& step : op.then)
    bytes += step.key.size() + step.value.size() + step.content_type.size();
  if (op.otherwise) {
    for (const BatchStep& step : *op.otherwise)
      bytes += step.key.size() + step.value.size() + step.content_type.size();
  }
  return bytes;
}

Problem batch_fault(const json::Fields& in) {
  const std::string detail = "the batch has " + std::to_string(in.errors().size()) + " error" +
                             (in.errors().size() == 1 ? "" : "s") +
                             "; first error: " + in.errors().front().field + " " + in.errors().front().reason;
  Problem problem = in.only_invalid() ? Problem::invalid("invalid_batch", detail)
                                      : Problem::bad_request("malformed_batch", detail);
  return std::move(problem).with_errors(in.errors());
}

}  // namespace

std::optional<std::string> content_type_fault(std::string_view content_type) {
  if (content_type.size() > limits::kContentTypeBytesMax)
    return "must not be longer than " + std::to_string(limits::kContentTypeBytesMax) + " characters";
  const bool is_printable = std::ranges::all_of(content_type, [](char c) { return c >= 0x20 && c < 0x7f; });
  if (!is_printable) return "must contain only printable ASCII characters";
  if (!http::parse_media_type(content_type)) return "must be a valid media type such as text/plain";
  return std::nullopt;
}

Checked<BatchOp> read_batch(const std::string& ns, std::string_view body,
                            std::vector<std::string>& compares) {
  auto parsed = json::parse(json::without_mark(body));
  if (const auto* error = parsed.if_error()) {
    return Problem::bad_request("malformed_json",
                                error->reason + " at byte " + std::to_string(error->offset));
  }
  json::Fields in(*parsed);
  BatchOp op;
  op.ns = ns;
  in.optional_objects("compare", limits::kBatchOpsMax, [&](json::Fields& fields) {
    std::string words;
    op.compare.push_back(read_compare(fields, words));
    compares.push_back(std::move(words));
  });
  in.required_objects("then", limits::kBatchOpsMax,
                      [&](json::Fields& fields) { op.then.push_back(read_step(fields)); });
  std::vector<BatchStep> otherwise;
  if (in.optional_objects("else", limits::kBatchOpsMax,
                          [&](json::Fields& fields) { otherwise.push_back(read_step(fields)); })) {
    op.otherwise = std::move(otherwise);
  }
  if (!in.finish()) return batch_fault(in);
  if (bytes_of(op) > limits::kBatchBytesMax) {
    return Problem::too_large("batch_too_large", "the keys and values in a batch must not exceed " +
                                                     std::to_string(limits::kBatchBytesMax) +
                                                     " bytes in total");
  }
  return op;
}

namespace {

Problem batch_problem(const std::vector<std::string>& compares, const WriteResult& result) {
  switch (result.outcome) {
    case Outcome::kCompareFailed: {
      const size_t which = result.failed_compare;
      const std::string words = which < compares.size() ? compares[which] : std::string("a comparison");
      return Problem::conflict("compare_failed", "comparison " + std::to_string(which) + " failed: " + words)
          .with_errors({{"compare[" + std::to_string(which) + "]", "failed: " + words}});
    }
    case Outcome::kTooLarge:
      return Problem::invalid("batch_result_too_large",
                              "the batch exceeds the limit on the amount of data affected or returned");
    case Outcome::kNoSuchLease:
    case Outcome::kLockLost:
      return lease_problem(result);
    default:
      return write_problem(result);
  }
}

contract::BatchResults results_of(const StateView& store, std::string_view ns, const WriteResult& result) {
  static constexpr std::array<std::string_view, 5> kNames{"", "put", "get", "delete", "delete_prefix"};
  contract::BatchResults all{.succeeded = result.succeeded, .revision = result.revision};
  for (const StepResult& step : result.steps) {
    contract::BatchResult one{{contract::AnyBytes::of(step.key)}};
    if (step.kind == StepKind::kGet) {
      if (step.record) one = {content_of(typed_view(store, ns, step.key, *step.record), true)};
      one.found = step.record.has_value();
    } else if (step.kind != StepKind::kPut) {
      one.deleted = step.deleted;
    } else if (step.record) {
      one = {content_of(view_of(step.key, *step.record), false)};
      one.content_type.reset();
    }
    one.op = kNames[static_cast<size_t>(step.kind)];
    all.results.push_back(std::move(one));
  }
  return all;
}

Step run_batch(View& node, Call& call, Now) {
  const http::Request& request = call.request;
  const Caller& caller = *call.caller;
  if (const auto fault = refuse_namespace(request)) return *fault;
  if (!is_sent_as_json(request)) return not_json();
  std::vector<std::string> compares;
  BatchOp batch = TRY(read_batch(request.path_param("namespace"), request.body, compares));
  for (const Compare& compare : batch.compare) {
    if (compare.target == CompareTarget::kLock)
      TRY(checked_lock(node.gateway, caller, Action::kRead, compare.key));
  }
  ClientWrite write = write_by(caller, std::move(batch));
  const std::string& owner = MUTANT(kKeyOfSession) ? caller.session : caller.user;
  write.idempotency = TRY(idempotency(request, owner));
  auto respond = [&node, ns = request.path_param("namespace"), compares = std::move(compares)](
                     const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return batch_problem(compares, result);
    return respond_with(results_of(node.state, ns, result));
  };
  return Write{std::move(write), std::move(respond)};
}

const Operation kBatchOperations[] = {
    // Keys may be called "batch" too, so only a POST leads here.
    {.route = contract::kRunBatch,
     .id = "batch",
     .summary = "Compare keys, then apply up to 128 operations atomically",
     .need = Need::kOperator,
     .is_exact = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .body = {.schema = object<contract::Batch>(), .is_large = true},
     .results = {{200, "The results of the operations."}},
     .errors = {404, 409, 412},
     .handler = run_batch},
};

}  // namespace

std::span<const Operation> batch_operations() { return kBatchOperations; }

}  // namespace patronus::api
