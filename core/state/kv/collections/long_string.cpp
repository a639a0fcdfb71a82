#include "core/state/kv/collections/long_string.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/work.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/kv/keys.h"

namespace patronus {
namespace {

// The row name of the part that contains this byte offset.
std::string name_of_part(size_t offset) {
  std::string name(kStringPartNameBytes, '\0');
  for (size_t i = name.size(), number = offset / kStringPartBytes; i > 0; number >>= 8U)
    name[--i] = static_cast<char>(number);
  return name;
}

size_t size_without_zeros(std::string_view bytes) {
  constexpr size_t kWord = sizeof(uint64_t);
  while (bytes.size() >= kWord && load_little_endian<uint64_t>(&bytes[bytes.size() - kWord]) == 0)
    bytes.remove_suffix(kWord);
  return bytes.find_last_not_of('\0') + 1;
}

StoredRun first_part_from(const Tree& parts, size_t offset) {
  const std::optional<Tree::Entry> row = parts.first_from(name_of_part(offset));
  if (!row || row->key.size() != kStringPartNameBytes || row->value.empty()) return {};
  size_t number = 0;
  for (const char byte : row->key) number = number << 8U | static_cast<uint8_t>(byte);
  return {number * kStringPartBytes, row->value.substr(0, kStringPartBytes)};
}

}  // namespace

size_t string_size(const KeyView& entry) {
  if (entry.type != ValueType::kLongString) return entry.value.size();
  return std::min<uint64_t>(CollectionHead::of(entry.head).added, kBitmapBytesMax);
}

StoredRun run_from(const Tree& parts, size_t offset) {
  const StoredRun part = first_part_from(parts, offset);
  if (part.offset >= offset) return part;
  if (offset - part.offset < part.bytes.size()) return {offset, part.bytes.substr(offset - part.offset)};
  return first_part_from(parts, offset + kStringPartBytes);
}

std::string read_parts(const Tree& parts, size_t offset, size_t count) {
  std::string bytes;
  bytes.reserve(count);
  while (bytes.size() < count) {
    const StoredRun run = run_from(parts, offset + bytes.size());
    bytes.resize(std::min(run.offset - offset, count));
    bytes += run.bytes.substr(0, count - bytes.size());
  }
  return bytes;
}

size_t write_part(Tree& parts, size_t offset, std::string_view bytes) {
  const std::string name = name_of_part(offset);
  const size_t within = offset % kStringPartBytes;
  PATRONUS_INVARIANT(within + bytes.size() <= kStringPartBytes, "a write stays within one part");
  std::string part(parts.find(name).value_or(""));
  const size_t copied = std::max(part.size(), within + bytes.size());
  part.resize(copied);
  bytes.copy(part.data() + within, bytes.size());
  part.resize(size_without_zeros(part));
  if (part.empty()) {
    parts.erase(name);
  } else {
    parts.put(name, part);
  }
  return copied;
}

std::optional<std::string> read_long_string(const Keys& keys, std::string_view ns, const KeyView& entry) {
  const std::optional<KeyView> present = keys.find(ns, entry.key);
  if (!present || present->mod_revision != entry.mod_revision || present->head != entry.head)
    return std::nullopt;
  keys.meter().add(work_of_bytes(string_size(entry)));
  return read_parts(keys.elements().of(CollectionHead::id_of(entry.head)).rows, 0, string_size(entry));
}

}  // namespace patronus
