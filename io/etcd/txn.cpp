#include "io/etcd/txn.h"

#include <algorithm>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "io/etcd/responses.h"

namespace patronus::etcd {
namespace {

// Comparisons and steps of a transaction together, so that any fits an entry.
constexpr size_t kPartsMax = 3 * limits::kBatchOpsMax;

Error too_many_operations() { return error(Code::kInvalidArgument, "too many operations in txn request"); }

// Reads requests and keeps the first error.
class TxnReader {
 public:
  std::optional<Error> fault;
  BatchOp batch{std::string(kNamespace), {}, {}, std::vector<BatchStep>(), {}};

  Txn read(const Message& in, std::vector<Compare>& compare, std::vector<BatchStep>& then,
           std::vector<BatchStep>& otherwise) {
    for (const Message& one : listed(in, "compare")) read_compare(one, compare);
    // Some comparisons became two.
    if (compare.size() > limits::kBatchOpsMax && !fault) fault = too_many_operations();
    Txn txn;
    txn.success = read_steps(in, "success", then);
    txn.failure = read_steps(in, "failure", otherwise);
    return txn;
  }

  BatchStep read_put(const Message& in) {
    BatchStep step;
    step.kind = StepKind::kPut;
    step.key = in.bytes("key");
    step.value = Blob(in.bytes("value"));
    step.content_type = kValueType;
    step.lease = LeaseId{static_cast<uint64_t>(in.integer("lease"))};
    step.returns_old = in.boolean("prev_kv");
    step.keeps_value = in.boolean("ignore_value");
    step.keeps_life = in.boolean("ignore_lease");
    check_key(step.key);
    if (const auto wrong = new_key_fault(step.key); wrong && !fault)
      refuse("this key can't be stored: " + *wrong);
    if (step.keeps_value && step.value.size() != 0) refuse("value is provided");
    if (step.keeps_life && step.lease) refuse("lease is provided");
    if (step.value.size() > limits::kWideValueBytesMax) refuse("request is too large");
    return step;
  }

  BatchStep read_deletion(const Message& in) {
    BatchStep step;
    step.kind = StepKind::kDelete;
    step.key = in.bytes("key");
    step.end = in.bytes("range_end");
    step.returns_old = in.boolean("prev_kv");
    check_range(step.key, step.end);
    return step;
  }

 private:
  void refuse(const std::string& text) {
    if (!fault) fault = error(Code::kInvalidArgument, text);
  }
  void check_key(const std::string& key) {
    if (key.empty() && !fault) fault = no_key();
  }
  void check_range(const std::string& key, const std::string& end) {
    check_key(key);
    if (key.size() > limits::kWideKeyBytesMax || end.size() > limits::kWideKeyBytesMax)
      refuse("a key has at most " + std::to_string(limits::kWideKeyBytesMax) + " bytes");
    if (const auto wrong = key_fault(key); end.empty() && wrong) refuse("there can't be this key: " + *wrong);
  }

  std::vector<Message> listed(const Message& in, std::string_view name) {
    std::vector<Message> all = in.messages(name);
    parts_ += all.size();
    if (all.size() <= limits::kBatchOpsMax && parts_ <= kPartsMax) return all;
    if (!fault) fault = too_many_operations();
    return {};
  }

