// Operations on keys, as they are in the log.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/state/kv/limits.h"
#include "core/state/system_data.h"

namespace patronus {

// The mod_revision that the key must have for this write. Index 0: the key must not exist.
using Expected = std::optional<Index>;

// Random, so that only those who were told the id can use the lease; 0: none.
using LeaseId = Counter<struct LeaseTag>;

// What a cluster of some version can store.
struct KeyLimits {
  size_t key_bytes = 0;
  size_t value_bytes = 0;
};
[[nodiscard]] constexpr KeyLimits key_limits(protocol::Version version) {
  return version >= protocol::kWideKeys ? KeyLimits{limits::kWideKeyBytesMax, limits::kWideValueBytesMax}
                                        : KeyLimits{limits::kKeyBytesMax, limits::kValueBytesMax};
}
void serialize_key(auto& ar, std::string& key) {
  widened(ar, key, limits::kKeyBytesMax, protocol::kWideKeys, limits::kWideKeyBytesMax);
}
void serialize_value(auto& ar, Blob& value) {
  widened(ar, value, limits::kValueBytesMax, protocol::kWideKeys, limits::kWideValueBytesMax);
}

// The content type of values that clients store without naming one.
inline constexpr std::string_view kValueType = "application/octet-stream";

struct PutOp {
  static constexpr uint8_t kTag = 0;
  std::string ns;
  std::string key;
  Blob value;
  std::string content_type;
  Expected expected;
  int64_t ttl_ms = 0;  // the key expires after so much lease time; 0: never

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    serialize_key(ar, key);
    serialize_value(ar, value);
    ar(content_type, limits::kContentTypeBytesMax);
    ar(expected);
    ar(ttl_ms);
    ar.check(ttl_ms >= 0 && ttl_ms <= limits::kKeyTtlSecondsMax * 1000);
  }
  friend bool operator==(const PutOp&, const PutOp&) = default;
};
struct DeleteOp {
  static constexpr uint8_t kTag = 1;
  std::string ns;
  std::string key;
  Expected expected;

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    serialize_key(ar, key);
    ar(expected);
  }
  friend bool operator==(const DeleteOp&, const DeleteOp&) = default;
};

enum class CompareTarget : uint8_t {
  kExists = 1,
  kVersion = 2,
  kModRevision = 3,
  kValue = 4,
  kLock = 5,
  kCreateRevision = 6,
  kLease = 7
};
enum class CompareRelation : uint8_t { kEqual = 1, kNotEqual = 2, kLess = 3, kGreater = 4 };
struct Compare {
  std::string key;  // for kLock, the lock: its namespace, '/' and its name
  CompareTarget target = CompareTarget::kExists;
  CompareRelation relation = CompareRelation::kEqual;
  // Version, revision, lease, fencing token, or 0 or 1 for kExists. For a key that doesn't exist they are 0,
  // and so is the token of a lock that nobody holds.
  uint64_t number = 0;
  Blob value;  // compared byte by byte; a key that doesn't exist equals no value
  // With an end, the comparison must hold for all keys of this range (KeyRange). If there are none, it must
  // hold for a key that doesn't exist. Not for kLock.
  std::string end = {};

  void serialize(auto& ar) {
    serialize_key(ar, key);
    ar(target, CompareTarget::kLease);
    ar(relation, CompareRelation::kGreater);
    ar(number);
    serialize_value(ar, value);
    serialize_key(ar, end);
  }
  friend bool operator==(const Compare&, const Compare&) = default;
};

enum class StepKind : uint8_t { kPut = 1, kGet = 2, kDelete = 3, kDeletePrefix = 4, kBranch = 5 };
struct BatchStep {
  StepKind kind = StepKind::kGet;
  std::string key;  // for kDeletePrefix, the prefix
  Blob value;
  std::string content_type;
  int64_t ttl_ms = 0;    // as in PutOp
  LeaseId lease{};       // for kPut: the key is deleted when this lease ends
  std::string end = {};  // for kGet and kDelete: with an end, all keys of this range (KeyRange)
  // For kGet with an end: how many keys are returned at most; 0: all. For kBranch: its position in
  // BatchOp::branches.
  uint32_t number = 0;
  bool returns_old = false;  // for kPut and kDelete: the result has what was there before
  // For kPut: the key must exist, and keeps its value and type, or what ends it.
  bool keeps_value = false;
  bool keeps_life = false;

