#include "core/state/kv/collections/elements.h"

#include <functional>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

constexpr size_t kElementPrefixBytes = 9;  // the kind and the id
// One call of reap() stops after this many bytes of large elements. That is as much as one command can add,
// so garbage can't pile up.
constexpr size_t kLargeReapedBytes = 2 * limits::kRedisValueBytesMax;

// What a change of an element adds to the hash of the collection with this id.
uint64_t hash_difference(uint64_t id, std::string_view name, const Tree::Value& old,
                         const Tree::Value& made) {
  const uint64_t seed = hash64(name, id);
  return (made ? hash64(*made, seed) : 0) - (old ? hash64(*old, seed) : 0);
}

bool has_one_row(const Tree::Value& value) { return value && value->size() <= element_row_bytes(); }

// The collection's first row name that is greater than `name`; empty if there is none. Rows have the order of
// their elements, with one exception: among names that differ only in trailing zeros, the part rows come
// last.
std::string row_name_after(const Tree& rows, std::string_view name) {
  std::string from(name.substr(0, kElementNameBytesMax));
  from.erase(from.find_last_not_of('\0') + 1);
  std::string first;
  while (const std::optional<Tree::Entry> element = rows.first_from(from)) {
    if (!first.empty() && element->key > first) break;
    if (has_one_row(element->value)) {
      if (element->key > name) return std::string(element->key);
    } else if (const auto part = ElementPart::after(name, element->key, element->value.size());
               part && (first.empty() || part->row_name() < first)) {
      first = part->row_name();
    }
    from.assign(element->key) += '\0';
  }
  return first;
}

}  // namespace

ElementName ElementName::of(std::string_view row_key) {
  if (row_key.size() <= kElementPrefixBytes || row_key.size() > limits::kRowKeyBytesMax ||
      static_cast<RowKind>(row_key.front()) != RowKind::kElement)
    return {};
  const uint64_t id = row_number(row_key.substr(0, kElementPrefixBytes)).value_or(0);
  return {id <= limits::kCounterMax ? id : 0, row_key.substr(kElementPrefixBytes)};
}

const Collection& Elements::of(uint64_t id) const {
  static const Collection kEmpty;
  const auto held = all_.find(id);
  return held == all_.end() ? kEmpty : held->second.collection;
}

uint64_t Elements::content_of(uint64_t id) const {
  const auto held = all_.find(id);
  return held == all_.end() ? 0 : held->second.content;
}

void Elements::refer(uint64_t id, ValueType type, bool adds) {
  const auto held = all_.try_emplace(id).first;
  PATRONUS_INVARIANT(adds || held->second.keys > 0, "a collection counts the keys that refer to it");
  held->second.keys = adds ? held->second.keys + 1 : held->second.keys - 1;
  held->second.type = type;
  settle(held);
}

void Elements::settle(All::iterator held) {
  const bool is_unnamed = held->second.keys == 0;
  if (is_unnamed && !held->second.collection.empty()) {
    garbage_.insert(held->first);
    return;
  }
  garbage_.erase(held->first);
  if (is_unnamed) all_.erase(held);
}

void Elements::touch_row(uint64_t id, std::string_view name) {
  changes_.touch(touched_.assign(row_key(RowKind::kElement, id)).append(name), *this);
}

void Elements::touch_parts(uint64_t id, std::string_view name, size_t bytes) {
  for (ElementPart part{name, bytes}; part.offset < bytes; part.offset += part.size())
    touch_row(id, part.row_name());
}

Collection Elements::exchange(uint64_t id, Collection after, WorkMeter& meter) {
  const auto held = all_.try_emplace(id).first;
  const auto follow = [&](std::string_view name, Tree::Value old, Tree::Value made) {
    if (has_one_row(made) || (has_one_row(old) && !MUTANT(kForgetErasedElement))) touch_row(id, name);
    for (const Tree::Value& value : {old, made}) {
      if (value && !has_one_row(value)) touch_parts(id, name, value->size());
    }
    const uint64_t difference = hash_difference(id, name, old, made);
    hash_ += difference;
    held->second.hash += difference;
    held->second.content += hash_difference(0, name, old, made);
    ++changed_;
    meter.add(limits::kChangedElementWork +
              work_of_bytes(old.value_or("").size() + made.value_or("").size()));
  };
  Tree::diff(held->second.collection.rows, after.rows, std::cref(follow));
  PATRONUS_INVARIANT(count_ >= held->second.collection.size(), "the element count includes each collection");
  count_ += after.size() - held->second.collection.size();
  std::swap(held->second.collection, after);
  settle(held);
  return after;
}

