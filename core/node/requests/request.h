// Requests of clients as the core sees them, and the results.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/transfer_failure.h"
#include "core/state/command.h"
#include "core/state/kv/listing.h"
#include "core/state/members/leader_history.h"

namespace patronus {

struct GetQuery {
  std::string ns;
  std::string key;
};
struct HistoryQuery {};
// Only waits until `min_revision` is applied, and until no long write holds the namespace.
struct ReachedQuery {
  std::string ns = {};
};
using Query = std::variant<GetQuery, HistoryQuery, ReachedQuery>;

enum class ReadFailure : uint8_t { kNoLeader, kTimeout, kBusy, kRevisionNotReached, kTooStale };

struct ReadResult {
  std::optional<ReadFailure> failure;
  Index revision;  // the index of the state that was read
  // Of a stale read: it shows everything that was committed longer ago than this. nullopt: no leader has told
  // this node yet what is committed.
  std::optional<Duration> staleness;
  std::optional<Record> record;
  int64_t lease_ms = 0;  // the cluster's lease time, by which the record may expire
  History history;
  Delays delays = {};
};

// How leadership changed, or why it did not.
struct TransferResult {
  std::optional<TransferFailure> failure;
  NodeId old_leader;  // when this node got the request; empty: none was known
  NodeId new_leader;  // this node has applied its first entry
  Term term;          // the new leader's
  Duration took{};
};

using Answer = std::variant<WriteResult, ReadResult, TransferResult>;

enum class Consistency : uint8_t { kLinearizable, kStale };

struct ClientWrite {
  RequestId request;  // 0: nobody waits for the answer
  WriteOp op;
  std::optional<IdempotencyKey> idempotency;
  Instant deadline;
  std::optional<Authority> authority = std::nullopt;
  std::string x_request_id = {};  // for logs
};
struct ClientRead {
  RequestId request;
  Query query;
  Consistency consistency = Consistency::kLinearizable;
  Index min_revision;
  Instant deadline;
  // Of a stale read: it must show everything that was committed longer ago. If this node's state may be
  // older, the node asks the leader, and fails with kTooStale unless that helps soon.
  std::optional<Duration> max_staleness = std::nullopt;
  std::optional<Instant> replicates_since = std::nullopt;  // set while it waits for the leader and the log
};
// A request for another leader: the target, or the most suitable node if it is empty.
struct ClientTransfer {
  RequestId request;
  NodeId target;
  std::string by;  // who asked for it, for the node's log
  Instant deadline;
};

}  // namespace patronus