  void serialize(auto& ar) {
    ar(kind, StepKind::kBranch);
    serialize_key(ar, key);
    serialize_value(ar, value);
    ar(content_type, limits::kContentTypeBytesMax);
    ar(ttl_ms);
    ar(lease);
    serialize_key(ar, end);
    ar(number);
    ar(returns_old);
    ar(keeps_value);
    ar(keeps_life);
    ar.check(ttl_ms >= 0 && ttl_ms <= limits::kKeyTtlSecondsMax * 1000);
  }
  friend bool operator==(const BatchStep&, const BatchStep&) = default;
};
inline constexpr size_t kCompareBytesMin = 22;
inline constexpr size_t kBatchStepBytesMin = 40;

// A list of a batch, whose elements take at least `bytes_each`.
void serialize_batch_list(auto& ar, auto& list, size_t bytes_each) {
  ar(list, ar.has(protocol::kLargeBatches) ? limits::kWideBatchOpsMax : limits::kBatchOpsMax, bytes_each);
  size_t count = 0;
  if constexpr (requires { list.has_value(); }) {
    count = list ? list->size() : 0;
  } else {
    count = list.size();
  }
  if (count > limits::kBatchOpsMax) ar.needs(protocol::kLargeBatches);
}

// A condition within a batch.
struct BatchBranch {
  std::vector<Compare> compare;
  std::vector<BatchStep> then;
  std::vector<BatchStep> otherwise;

  void serialize(auto& ar) {
    serialize_batch_list(ar, compare, kCompareBytesMin);
    serialize_batch_list(ar, then, kBatchStepBytesMin);
    serialize_batch_list(ar, otherwise, kBatchStepBytesMin);
  }
  friend bool operator==(const BatchBranch&, const BatchBranch&) = default;
};

// All comparisons are made before the first step.
struct BatchOp {
  static constexpr uint8_t kTag = 2;
  std::string ns;
  std::vector<Compare> compare;
  std::vector<BatchStep> then;
  std::optional<std::vector<BatchStep>> otherwise;  // without it, a failed comparison is a conflict
  // Steps of the kind kBranch lead here, and those of a branch only to later ones.
  std::vector<BatchBranch> branches = {};

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    serialize_batch_list(ar, compare, kCompareBytesMin);
    serialize_batch_list(ar, then, kBatchStepBytesMin);
    serialize_batch_list(ar, otherwise, kBatchStepBytesMin);
    serialize_batch_list(ar, branches, 12);
    if (ns == kConfigNamespace || ns == kGroupNamespace || ns == kSettingsNamespace)
      ar.needs(protocol::kNamespaces);
    if (ns == kApplicationNamespace) ar.needs(protocol::kApplications);
  }
  friend bool operator==(const BatchOp&, const BatchOp&) = default;
};

// Deletes all keys of a namespace at once. They are removed in steps afterwards, and its history ends.
struct ClearOp {
  static constexpr uint8_t kTag = 11;
  std::string ns;
  bool drops_settings = false;  // and its grants
  Expected expected = {};       // of the settings

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    ar(drops_settings);
    ar(expected);
    ar.needs(protocol::kNamespaces);
  }
  friend bool operator==(const ClearOp&, const ClearOp&) = default;
};

// Gives up a namespace's history before a revision, which can still be read and watched.
struct CompactOp {
  static constexpr uint8_t kTag = 15;
  std::string ns;
  Index revision;

  void serialize(auto& ar) {
    ar(ns, limits::kNamespaceBytesMax);
    ar(revision);
    ar.needs(protocol::kEtcdClients);
  }
  friend bool operator==(const CompactOp&, const CompactOp&) = default;
};

// Why a client may not write the namespace or key; nullopt if it may.
std::optional<std::string> namespace_fault(std::string_view ns);
// The same, but the system's own namespaces are allowed.
std::optional<std::string> stored_namespace_fault(std::string_view ns);
std::optional<std::string> key_fault(std::string_view key, protocol::Version version = protocol::kNewest);
// The same for a key that is about to be created. It also refuses "." and "..": no URL path can name them, so
// nobody could read or delete them there. key_fault() allows them, because nodes of earlier versions stored
// them, and all nodes must apply the log alike.
std::optional<std::string> new_key_fault(std::string_view key);

}  // namespace patronus
