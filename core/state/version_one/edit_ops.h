// Edits: changes of keys that depend on what is there, such as adding to a number. In protocol version 1, the
// commands of Redis were made of them, so old logs and archives have them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/state/kv/key_ops.h"

namespace patronus {

enum class EditKind : uint8_t {
  kSet = 1,     // sets the value
  kAdd = 2,     // adds `number` to the number that the value is; a key that doesn't exist counts as 0
  kAppend = 3,  // appends to the value; a key that doesn't exist counts as empty
  kKeep = 4,    // keeps the value, and changes only when the key expires
  kDelete = 5,
};

// What must hold, or the edit does nothing. For kLater and those after it, a key that never expires counts as
// one that expires last.
enum class EditIf : uint8_t {
  kAlways = 1,
  kMissing = 2,
  kExists = 3,
  kEndless = 4,         // the key never expires
  kEnding = 5,          // the key expires
  kLater = 6,           // the key will expire later than now
  kSooner = 7,          // the key will expire sooner than now
  kEndingAndSooner = 8  // both
};

// When the key expires afterwards.
enum class EditLife : uint8_t {
  kKeep = 1,     // as before
  kEndless = 2,  // never
  kLimited = 3,  // after `ttl_ms` of lease time; 0: at once, so it is deleted
};

struct Edit {
  EditKind kind = EditKind::kSet;
  std::string key = {};
  Blob value = {};  // for kSet and kAppend
  int64_t number = 0;
  EditIf condition = EditIf::kAlways;
  EditLife life = EditLife::kEndless;
  int64_t ttl_ms = 0;
  bool returns_old = false;  // the result has the value from before, whether the condition holds or not

  void serialize(auto& ar) {
    ar(kind, EditKind::kDelete);
    serialize_key(ar, key);
    serialize_value(ar, value);
    ar(number);
    ar(condition, EditIf::kEndingAndSooner);
    ar(life, EditLife::kLimited);
    ar(ttl_ms);
    ar(returns_old);
    ar.check(ttl_ms >= 0 && ttl_ms <= limits::kKeyTtlSecondsMax * 1000);
  }
  friend bool operator==(const Edit&, const Edit&) = default;
};

[[nodiscard]] inline bool stores_value(const Edit& edit) {
  return edit.kind != EditKind::kKeep && edit.kind != EditKind::kDelete;
}

// Each edit is done or refused by itself, in this order, and nothing else happens between them. Only one of
// them may return an old value, so that results stay small.
struct EditOp {
  static constexpr uint8_t kTag = 8;
  std::string ns;
  std::vector<Edit> edits;

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    ar(edits, limits::kEditsMax, 28);
  }
  friend bool operator==(const EditOp&, const EditOp&) = default;
};

enum class EditOutcome : uint8_t {
  kDone,
  kUnmet,      // the condition doesn't hold, or there is no key to keep or delete
  kNoNumber,   // the value is not a whole number of 64 bits
  kOverflow,   // the sum would not be one
  kTooLarge,   // the value would be, or the operation stores too many long values again
  kQuotaFull,  // then all edits of the operation that store a value are refused, and the others are done
};

struct EditResult {
  EditOutcome outcome = EditOutcome::kDone;
  int64_t number = 0;  // kAdd: the sum; kAppend: the new size; kKeep: the TTL in ms, -1: none, -2: no key
  std::optional<Blob> old = {};

  friend bool operator==(const EditResult&, const EditResult&) = default;
};

}  // namespace patronus
