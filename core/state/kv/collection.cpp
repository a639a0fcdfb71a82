#include "core/state/kv/collection.h"

#include <array>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/rows.h"

namespace patronus {
namespace {

// Of a name that its row has whole.
constexpr size_t kShortNameBytesMax = 400;

std::string element_row_name(std::string_view name) {
  const uint64_t hash = hash64(name);
  std::string row = row_name(hash);
  row.resize(kElementHashBytes);
  row += name.substr(0, kShortNameBytesMax);
  if (name.size() > kShortNameBytesMax) row += row_name(hash) + row_name(hash64(name, hash));
  return row;
}

}  // namespace

std::string CollectionHead::encoded() const {
  std::string text;
  Writer out(text);
  for (const uint64_t number : {id, size, bytes, added}) out.varint(number);
  if (last == StreamId{}) return text;
  for (const uint64_t number : {last.ms, last.sequence, last_deleted.ms, last_deleted.sequence})
    out.varint(number);
  return text;
}

CollectionHead CollectionHead::of(std::string_view bytes) {
  Reader in(bytes);
  CollectionHead head{in.varint(), in.varint(), in.varint(), in.varint()};
  if (in.remaining() > 0) {
    head.last = {in.varint(), in.varint()};
    head.last_deleted = {in.varint(), in.varint()};
  }
  return in.done() && head.id <= limits::kCounterMax && head.bytes <= limits::kCounterMax ? head
                                                                                          : CollectionHead{};
}

Collection::Named Collection::named(const Tree::Entry& row) {
  if (row.key.size() <= kElementHashBytes + kShortNameBytesMax)
    return {row.key.substr(kElementHashBytes), row.value};
  Reader in(row.value);
  const std::string_view name = in.bytes(limits::kWideValueBytesMax);
  return {name, in.raw(in.remaining())};
}

Tree::Value Collection::find(std::string_view name) const {
  const std::string row = element_row_name(name);
  const Tree::Value value = rows.find(row);
  if (!value) return std::nullopt;
  const Named found = named({row, *value});
  return found.name == name ? Tree::Value(found.payload) : std::nullopt;
}

bool Collection::put(std::string_view name, std::string_view payload) {
  const std::string row = element_row_name(name);
  if (name.size() <= kShortNameBytesMax) {
    rows.put(row, payload);
    return true;
  }
  if (rows.find(row) && !find(name)) return false;
  std::string value;
  Writer(value).bytes(name);
  rows.put(row, value.append(payload));
  return true;
}

bool Collection::erase(std::string_view name) {
  return (name.size() <= kShortNameBytesMax || find(name)) && rows.erase(element_row_name(name));
}

bool Collection::add_row(ValueType type, const Tree::Entry& row) {
  if (type == ValueType::kHash || type == ValueType::kSet || type == ValueType::kSortedSet) {
    if (row.key.size() < kElementHashBytes) return false;
    const Named one = named(row);
    if (element_row_name(one.name) != row.key) return false;
    if (type == ValueType::kSortedSet) {
      if (one.payload.size() != kScoreBytes) return false;
      by_score.put(std::string(one.payload).append(one.name), {});
    }
  }
  rows.put(row.key, row.value);
  return true;
}

std::string_view type_name(ValueType type) {
  constexpr std::array<std::string_view, 6> kNames{"string", "hash", "set", "list", "zset", "stream"};
  return kNames.at(static_cast<size_t>(type));
}

}  // namespace patronus
