#include "core/state/kv/collections/collection.h"

#include <algorithm>
#include <array>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/kv/collections/field_ends.h"
#include "core/state/kv/collections/long_string.h"

namespace patronus {
namespace {

// The longest field or member name that fits into a row name. A longer name is truncated.
constexpr size_t kShortNameBytesMax = 400;

// The name of the row of a field or member.
class ElementRow {
 public:
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): only the bytes that are written here are read
  explicit ElementRow(std::string_view name) {
    const uint64_t hash = hash64(name);
    add(hash, kElementHashBytes);
    size_ += name.copy(bytes_.data() + size_, kShortNameBytesMax);
    if (name.size() <= kShortNameBytesMax) return;
    add(hash, sizeof hash);
    add(hash64(name, hash), sizeof hash);
  }

  [[nodiscard]] std::string_view name() const { return {bytes_.data(), size_}; }

 private:
  static_assert(kElementHashBytes + kShortNameBytesMax + 2 * sizeof(uint64_t) == kElementNameBytesMax);

  // Appends the `count` highest bytes of the number.
  void add(uint64_t number, size_t count) {
    for (size_t i = 0; i < count; ++i) bytes_[size_ + i] = static_cast<char>(number >> (56 - 8 * i));
    size_ += count;
  }

  size_t size_ = 0;
  std::array<char, kElementNameBytesMax> bytes_;
};

}  // namespace

std::string CollectionHead::encoded() const {
  std::string text;
  Writer out(text);
  for (const uint64_t number : {id, size, bytes, added}) out.varint(number);
  if (first_time_ms != 0) {
    for (const int64_t ms : {epoch_ms, first_time_ms}) out.varint(static_cast<uint64_t>(ms));
    return text;
  }
  if (last == StreamId{}) return text;
  for (const uint64_t number : {last.ms, last.sequence, last_deleted.ms, last_deleted.sequence})
    out.varint(number);
  return text;
}

CollectionHead CollectionHead::of(std::string_view bytes) {
  Reader in(bytes);
  CollectionHead head{in.varint(), in.varint(), in.varint(), in.varint()};
  if (in.remaining() > 0) {
    const StreamId next{in.varint(), in.varint()};
    if (in.remaining() > 0) {
      head.last = next;
      head.last_deleted = {in.varint(), in.varint()};
    } else {
      head.epoch_ms = static_cast<int64_t>(next.ms);
      head.first_time_ms = static_cast<int64_t>(next.sequence);
      if (head.epoch_ms < -limits::kStampMax || head.epoch_ms > limits::kStampMax || head.first_time_ms < 1 ||
          head.first_time_ms > kFieldTimeMax)
        in.fail();
    }
  }
  return in.done() && head.id <= limits::kCounterMax && head.bytes <= limits::kCounterMax ? head
                                                                                          : CollectionHead{};
}

void CollectionHead::note_field_times(const Collection& hash) {
  first_time_ms = hash.by_end.empty() ? 0 : time_in_end_key(hash.by_end.at(0).key);
  bytes += hash.by_end.bytes();
}

void CollectionHead::delay_fields(int64_t ms) {
  epoch_ms = std::clamp(epoch_ms + ms, -limits::kStampMax, limits::kStampMax);
}

uint64_t CollectionHead::id_of(std::string_view bytes) { return Reader(bytes).varint(); }

Collection::Named Collection::named(const Tree::Entry& row) {
  if (row.key.size() <= kElementHashBytes + kShortNameBytesMax)
    return {row.key.substr(kElementHashBytes), row.value};
  Reader in(row.value);
  const std::string_view name = in.bytes(limits::kRedisValueBytesMax);
  return {name, in.raw(in.remaining())};
}

std::string Collection::score_key(std::string_view score, std::string_view member) {
  std::string key(score.size() + member.size(), '\0');
  score.copy(key.data(), score.size());
  member.copy(key.data() + score.size(), member.size());
  return key;
}

Tree::Value Collection::find(std::string_view name) const {
  const ElementRow row(name);
  const Tree::Value value = rows.find(row.name());
  if (!value) return std::nullopt;
  const Named found = named({row.name(), *value});
  return found.name == name ? Tree::Value(found.payload) : std::nullopt;
}

bool Collection::put(std::string_view name, std::string_view payload) {
  const ElementRow row(name);
  const bool is_short = name.size() <= kShortNameBytesMax;
  if (!is_short && rows.find(row.name()) && !find(name)) return false;
  remove_end(row.name());
  add_end(row.name(), payload);
  if (is_short) {
    rows.put(row.name(), payload);
    return true;
  }
  std::string value;
  Writer(value).bytes(name);
  rows.put(row.name(), value.append(payload));
  return true;
}

bool Collection::erase(std::string_view name) {
  if (name.size() > kShortNameBytesMax && !find(name)) return false;
  const ElementRow row(name);
  remove_end(row.name());
  return rows.erase(row.name());
}

void Collection::erase_row(std::string_view row) {
  remove_end(row);
  rows.erase(row);
}

size_t Collection::ended_by(int64_t time_ms) const {
  return time_ms <= 0 || by_end.empty() ? 0 : by_end.rank(field_end_key(time_ms + 1));
}

void Collection::add_end(std::string_view row, std::string_view payload) {
  if (const int64_t time_ms = TimedPayload::of(payload).time_ms) by_end.put(field_end_key(time_ms, row), {});
}

void Collection::remove_end(std::string_view row) {
  const Tree::Value value = by_end.empty() ? std::nullopt : rows.find(row);
  const int64_t time_ms = value ? TimedPayload::of(named({row, *value}).payload).time_ms : 0;
  if (time_ms != 0) by_end.erase(field_end_key(time_ms, row));
}

bool Collection::add_row(ValueType type, const Tree::Entry& row, protocol::Version version) {
  if (type == ValueType::kHash || type == ValueType::kSet || type == ValueType::kSortedSet) {
    if (row.key.size() < kElementHashBytes) return false;
    const Named element = named(row);
    if (ElementRow(element.name).name() != row.key) return false;
    if (version < protocol::kLargeElements && element.name.size() > limits::kWideValueBytesMax) return false;
    if (type == ValueType::kSortedSet) {
      if (element.payload.size() != kScoreBytes) return false;
      by_score.put(score_key(element.payload, element.name), {});
    }
    if (type == ValueType::kHash) add_end(row.key, element.payload);
  }
  if (type == ValueType::kLongString &&
      (row.key.size() != kStringPartNameBytes || row.value.empty() || row.value.size() > kStringPartBytes))
    return false;
  rows.put(row.key, row.value);
  return true;
}

std::string_view type_name(ValueType type) {
  constexpr std::array<std::string_view, 7> kNames{"string", "hash",   "set",   "list",
                                                   "zset",   "stream", "string"};
  return kNames.at(static_cast<size_t>(type));
}

bool version_has_type(protocol::Version version, ValueType type) {
  return type == ValueType::kBytes ||
         version >= (type == ValueType::kLongString ? protocol::kLongStrings : protocol::kCollections);
}

bool may_have_no_elements(ValueType type) {
  return type == ValueType::kStream || type == ValueType::kLongString;
}

}  // namespace patronus
