// A key as a row of the state (core/state/rows.h). The row's key is the namespace and the key, separated by a
// zero byte, which no namespace contains. The row's value is the revisions, the version with the type of the
// value, the time at which the key expires, its lease, the content type, and the value or a collection's
// head.
//
// A key that is too long for LMDB has a row of another kind, named by a hash, whose value begins with the
// key. While a namespace is being cleared, the row with the empty key says how far that is.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/kv/item.h"
#include "core/state/rows.h"

namespace patronus {

inline constexpr std::string_view kKeySeparator("\0", 1);

// What a key counts in the quota besides its bytes.
inline constexpr size_t kKeyOverheadBytes = 192;
inline constexpr size_t kUnusedKeyBytes = 128;  // the part of it that a key usually doesn't take in memory
// What a key that expires counts in addition; and so does one that has a lease.
inline constexpr size_t kExpiryOverheadBytes = 64;
constexpr size_t key_cost(size_t key, size_t value, size_t content_type) {
  return kKeyOverheadBytes + key + value + content_type;
}

inline size_t cost_of(const KeyView& one) {
  const size_t ends = (one.expires_lease_ms == 0 ? 0U : 1U) + (one.lease ? 1U : 0U);
  const size_t value = one.is_collection() ? CollectionHead::of(one.head).bytes : one.value.size();
  return key_cost(one.key.size(), value, one.content_type.size()) + ends * kExpiryOverheadBytes;
}

// What a key adds to the hash of the state; it covers every field. `scratch` saves an allocation.
[[nodiscard]] uint64_t hash_of(std::string_view ns, const KeyView& one, ByteBuffer& scratch);

[[nodiscard]] inline bool is_long_key(std::string_view key) { return key.size() > limits::kKeyBytesMax; }
// Replaces `row_key` by that of this key's row.
void name_row(std::string_view ns, std::string_view key, std::string& row_key);

struct KeyName {
  std::string_view ns;
  std::string_view key;
};

// Splits the key of a row that begins with a namespace. Both parts are empty if it has no separator.
inline KeyName key_name(std::string_view row_key) {
  const size_t separator = row_key.find('\0', 1);
  if (separator == std::string_view::npos) return {};
  return {row_key.substr(1, separator - 1), row_key.substr(separator + 1)};
}

// The row without a namespace has the Moment of the last restore. It comes before all keys, whose hash needs
// it.
[[nodiscard]] inline bool is_moment_row(std::string_view row_key) {
  return static_cast<RowKind>(row_key.front()) == RowKind::kKey && row_key.substr(1) == kKeySeparator;
}

// Of either kind, or the row of a clearing.
[[nodiscard]] inline bool is_key_row(std::string_view row_key) {
  const auto kind = static_cast<RowKind>(row_key.front());
  return (kind == RowKind::kKey && !is_moment_row(row_key)) || kind == RowKind::kLongKey;
}
[[nodiscard]] RowValue encode_key_row(const KeyView& one);
// For both kinds of rows. nullopt if it is no row of a key. The view is valid as long as the bytes.
[[nodiscard]] std::optional<KeyView> decode_key_row(std::string_view row_key, std::string_view bytes);

// The keys up to `revision` are deleted, and those before `swept_to` are removed.
struct Clearing {
  Index revision;
  std::string swept_to;

  void serialize(auto& ar) {
    ar(revision);
    ar.check(static_cast<bool>(revision));
    ar(swept_to, limits::kWideKeyBytesMax);
  }
};
[[nodiscard]] inline bool is_clearing_row(std::string_view row_key) {
  const KeyName name = key_name(row_key);
  return !name.ns.empty() && name.key.empty() && static_cast<RowKind>(row_key.front()) == RowKind::kKey;
}

}  // namespace patronus
