#include "io/services/etcd/txn.h"

#include <algorithm>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/kv/key_ranges.h"
#include "core/state/kv/limits.h"

namespace patronus::etcd {
namespace {

// Comparisons and operations of a transaction together. Each counts once for every transaction that it is in.
constexpr size_t kPartsMax = 5 * limits::kWideBatchOpsMax;
// What an entry has besides its batch, at most.
constexpr size_t kCommandBytes = 4 * limits::kKiB;

Error too_many_operations() { return error(Code::kInvalidArgument, "too many operations in txn request"); }

// Reads requests and keeps the first error.
class TxnReader {
 public:
  std::optional<Error> fault;
  BatchOp batch{{}, {}, {}, std::vector<BatchStep>(), {}};
  std::vector<RangeRequest> ranges;
  bool writes = false;
  size_t parts = 0;

  // An inner transaction may have as many operations as the outer one. In etcd they share that number, but
  // programs may rely on what earlier releases have accepted.
  Txn read(const Message& in, size_t ops_max, std::vector<Compare>& compare, std::vector<BatchStep>& then,
           std::vector<BatchStep>& otherwise) {
    const std::vector<Message> compares = in.messages({1, "compare"});
    const std::vector<Message> success = in.messages({2, "success"});
    const std::vector<Message> failure = in.messages({3, "failure"});
    const size_t ops = std::max({compares.size(), success.size(), failure.size()});
    parts += (depth_ + 1) * (compares.size() + success.size() + failure.size());
    if ((ops > ops_max || parts > kPartsMax) && !fault) fault = too_many_operations();
    if (fault) return {};
    for (const Message& one : compares) read_compare(one, compare);
    // Some comparisons became two.
    if (compare.size() > limits::kWideBatchOpsMax && !fault) fault = too_many_operations();
    ++depth_;
    Txn txn{read_steps(success, ops_max, then), read_steps(failure, ops_max, otherwise)};
    --depth_;
    return txn;
  }

  BatchStep read_put(const Message& in) {
    BatchStep step;
    step.kind = StepKind::kPut;
    writes = true;
    step.key = in.bytes({1, "key"});
    step.value = Blob(in.bytes({2, "value"}));
    step.content_type = kValueType;
    step.lease = LeaseId{static_cast<uint64_t>(in.integer({3, "lease"}))};
    step.returns_old = in.boolean({4, "prev_kv"});
    step.keeps_value = in.boolean({5, "ignore_value"});
    step.keeps_life = in.boolean({6, "ignore_lease"});
    if (!fault) fault = put_fault(step);
    return step;
  }

  BatchStep read_deletion(const Message& in) {
    BatchStep step;
    step.kind = StepKind::kDelete;
    writes = true;
    step.key = in.bytes({1, "key"});
    step.end = in.bytes({2, "range_end"});
    step.returns_old = in.boolean({3, "prev_kv"});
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
      refuse("key exceeds the maximum length of " + std::to_string(limits::kWideKeyBytesMax) + " bytes");
    if (const auto wrong = key_fault(key); end.empty() && wrong) refuse("invalid key: " + *wrong);
  }