  void read_compare(const Message& in, std::vector<Compare>& all) {
    static constexpr CompareRelation kRelations[] = {CompareRelation::kEqual, CompareRelation::kGreater,
                                                     CompareRelation::kLess, CompareRelation::kNotEqual};
    static constexpr std::pair<CompareTarget, std::string_view> kTargets[] = {
        {CompareTarget::kVersion, "version"},
        {CompareTarget::kCreateRevision, "create_revision"},
        {CompareTarget::kModRevision, "mod_revision"},
        {CompareTarget::kValue, "value"},
        {CompareTarget::kLease, "lease"}};
    Compare compare;
    compare.key = in.bytes("key");
    compare.end = in.bytes("range_end");
    check_key(compare.key);
    if (compare.key.size() > limits::kWideKeyBytesMax || compare.end.size() > limits::kWideKeyBytesMax)
      refuse("a key has at most " + std::to_string(limits::kWideKeyBytesMax) + " bytes");
    compare.relation = kRelations[in.choice("result", {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"})];
    const auto& [target, operand] =
        kTargets[in.choice("target", {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"})];
    compare.target = target;
    if (target == CompareTarget::kValue) {
      compare.value = Blob(in.bytes(operand));
      if (compare.value.size() > limits::kWideValueBytesMax) refuse("request is too large");
    } else {
      const int64_t number = in.integer(operand);
      if (number < 0 && target != CompareTarget::kLease) refuse(std::string(operand) + " is negative");
      compare.number = static_cast<uint64_t>(number);
    }
    // For etcd, a key that doesn't exist never has another value either.
    if (target == CompareTarget::kValue && compare.relation == CompareRelation::kNotEqual) {
      all.push_back({compare.key, CompareTarget::kExists, CompareRelation::kEqual, 1, Blob(), compare.end});
    }
    all.push_back(std::move(compare));
  }

  std::vector<Txn::Op> read_steps(const Message& in, std::string_view name, std::vector<BatchStep>& steps) {
    std::vector<Txn::Op> ops;
    for (const Message& one : listed(in, name)) {
      Txn::Op& op = ops.emplace_back();
      if (const auto put = one.message("request_put")) {
        steps.push_back(read_put(*put));
      } else if (const auto deletion = one.message("request_delete_range")) {
        steps.push_back(read_deletion(*deletion));
      } else if (const auto range = one.message("request_range")) {
        op.range = etcd::read_range(*range);
        steps.push_back(read_step(op.range));
      } else if (const auto txn = one.message("request_txn")) {
        op.txn = read_branch(*txn, steps);
      } else {
        refuse("key not found");  // etcd's error for an empty request
      }
    }
    return ops;
  }

  BatchStep read_step(const RangeRequest& range) {
    check_range(range.key, range.end);
    if (range.revision > 0) refuse("a transaction reads only the latest revision");
    BatchStep step;
    step.kind = StepKind::kGet;
    step.key = range.key;
    step.end = range.end;
    // One more than the limit shows that there are more.
    if (range.limit < limits::kDeletePrefixKeysMax && range.limit != 0 && !range.needs_all())
      step.number = static_cast<uint32_t>(range.limit + 1);
    if (range.count_only) step.number = 1;
    return step;
  }

  std::shared_ptr<const Txn> read_branch(const Message& in, std::vector<BatchStep>& steps) {
    BatchStep step;
    step.kind = StepKind::kBranch;
    step.number = static_cast<uint32_t>(batch.branches.size());
    steps.push_back(step);
    // Its own branches come after it.
    batch.branches.emplace_back();
    BatchBranch branch;
    auto txn = std::make_shared<const Txn>(read(in, branch.compare, branch.then, branch.otherwise));
    batch.branches[step.number] = std::move(branch);
    if (batch.branches.size() > limits::kBatchOpsMax && !fault) fault = too_many_operations();
    return txn;
  }

  size_t parts_ = 0;
};

// What a list of steps may write, with all its branches.
struct Written {
  std::set<std::string_view> puts;
  std::vector<KeyRange> deletions;

  [[nodiscard]] bool has(std::string_view key) const {
    return puts.contains(key) || std::any_of(deletions.begin(), deletions.end(),
                                             [&](const KeyRange& range) { return range.contains(key); });
  }
};

// nullopt if a key may be written twice, which etcd refuses. Of a branch, only one side is executed.
std::optional<Written> written_by(const BatchOp& op, const std::vector<BatchStep>& steps) {
  Written all;
  for (const BatchStep& step : steps) {
    if (step.kind == StepKind::kDelete) all.deletions.push_back({step.key, step.end});
  }
  for (const BatchStep& step : steps) {
    if (step.kind != StepKind::kBranch) continue;
    std::optional<Written> then = written_by(op, op.branches[step.number].then);
    std::optional<Written> otherwise = written_by(op, op.branches[step.number].otherwise);
    if (!then || !otherwise) return std::nullopt;
    then->puts.merge(otherwise->puts);
    if (std::any_of(then->puts.begin(), then->puts.end(), [&](std::string_view key) { return all.has(key); }))
      return std::nullopt;
    all.puts.merge(then->puts);
    for (const Written* side : {&*then, &*otherwise})
      all.deletions.insert(all.deletions.end(), side->deletions.begin(), side->deletions.end());
  }
  for (const BatchStep& step : steps) {
    if (step.kind != StepKind::kPut) continue;
    if (all.has(step.key)) return std::nullopt;
    all.puts.insert(step.key);
  }
  return all;
}

std::variant<BatchOp, Error> batch_of(TxnReader&& reader, BatchStep&& step) {
  if (reader.fault) return std::move(*reader.fault);
  reader.batch.then.push_back(std::move(step));
  return std::move(reader.batch);
}

// Writes the results, which are in the order of execution.
class ResultWriter {
 public:
  ResultWriter(json::Writer& out, const WriteResult& result)
      : out_(out), revision_(result.revision), left_(result.steps) {}

  void write(const Txn& txn, bool succeeded) {
    put_flag(out_, "succeeded", succeeded);
    const std::vector<Txn::Op>& ops = succeeded ? txn.success : txn.failure;
    if (ops.empty()) return;
    out_.begin_array("responses");
    for (const Txn::Op& op : ops) {
      const StepResult& result = left_.front();
      left_ = left_.subspan(1);
      out_.begin_object();
      write_one(op, result);
      out_.end();
    }
    out_.end();
  }

 private:
  void write_one(const Txn::Op& op, const StepResult& result) {
    if (op.txn) {
      out_.begin_object("response_txn").begin_object("header").end();
      write(*op.txn, result.branched);
      out_.end();
      return;
    }
    const bool is_put = result.kind == StepKind::kPut;
    out_.begin_object(is_put                          ? "response_put"
                      : result.kind == StepKind::kGet ? "response_range"
                                                      : "response_delete_range");
    put_header(out_, revision_);
    if (is_put) {
      put_put(out_, result);
    } else if (result.kind == StepKind::kGet) {
      put_found(out_, op.range, found_by(result));
    } else {
      put_deletion(out_, result);
    }
    out_.end();
  }

  static Found found_by(const StepResult& result) {
    Found found;
    found.count = result.count;
    for (const KeyRecord& one : result.keys) found.keys.push_back(view_of(one.key, one.record));
    if (result.record) {
      found.keys.push_back(view_of(result.key, *result.record));
      found.count = 1;
    }
    return found;
  }

  json::Writer& out_;
  Index revision_;
  std::span<const StepResult> left_;
};

}  // namespace

std::variant<BatchOp, Error> read_put(const Message& in) {
  TxnReader reader;
  BatchStep step = reader.read_put(in);
  return batch_of(std::move(reader), std::move(step));
}

std::variant<BatchOp, Error> read_deletion(const Message& in) {
  TxnReader reader;
  BatchStep step = reader.read_deletion(in);
  return batch_of(std::move(reader), std::move(step));
}

std::variant<TxnRequest, Error> read_txn(const Message& in) {
  TxnReader reader;
  BatchOp& batch = reader.batch;
  Txn txn = reader.read(in, batch.compare, batch.then, *batch.otherwise);
  if (reader.fault) return std::move(*reader.fault);
  if (!written_by(batch, batch.then) || !written_by(batch, *batch.otherwise))
    return error(Code::kInvalidArgument, "duplicate key given in txn request");
  return TxnRequest{std::move(batch), std::move(txn)};
}

std::optional<Error> error_of(const WriteResult& result) {
  switch (result.outcome) {
    case Outcome::kNoSuchLease:
      return error(Code::kNotFound, "requested lease not found");
    case Outcome::kNotFound:
      return error(Code::kInvalidArgument, "key not found");
    case Outcome::kTooLarge:
      return error(Code::kInvalidArgument, "the transaction concerns more keys or values than one may");
    case Outcome::kRefused:
      return too_many_operations();
    default:
      return std::nullopt;
  }
}

void put_put(json::Writer& out, const StepResult& result) {
  if (result.keys.empty()) return;
  out.begin_object("prev_kv");
  put_key(out, view_of(result.keys.front().key, result.keys.front().record));
  out.end();
}

void put_deletion(json::Writer& out, const StepResult& result) {
  put_number(out, "deleted", result.deleted);
  if (result.keys.empty()) return;
  out.begin_array("prev_kvs");
  for (const KeyRecord& one : result.keys) {
    out.begin_object();
    put_key(out, view_of(one.key, one.record));
    out.end();
  }
  out.end();
}

void put_txn(json::Writer& out, const Txn& txn, const WriteResult& result) {
  ResultWriter(out, result).write(txn, result.succeeded);
}

}  // namespace patronus::etcd
