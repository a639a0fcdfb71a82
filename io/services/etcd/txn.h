// Writes and transactions of etcd, as batches (core/state/kv/key_ops.h).
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <variant>
#include <vector>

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
    RangeRequest range = {};              // of a read
    std::shared_ptr<const Txn> txn = {};  // of a transaction within this one
    std::optional<size_t> past = {};      // of a read at a revision: its position in TxnRequest::past_reads
  };
  std::vector<Op> success;
  std::vector<Op> failure;
};
struct TxnRequest {
  BatchOp batch;
  Txn txn;
  std::vector<RangeRequest> past_reads;  // they need no step, since the past doesn't change
  std::vector<StepResult> past = {};     // what the first of them have found
  size_t past_bytes = 0;
  uint64_t past_count = 0;
};

// Read a PutRequest and a DeleteRangeRequest.
[[nodiscard]] std::variant<BatchStep, Error> read_put(const Message& in);
[[nodiscard]] std::variant<BatchStep, Error> read_deletion(const Message& in);
// The batch lacks its namespace.
[[nodiscard]] std::variant<TxnRequest, Error> read_txn(const Message& in);

// The write that does this step and nothing else: a PutOp if that can say it, since every node applies one
// faster than a batch. Its result has no steps.
[[nodiscard]] WriteOp write_of(std::string_view ns, BatchStep&& step);

// Why this can't be stored; nullopt if it can.
[[nodiscard]] std::optional<Error> put_fault(const BatchStep& step);
// Does the next reads at a revision, as many as fit into a turn.
[[nodiscard]] std::optional<Error> read_past(const StateView& store, TxnRequest& request);
// The error of a batch, if etcd has one for it.
[[nodiscard]] std::optional<Error> error_of(const WriteResult& result);

// Add the fields of the responses, besides the header.
void put_put(Out& out, const StepResult& result);
void put_deletion(Out& out, const StepResult& result);
void put_txn(Out& out, const Txn& txn, std::span<const StepResult> past, const WriteResult& result);

}  // namespace patronus::etcd
