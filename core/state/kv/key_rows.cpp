#include "core/state/kv/key_rows.h"

#include <utility>

#include "core/base/bytes.h"
#include "core/base/hash.h"

namespace patronus {
namespace {

// The type of the value is in the version, below the bits of put_version().
constexpr uint64_t kTypeShift = 58;
// With the sizes of texts.
constexpr size_t kRowNumbersBytesMax = 48;

void put_numbers(BufferWriter& out, const KeyView& one) {
  out.u64(one.create_revision.value);
  out.u64(one.mod_revision.value);
  const struct {
    uint64_t version = 0;
    int64_t expires_lease_ms = 0;
    LeaseId lease;
  } typed{one.version | uint64_t{static_cast<uint8_t>(one.type)} << kTypeShift, one.expires_lease_ms,
          one.lease};
  put_version(out, typed);
}

}  // namespace

uint64_t hash_of(std::string_view ns, const KeyView& one, ByteBuffer& scratch) {
  scratch.clear();
  BufferWriter out(scratch);
  out.bytes(ns);
  out.bytes(one.key);
  out.bytes(one.content_type);
  put_numbers(out, one);
  return hash64(scratch.view(), one.value_hash());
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

RowValue encode_key_row(const KeyView& one) {
  const bool is_shared = one.blob != nullptr;
  const std::string_view stored = is_shared ? std::string_view() : one.stored();
  ByteBuffer head(kRowNumbersBytesMax + (is_long_key(one.key) ? one.key.size() : 0) +
                  one.content_type.size() + stored.size());
  BufferWriter out(head);
  if (is_long_key(one.key)) out.bytes(one.key);
  put_numbers(out, one);
  out.bytes(one.content_type);
  out.raw(stored);
  return {std::move(head).text(), is_shared ? *one.blob : Blob()};
}

std::optional<KeyView> decode_key_row(std::string_view row_key, std::string_view bytes) {
  const KeyName name = key_name(row_key);
  if (name.key.empty()) return std::nullopt;
  Reader in(bytes);
  KeyView one{name.key};
  if (static_cast<RowKind>(row_key.front()) == RowKind::kLongKey) {
    one.key = in.bytes(limits::kWideKeyBytesMax);
    std::string expected;
    name_row(name.ns, one.key, expected);
    if (expected != row_key) in.fail();
  } else if (is_long_key(one.key)) {
    in.fail();
  }
  one.create_revision = Index{in.u64()};
  one.mod_revision = Index{in.u64()};
  get_version(in, one);
  one.type = static_cast<ValueType>(one.version >> kTypeShift);
  one.version &= (uint64_t{1} << kTypeShift) - 1;
  one.content_type = in.bytes(limits::kContentTypeBytesMax);
  one.set_stored(in.raw(in.remaining()));
  if (one.type > kLastValueType || (one.is_collection() && CollectionHead::of(one.head).id == 0)) in.fail();
  return in.ok() ? std::optional(one) : std::nullopt;
}

}  // namespace patronus
