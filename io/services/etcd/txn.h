// Writes and transactions of etcd, as batches (core/state/kv/key_ops.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/work.h"
#include "core/state/kv/key_ops.h"
#include "core/state/operations.h"
#include "core/state/result.h"
#include "io/services/etcd/errors.h"
#include "io/services/etcd/message.h"
#include "io/services/etcd/range.h"
#include "io/services/etcd/responses.h"

namespace patronus::etcd {

// What the response needs to know of a transaction.
struct Txn {
  struct Op {
    std::optional<size_t> range = {};     // of a read: its position in TxnRequest::ranges
    std::shared_ptr<const Txn> txn = {};  // of a transaction within this one
  };
  std::vector<Op> success;
  std::vector<Op> failure;
  size_t branch = 0;  // of one within another: its position in BatchOp::branches
};
struct TxnRequest {
  enum class Kind : uint8_t {
    kRange,  // no transaction, but one of `ranges`
    kReads,  // no branch writes, so it needs no entry
    kWrites,
  };

  Kind kind = Kind::kRange;
  std::vector<RangeRequest> ranges = {};
  BatchOp batch = {};
  Txn txn = {};

  // True if the entry reads this range. The past doesn't change, so it is read before.
  [[nodiscard]] bool is_step(size_t range) const {
    return kind == Kind::kWrites && ranges[range].revision <= 0;
  }
};

// Read a PutRequest and a DeleteRangeRequest.
Result<BatchStep, Error> read_put(const Message& in);
Result<BatchStep, Error> read_deletion(const Message& in);
// The batch lacks its namespace. `ops_max` is counted as etcd does for --max-txn-ops.
Result<TxnRequest, Error> read_txn(const Message& in, size_t ops_max, WorkMeter& meter);

// The write that does this step and nothing else: a PutOp if that can say it, since every node applies one
// faster than a batch. Its result has no steps.
[[nodiscard]] WriteOp write_of(std::string_view ns, BatchStep&& step);

// Why this can't be stored; nullopt if it can.
[[nodiscard]] std::optional<Error> put_fault(const BatchStep& step);
// A transaction that writes is above the limits of an entry.
[[nodiscard]] Error too_much();
// The error of a batch, if etcd has one for it.
[[nodiscard]] std::optional<Error> error_of(const WriteResult& result);

// Add the fields of the responses, besides the header.
void put_put(Out& out, const StepResult& result);
void put_deletion(Out& out, const StepResult& result);
// `put_range` adds those of a range that is no step.
using PutRange = std::function<void(size_t range)>;
void put_txn(Out& out, const TxnRequest& request, const WriteResult& result, const PutRange& put_range);

}  // namespace patronus::etcd
