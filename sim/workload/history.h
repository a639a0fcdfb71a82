// What clients asked and were told, with times: the input of the linearizability check.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"

namespace patronus::sim {

enum class OpKind : uint8_t {
  kRead,
  kPut,
  kDelete,
  kSwap,
  kRestore,  // of all keys at once, each to its value in a snapshot; not a client's operation
};
// How a swap or a conditional deletion states what it expects.
enum class Guard : uint8_t {
  kNone,
  kValue,     // a batch that compares the value
  kRevision,  // a batch that compares the revision
  kElse,      // the same, and reads the key if the comparison fails
  kIfMatch,   // the If-Match header; a failure returns the current revision
};
enum class OpEnd : uint8_t {
  kPending,
  kOk,
  kFailed,   // had no effect: the comparison failed, or there was nothing to delete
  kUnknown,  // may have taken effect, or may still do so
  kRefused,  // had no effect, for a reason that says nothing about the key
};

// Values are numbers. Each is written by only one operation. 0 means that the key doesn't exist.
struct Op {
  uint32_t client = 0;
  OpKind kind = OpKind::kRead;
  uint32_t key = 0;
  uint64_t value = 0;  // put, swap: the value written; read: the value seen
  Guard guard = Guard::kNone;
  uint64_t expected = 0;           // swap, conditional deletion: the value that must be there; 0: none
  uint64_t expected_revision = 0;  // the revision of that value
  // If the condition failed: what was there instead, as far as the answer says.
  std::optional<uint64_t> found;
  std::optional<uint64_t> found_revision;
  bool keyed = false;  // retried with an idempotency key until answered
  OpEnd end = OpEnd::kPending;
  Instant invoked;
  Instant returned = Instant::never();
  uint64_t revision = 0;  // as the answer says; put, swap: of the write; read: of the value seen
  uint64_t known = 0;     // read: the revision that the answering node had applied
  bool is_pair = false;   // a batch that writes a second key too
};

using OpHistory = std::vector<Op>;

// The number for which a client stored this text.
[[nodiscard]] uint64_t written_value(std::string_view text);

// An operation in words, such as "puts 5 into k1", and its result, such as "is told that it is done".
[[nodiscard]] std::string describe_question(const Op& op);
[[nodiscard]] std::string describe_answer(const Op& op);

enum class Linearizable : uint8_t { kYes, kNo, kTooHard };

// Checks one key's history: reads, writes, compare-and-swaps, deletions and restores of a register. It is
// linearizable if there is an order that respects real time and explains every answer (Wing and Gong, with
// Lowe's memory of visited states). Each value is written once and has the revision of that write, or of a
// restore that brought it back; answers with other revisions are wrong. Operations without an answer may take
// effect at any time after they were asked, or never. Returns kTooHard after `steps_max` steps.
[[nodiscard]] Linearizable check_key(const std::vector<Op>& ops, uint64_t steps_max);

// For a history that check_key() refuses: the first answer that contradicts the earlier ones, in words; empty
// if the answers alone don't show it.
[[nodiscard]] std::string first_contradiction(const std::vector<Op>& ops, uint64_t steps_max);

}  // namespace patronus::sim
