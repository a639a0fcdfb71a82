// A key as a row of the state (core/state/rows.h). The row's key is the namespace and the key, separated by a
// zero byte, which no namespace contains. The row's value is the revisions and version, the time at which the
// key expires, its lease, the content type, and the value.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/result.h"
#include "core/state/rows.h"

namespace patronus {

inline constexpr std::string_view kKeySeparator("\0", 1);

// What a key counts in the quota besides its bytes: map node, numbers, shared value.
inline constexpr size_t kKeyOverheadBytes = 192;
// What a key that expires counts in addition; and so does one that has a lease.
inline constexpr size_t kExpiryOverheadBytes = 64;
constexpr size_t key_cost(size_t key, size_t value, size_t content_type) {
  return kKeyOverheadBytes + key + value + content_type;
}

inline size_t record_cost(std::string_view key, const Record& record) {
  const size_t ends = (record.expires_lease_ms == 0 ? 0U : 1U) + (record.lease ? 1U : 0U);
  return key_cost(key.size(), record.value.size(), record.content_type.size()) + ends * kExpiryOverheadBytes;
}

// An upper bound of what a put adds. It doesn't subtract what the put replaces, so the order of puts doesn't
// matter.
inline size_t put_growth(std::string_view key, size_t value, std::string_view content_type, bool ends) {
  return key_cost(key.size(), value, content_type.size()) + (ends ? kExpiryOverheadBytes : 0);
}

// The revisions and version of a record, for responses that don't repeat the value.
inline Record numbers_of(const Record& record) {
  Record numbers;
  numbers.create_revision = record.create_revision;
  numbers.mod_revision = record.mod_revision;
  numbers.version = record.version;
  return numbers;
}

// What a key adds to the hash of the state; it covers every field.
[[nodiscard]] uint64_t record_hash(std::string_view ns, std::string_view key, const Record& record);

struct KeyName {
  std::string_view ns;
  std::string_view key;
};

// Splits the key of a row of kind kKey. Both parts are empty if it has no separator.
inline KeyName key_name(std::string_view row_key) {
  const size_t separator = row_key.find('\0', 1);
  if (separator == std::string_view::npos) return {};
  return {row_key.substr(1, separator - 1), row_key.substr(separator + 1)};
}

// The value of such a row. The views are valid as long as the bytes.
struct KeyRow {
  Index create_revision;
  Index mod_revision;
  uint64_t version = 0;
  int64_t expires_lease_ms = 0;
  LeaseId lease;
  std::string_view content_type;
  std::string_view value;

  bool is_temporary() const { return expires_lease_ms != 0 || lease; }
};
inline std::optional<KeyRow> decode_key_row(std::string_view bytes) {
  Reader in(bytes);
  KeyRow row;
  row.create_revision = Index{in.u64()};
  row.mod_revision = Index{in.u64()};
  get_version(in, row);
  row.content_type = in.bytes(limits::kContentTypeBytesMax);
  row.value = in.raw(in.remaining());
  return in.ok() ? std::optional(row) : std::nullopt;
}

}  // namespace patronus
