// What an operation did.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/state/kv/key_ops.h"
#include "core/state/unit_result.h"
#include "core/state/version_one/edit_ops.h"

namespace patronus {

// A key's value, with its revisions and version.
struct Record {
  Blob value;
  std::string content_type;
  Index create_revision;
  Index mod_revision;
  uint64_t version = 0;          // 1 when created, incremented by every put
  int64_t expires_lease_ms = 0;  // from this lease time on, the key doesn't exist; 0: it doesn't expire
  LeaseId lease{};               // without this lease, the key doesn't exist either; 0: it needs none

  void serialize(auto& ar) {
    serialize_value(ar, value);
    ar(content_type, limits::kContentTypeBytesMax);
    ar(create_revision);
    ar(mod_revision);
    serialize_version(ar, *this);
  }
  friend bool operator==(const Record&, const Record&) = default;
};

// The version of a record, with the time at which it expires and its lease, if it has them: then one of the
// version's highest bits is set.
inline constexpr uint64_t kExpires = uint64_t{1} << 63;
inline constexpr uint64_t kHasLease = uint64_t{1} << 62;
// `record` is a Record or a KeyView.
inline void put_version(auto& out, const auto& record) {
  out.u64(record.version | (record.expires_lease_ms != 0 ? kExpires : 0) | (record.lease ? kHasLease : 0));
  if (record.expires_lease_ms != 0) out.i64(record.expires_lease_ms);
  if (record.lease) out.u64(record.lease.value);
}
inline void get_version(Reader& in, auto& record) {
  const uint64_t version = in.u64();
  record.version = version & ~(kExpires | kHasLease);
  record.expires_lease_ms = (version & kExpires) == 0 ? 0 : in.i64();
  record.lease = LeaseId{(version & kHasLease) == 0 ? 0 : in.u64()};
  if ((version & kExpires) != 0 && record.expires_lease_ms <= 0) in.fail();
  if ((version & kHasLease) != 0 && !record.lease) in.fail();
}
inline void serialize_version(OutputArchive& ar, const Record& record) { put_version(ar.writer(), record); }
inline void serialize_version(InputArchive& ar, Record& record) { get_version(ar.reader(), record); }

enum class Outcome : uint8_t {
  kOk = 1,
  kNotFound = 2,
  kPreconditionFailed = 3,  // mod_revision is not the expected one
  kCompareFailed = 4,
  kQuotaExceeded = 5,
  kKeyReused = 6,      // the idempotency key was used for another request
  kKeyCapReached = 7,  // the user has too many stored responses
  kTooLarge = 8,       // the batch changes or returns more than the limits allow
  kRefused = 9,        // malformed, or outside its origin's window: not applied
  kUnauthorized = 10,  // the session or its user no longer exists
  kForbidden = 11,     // the user's role does not allow it
  kEmailTaken = 12,
  kLastAdmin = 13,     // no administrator would be left
  kInitDone = 14,      // there are users already
  kLimitReached = 15,  // of users, sessions or keys
  kTokenReused = 16,   // an old refresh token was used, so the session has ended
  kSuperseded = 17,    // another refresh came first; the session continues
  // From the log, or at once from the leader: without that node, the remaining ones could not serve.
  kWouldBreakQuorum = 18,
  kLeads = 19,  // from the leader: the command is about the leader itself
  // For restores (core/state/restore/staging.h).
  kRestoreUnderWay = 20,
  kRestoreLeft = 21,
  kRestoreOver = 22,
  kOutOfOrder = 23,
  kMismatch = 24,
  // For the dashboard's tables (core/state/sdwan/tables.h).
  kExists = 25,
  kNameTaken = 26,
  kInUse = 27,
  kNoSuchSite = 28,
  // For leases and locks (core/state/kv/leases/lease_ops.h).
  kNoSuchLease = 29,
  kLockHeld = 30,    // by somebody else
  kLockLost = 31,    // nobody holds the lock with this fencing token, so the batch did nothing
  kOutOfScope = 32,  // the caller doesn't cover the lease's scope
  kHeldBack = 33,    // by a long write, so nothing was done; its node submits it again
  // New outcomes of entries take the next number, up to 39. Those from here on are never in the log: the node
  // that waits for the result sets them.
  kNoLeader = 40,      // nothing was sent: not applied
  kMaybeApplied = 41,  // the result did not come in time; it may still be applied
  kBusy = 42,          // a limit was reached: not applied
  kFull = 43,          // the log is full: not applied
  kTooOld = 44,        // some node's version would not understand it: not applied
};
// True for the reasons for which a leader doesn't append a write to its log.
[[nodiscard]] constexpr bool is_refusal(Outcome outcome) {
  return outcome == Outcome::kWouldBreakQuorum || outcome == Outcome::kLeads || outcome == Outcome::kBusy ||
         outcome == Outcome::kFull || outcome == Outcome::kTooOld;
}

struct KeyRecord {
  std::string key;
  Record record;

  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
};

class Item;

struct StepResult {
  StepKind kind = StepKind::kGet;
  std::string key;
  std::optional<Record> record;  // put: the new one, without value and content type; get: the one found
  uint64_t deleted = 0;
  // Of a range that was read: the first keys, and how many it has. BatchStep::returns_old: what was replaced
  // or deleted. Like `branched`, they are never encoded, since such batches have no idempotency key.
  std::vector<KeyRecord> keys = {};
  uint64_t count = 0;
  bool branched = false;  // kBranch: its comparisons held; the results of its steps follow
  // Instead of `keys`, if a long deletion returns any. It isn't encoded either.
  std::shared_ptr<const std::vector<Item>> deleted_items = nullptr;