  void read_compare(const Message& in, std::vector<Compare>& all) {
    static constexpr CompareRelation kRelations[] = {CompareRelation::kEqual, CompareRelation::kGreater,
                                                     CompareRelation::kLess, CompareRelation::kNotEqual};
    static constexpr std::pair<CompareTarget, Field> kTargets[] = {
        {CompareTarget::kVersion, {4, "version"}},
        {CompareTarget::kCreateRevision, {5, "create_revision"}},
        {CompareTarget::kModRevision, {6, "mod_revision"}},
        {CompareTarget::kValue, {7, "value"}},
        {CompareTarget::kLease, {8, "lease"}}};
    Compare compare;
    compare.key = in.bytes({3, "key"});
    compare.end = in.bytes({64, "range_end"});
    check_key(compare.key);
    if (compare.key.size() > limits::kWideKeyBytesMax || compare.end.size() > limits::kWideKeyBytesMax)
      refuse("key exceeds the maximum length of " + std::to_string(limits::kWideKeyBytesMax) + " bytes");
    compare.relation = kRelations[in.choice({1, "result"}, {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"})];
    const auto& [target, operand] =
        kTargets[in.choice({2, "target"}, {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"})];
    compare.target = target;
    if (target == CompareTarget::kValue) {
      compare.value = Blob(in.bytes(operand));
      if (compare.value.size() > limits::kWideValueBytesMax) refuse("request is too large");
    } else {
      const int64_t number = in.integer(operand);
      compare.number = static_cast<uint64_t>(number);
      // Go's Mutex compares with -1 while it isn't held. All revisions and versions are greater.
      if (number < 0 && target != CompareTarget::kLease) {
        const bool holds =
            compare.relation == CompareRelation::kGreater || compare.relation == CompareRelation::kNotEqual;
        compare.relation = CompareRelation::kLess;
        compare.number = holds ? INT64_MAX : 0;
      }
    }
    // For etcd, a key that doesn't exist never has another value either.
    if (target == CompareTarget::kValue && compare.relation == CompareRelation::kNotEqual) {
      all.push_back({compare.key, CompareTarget::kExists, CompareRelation::kEqual, 1, Blob(), compare.end});
    }
    all.push_back(std::move(compare));
  }

  std::vector<Txn::Op> read_steps(const std::vector<Message>& all, size_t ops_max,
                                  std::vector<BatchStep>& steps) {
    std::vector<Txn::Op> ops;
    for (const Message& one : all) {
      Txn::Op& op = ops.emplace_back();
      if (const auto put = one.message({2, "request_put"})) {
        steps.push_back(read_put(*put));
      } else if (const auto deletion = one.message({3, "request_delete_range"})) {
        steps.push_back(read_deletion(*deletion));
      } else if (const auto range = one.message({1, "request_range"})) {
        op.range = ranges.size();
        const RangeRequest& wanted = ranges.emplace_back(etcd::read_range(*range));
        check_range(wanted.key, wanted.end);
        if (wanted.revision <= 0) steps.push_back(read_step(wanted));
      } else if (const auto txn = one.message({4, "request_txn"})) {
        op.txn = read_branch(*txn, ops_max, steps);
      } else {
        refuse("key not found");  // etcd's error for an empty request
      }
    }
    return ops;
  }

  static BatchStep read_step(const RangeRequest& range) {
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

  std::shared_ptr<const Txn> read_branch(const Message& in, size_t ops_max, std::vector<BatchStep>& steps) {
    BatchStep step;
    step.kind = StepKind::kBranch;
    step.number = static_cast<uint32_t>(batch.branches.size());
    steps.push_back(step);
    // Its own branches come after it.
    batch.branches.emplace_back();
    BatchBranch branch;
    Txn txn = read(in, ops_max, branch.compare, branch.then, branch.otherwise);
    txn.branch = step.number;
    batch.branches[step.number] = std::move(branch);
    if (batch.branches.size() > limits::kWideBatchOpsMax && !fault) fault = too_many_operations();
    return std::make_shared<const Txn>(std::move(txn));
  }

  size_t depth_ = 0;
};

// What a list of steps may write, with all its branches.
struct Written {
  std::set<std::string_view> puts;
  KeyRanges deletions;

  [[nodiscard]] bool has(std::string_view key) const {
    return puts.contains(key) || deletions.contains({key});
  }
};

// nullopt if a key may be written twice, which etcd refuses. Of a branch, only one side is executed.
std::optional<Written> written_by(const BatchOp& op, const std::vector<BatchStep>& steps) {
  Written all;
  for (const BatchStep& step : steps) {
    if (step.kind == StepKind::kDelete) all.deletions.add({step.key, step.end});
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
    all.deletions.add(then->deletions);
    all.deletions.add(otherwise->deletions);
  }
  for (const BatchStep& step : steps) {
    if (step.kind != StepKind::kPut) continue;
    if (all.has(step.key)) return std::nullopt;
    all.puts.insert(step.key);
  }
  return all;
}

// Writes the results, which are in the order of execution.
class ResultWriter {
 public:
  ResultWriter(Out& out, const TxnRequest& request, const WriteResult& result, const PutRange& put_range)
      : out_(out),
        request_(request),
        put_range_(put_range),
        revision_(result.revision),
        left_(result.steps) {}

  void write(const Txn& txn, bool succeeded) {
    out_.flag({2, "succeeded"}, succeeded);
    out_.messages({3, "responses"}, succeeded ? txn.success : txn.failure,
                  [&](const Txn::Op& op) { write_one(op); });
  }

 private:
  void write_one(const Txn::Op& op) {
    const auto respond = [&](Field field, Index revision, const auto& put) {
      out_.message(field, [&] {
        put_header(out_, {.revision = revision});
        put();
      });
    };
    if (op.range && !request_.is_step(*op.range))
      return respond({1, "response_range"}, revision_, [&] { put_range_(*op.range); });
    const StepResult& result = std::exchange(left_, left_.subspan(1)).front();
    if (op.txn) {
      respond({4, "response_txn"}, Index{}, [&] { write(*op.txn, result.branched); });
    } else if (result.kind == StepKind::kPut) {
      respond({2, "response_put"}, revision_, [&] { put_put(out_, result); });
    } else if (result.kind == StepKind::kGet) {
      respond({1, "response_range"}, revision_,
              [&] { put_found(out_, request_.ranges[*op.range], found_by(result)); });
    } else {
      respond({3, "response_delete_range"}, revision_, [&] { put_deletion(out_, result); });
    }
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

  Out& out_;
  const TxnRequest& request_;
  const PutRange& put_range_;
  Index revision_;
  std::span<const StepResult> left_;
};

}  // namespace

Result<BatchStep, Error> read_put(const Message& in) {
  TxnReader reader;
  BatchStep step = reader.read_put(in);
  if (reader.fault) return std::move(*reader.fault);
  return step;
}

Result<BatchStep, Error> read_deletion(const Message& in) {
  TxnReader reader;
  BatchStep step = reader.read_deletion(in);
  if (reader.fault) return std::move(*reader.fault);
  return step;
}

WriteOp write_of(std::string_view ns, BatchStep&& step) {
  const bool is_plain_put = step.kind == StepKind::kPut && !step.lease && !step.returns_old &&
                            !step.keeps_value && !step.keeps_life && !is_system_namespace(ns);
  if (is_plain_put)
    return PutOp{
        std::string(ns), std::move(step.key), std::move(step.value), std::move(step.content_type), {}};
  BatchOp batch{std::string(ns), {}, {}, std::vector<BatchStep>(), {}};
  batch.then.push_back(std::move(step));
  return batch;
}

Result<TxnRequest, Error> read_txn(const Message& in, size_t ops_max, WorkMeter& meter) {
  TxnReader reader;
  BatchOp& batch = reader.batch;
  Txn txn = reader.read(in, ops_max, batch.compare, batch.then, *batch.otherwise);
  meter.add(std::min(reader.parts, kPartsMax) * limits::kRedisChangeWork);
  if (reader.fault) return std::move(*reader.fault);
  if (!written_by(batch, batch.then) || !written_by(batch, *batch.otherwise))
    return error(Code::kInvalidArgument, "duplicate key given in txn request");
  // Each operation takes more bytes in an entry than in the request.
  if (reader.writes && reader.parts > limits::kBatchOpsMax &&
      serialized(batch).size() + kCommandBytes > limits::kEntryBytesMax)
    return error(Code::kInvalidArgument, "request is too large");
  return TxnRequest{reader.writes ? TxnRequest::Kind::kWrites : TxnRequest::Kind::kReads,
                    std::move(reader.ranges), std::move(batch), std::move(txn)};
}

std::optional<Error> put_fault(const BatchStep& step) {
  const auto refusal = [](const std::string& text) { return error(Code::kInvalidArgument, text); };
  if (step.key.empty()) return no_key();
  if (const auto wrong = new_key_fault(step.key)) return refusal("this key can't be stored: " + *wrong);
  if (step.keeps_value && step.value.size() != 0) return refusal("value is provided");
  if (step.keeps_life && step.lease) return refusal("lease is provided");
  if (step.value.size() > limits::kWideValueBytesMax) return refusal("request is too large");
  return std::nullopt;
}

Error too_much() {
  const auto in_mib = [](size_t bytes) { return std::to_string(bytes / limits::kMiB) + " MiB"; };
  return error(Code::kInvalidArgument,
               "the request involves too many keys or values: a write can compare and read at most " +
                   std::to_string(limits::kDeletePrefixKeysMax) + " keys in ranges and return at most " +
                   in_mib(limits::kBatchResultBytesMax) +
                   ". It can delete any number of keys and return up to " +
                   in_mib(limits::kDeletedResultBytesMax) + " of deleted data");
}

std::optional<Error> error_of(const WriteResult& result) {
  switch (result.outcome) {
    case Outcome::kNoSuchLease:
      return error(Code::kNotFound, "requested lease not found");
    case Outcome::kNotFound:
      return error(Code::kInvalidArgument, "key not found");
    case Outcome::kTooLarge:
      return too_much();
    case Outcome::kRefused:
      return too_many_operations();
    default:
      return std::nullopt;
  }
}

void put_put(Out& out, const StepResult& result) {
  if (result.keys.empty()) return;
  out.message({2, "prev_kv"},
              [&] { put_key(out, view_of(result.keys.front().key, result.keys.front().record)); });
}

void put_deletion(Out& out, const StepResult& result) {
  out.number({2, "deleted"}, result.deleted);
  static constexpr Field kOldKeys{3, "prev_kvs"};
  out.messages(kOldKeys, result.keys,
               [&](const KeyRecord& one) { put_key(out, view_of(one.key, one.record)); });
  if (!result.deleted_items) return;
  size_t bytes = 0;
  for (const Item& item : *result.deleted_items)
    bytes += key_size(out.numbering(), kOldKeys, item.view(), true);
  out.gap({kOldKeys, bytes,
           [items = result.deleted_items, next = size_t{0}](const EtcdNumbering& numbering,
                                                            const Gap::Emit& emit) mutable {
             for (bool goes_on = true; goes_on && next < items->size(); ++next) {
               const KeyView one = (*items)[next].view();
               goes_on = emit(key_size(numbering, kOldKeys, one, true),
                              [&](Out& element) { put_key(element, one); });
             }
             return Progress{next == items->size()};
           }});
}

void put_txn(Out& out, const TxnRequest& request, const WriteResult& result, const PutRange& put_range) {
  ResultWriter(out, request, result, put_range).write(request.txn, result.succeeded);
}

}  // namespace patronus::etcd
