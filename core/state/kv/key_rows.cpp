#include "core/state/kv/key_rows.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace patronus {
namespace {

// The type of the value is in the version, below the bits of put_version().
constexpr uint64_t kTypeShift = 58;
// An upper bound for a row's numbers, including the length prefixes of its strings.
constexpr size_t kRowNumbersBytesMax = 48;

void put_numbers(BufferWriter& out, const KeyView& entry) {
  out.u64(entry.create_revision.value);
  out.u64(entry.mod_revision.value);
  const struct {
    uint64_t version = 0;
    int64_t expires_lease_ms = 0;
    LeaseId lease;
  } typed{entry.version | uint64_t{static_cast<uint8_t>(entry.type)} << kTypeShift, entry.expires_lease_ms,
          entry.lease};
  put_version(out, typed);
}

}  // namespace

uint64_t hash_of(std::string_view ns, const KeyView& entry, ByteBuffer& scratch) {
  scratch.clear();
  BufferWriter out(scratch);
  out.bytes(ns);
  out.bytes(entry.key);
  out.bytes(entry.content_type);
  put_numbers(out, entry);
  return hash64(scratch.view(), entry.value_hash());
}

void name_row(std::string_view ns, std::string_view key, std::string& row_key) {
  row_key.assign(1, static_cast<char>(is_long_key(key) ? RowKind::kLongKey : RowKind::kKey));
  row_key += ns;
  row_key += kKeySeparator;
  if (!is_long_key(key)) {
    row_key += key;
    return;
  }
  const uint64_t first = hash64(key);
  Writer(row_key).u64(first);
  Writer(row_key).u64(hash64(key, first));
}

RowValue encode_key_row(const KeyView& entry) {
  const bool is_shared = entry.blob != nullptr;
  const std::string_view stored = is_shared ? std::string_view() : entry.stored();
  ByteBuffer head(kRowNumbersBytesMax + (is_long_key(entry.key) ? entry.key.size() : 0) +
                  entry.content_type.size() + stored.size());
  BufferWriter out(head);
  if (is_long_key(entry.key)) out.bytes(entry.key);
  put_numbers(out, entry);
  out.bytes(entry.content_type);
  out.raw(stored);
  return {std::move(head).text(), is_shared ? *entry.blob : Blob()};
}

std::optional<KeyView> decode_key_row(std::string_view row_key, std::string_view bytes) {
  const KeyName name = key_name(row_key);
  if (name.key.empty()) return std::nullopt;
  Reader in(bytes);
  KeyView entry{name.key};
  if (static_cast<RowKind>(row_key.front()) == RowKind::kLongKey) {
    entry.key = in.bytes(limits::kWideKeyBytesMax);
    std::string expected;
    name_row(name.ns, entry.key, expected);
    if (expected != row_key) in.fail();
  } else if (is_long_key(entry.key)) {
    in.fail();
  }
  entry.create_revision = Index{in.u64()};
  entry.mod_revision = Index{in.u64()};
  get_version(in, entry);
  entry.type = static_cast<ValueType>(entry.version >> kTypeShift);
  entry.version &= (uint64_t{1} << kTypeShift) - 1;
  entry.content_type = in.bytes(limits::kContentTypeBytesMax);
  entry.set_stored(in.raw(in.remaining()));
  if (entry.type > kLastValueType || (entry.is_collection() && CollectionHead::of(entry.head).id == 0))
    in.fail();
  return in.ok() ? std::optional(entry) : std::nullopt;
}

}  // namespace patronus