  void serialize(auto& ar) {
    ar(kind, StepKind::kDeletePrefix);
    serialize_key(ar, key);
    ar(record);
    ar(deleted);
  }
  friend bool operator==(const StepResult&, const StepResult&) = default;
};

struct FlushedNamespace {
  std::string name;
  uint64_t keys = 0;

  friend bool operator==(const FlushedNamespace&, const FlushedNamespace&) = default;
};

// How long a request has waited for its node's disk, and for other nodes. Like MeasuredWork, it is only for
// statistics, so comparisons ignore it.
struct Delays {
  Duration disk{};
  Duration replication{};

  friend bool operator==(const Delays&, const Delays&) { return true; }
};

struct WriteResult {
  Outcome outcome = Outcome::kOk;
  Index revision;  // index of the entry that applied it
  Record record;   // put: the new one, without value and content type; failed precondition: the existing one
  bool created = false;   // put: the key is new
  bool succeeded = true;  // batch: all comparisons held; locks: it is held now, the client need not wait
  uint32_t failed_compare = 0;
  std::vector<StepResult> steps;
  std::string id;  // accounts: id of what was created or changed
  // Accounts: a session's generation, or how many sessions ended. Restores: a number of pieces. Locks: the
  // fencing token.
  // kKeyCapReached: milliseconds until there is space, only for the client.
  // kQuotaExceeded: if `id` names a namespace, its quota.
  uint64_t number = 0;
  // Of an EditOp, one for each edit. Never encoded, since such operations have no idempotency key.
  std::vector<EditResult> edits;
  std::vector<redis::UnitResult> units;  // of a RedisOp, for those that were done; never encoded either
  bool maybe_applied = false;  // For a failure: the write may still be applied later. Never encoded.
  MeasuredWork work = {};      // of its entry
  Delays delays = {};          // set by the node that waits for the result
  // Of a RedisOp, from protocol::kExactAudit on: what FLUSHDB and FLUSHALL have deleted. Never encoded.
  std::vector<FlushedNamespace> flushed = {};

  void serialize(auto& ar) {
    ar(outcome, static_cast<Outcome>(static_cast<uint8_t>(Outcome::kNoLeader) - 1));
    ar(revision);
    ar(record);
    ar(created);
    ar(succeeded);
    ar(failed_compare);
    ar(steps, limits::kBatchOpsMax, 14);
    ar(id, limits::kAccountIdBytesMax);
    ar(number);
  }
  friend bool operator==(const WriteResult&, const WriteResult&) = default;
};

// The result of a write that changed nothing, and why.
[[nodiscard]] inline WriteResult refused(Outcome outcome) {
  WriteResult result;
  result.outcome = outcome;
  return result;
}

// The result of an operation on what has this id.
[[nodiscard]] inline WriteResult done(const std::string& id, uint64_t number = 0) {
  WriteResult result;
  result.id = id;
  result.number = number;
  return result;
}

[[nodiscard]] inline std::string encode_result(const WriteResult& result) { return serialized(result); }
[[nodiscard]] inline std::optional<WriteResult> decode_result(std::string_view bytes) {
  return deserialized<WriteResult>(bytes);
}

}  // namespace patronus