void Elements::share(uint64_t id, const Elements& other) {
  const auto held = all_.find(id);
  if (held == all_.end()) return;
  const auto source = other.all_.find(id);
  Held after = held->second.keys > 0 && source != other.all_.end() ? source->second : Held{};
  after.keys = held->second.keys;
  hash_ += after.hash - held->second.hash;
  count_ += after.collection.size() - held->second.collection.size();
  held->second = std::move(after);
  settle(held);
}

void Elements::reap(size_t count_max, WorkMeter& meter) {
  size_t removed = 0;
  size_t large_bytes = 0;
  while (!garbage_.empty() && removed < count_max && large_bytes < kLargeReapedBytes) {
    const uint64_t id = *garbage_.begin();
    PATRONUS_INVARIANT(!of(id).empty() && all_.at(id).keys == 0,
                       "garbage has elements, and no key refers to it");
    const Tree rows = of(id).rows;
    size_t count = 0;
    rows.for_each(0, count_max - removed, false, [&](const Tree::Entry& row) {
      ++count;
      if (row.value.size() > limits::kElementBytesMax) large_bytes += row.value.size();
      return large_bytes < kLargeReapedBytes;
    });
    Collection rest;
    if (count < rows.size()) {
      rest.rows = rows;
      rows.for_each(0, count, false, [&](const Tree::Entry& row) { return rest.rows.erase(row.key); });
    }
    removed += count;
    exchange(id, std::move(rest), meter);
  }
}

std::optional<RowValue> Elements::row(std::string_view key) const {
  const ElementName name = ElementName::of(key);
  const std::optional<ElementPart> part = ElementPart::of(name.name);
  const Tree::Value value = of(name.collection).rows.find(part ? part->element : name.name);
  if (!value || (part ? value->size() != part->element_bytes : !has_one_row(value))) return std::nullopt;
  return RowValue{std::string(part ? value->substr(part->offset, part->size()) : *value), {}};
}

std::optional<std::string> Elements::key_after(std::string_view key) const {
  const ElementName name = ElementName::of(key);
  for (auto held = all_.lower_bound(name.collection); held != all_.end(); ++held) {
    const std::string next =
        row_name_after(held->second.collection.rows, held->first == name.collection ? name.name : "");
    if (!next.empty()) return row_key(RowKind::kElement, held->first) + next;
  }
  return std::nullopt;
}

std::optional<std::string> Elements::load_row(std::string_view key, std::string_view value,
                                              const Loading& how) {
  constexpr const char* kFault = "an element of a collection makes no sense";
  const ElementName name = ElementName::of(key);
  if (name.collection == 0) return kFault;
  const std::optional<ElementPart> part = ElementPart::of(name.name);
  if (!part) {
    if (loading_.is_waiting()) return fault();
    if (name.name.size() > kElementNameBytesMax || !has_one_row(value) ||
        !load_element(name.collection, {name.name, value}, how))
      return kFault;
    return std::nullopt;
  }
  if (!loading_.add(key, *part, value) || of(name.collection).rows.find(part->element)) return kFault;
  if (part->offset + value.size() < part->element_bytes) return std::nullopt;
  const std::string joined = loading_.take();
  const std::string_view whole = std::string_view(joined).substr(joined.size() - part->element_bytes);
  if (!load_element(name.collection, {part->element, whole}, how)) return kFault;
  return std::nullopt;
}

bool Elements::load_element(uint64_t id, const Tree::Entry& element, const Loading& how) {
  const uint64_t hash = hash_difference(id, element.key, std::nullopt, element.value);
  const auto held = all_.try_emplace(id).first;
  hash_ += hash;
  held->second.hash += hash;
  held->second.content += hash_difference(0, element.key, std::nullopt, element.value);
  Collection unkept;
  Collection& collection = how.keeps_rows ? held->second.collection : unkept;
  if (!collection.add_row(held->second.type, element, protocol::kLargeElements)) return false;
  count_ += how.keeps_rows ? 1 : 0;
  settle(held);
  return true;
}

std::optional<std::string> Elements::fault() const {
  if (loading_.is_waiting()) return "an element of a collection lacks a part";
  return std::nullopt;
}

}  // namespace patronus
