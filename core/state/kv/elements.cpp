#include "core/state/kv/elements.h"

#include <functional>
#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

constexpr size_t kElementPrefixBytes = 9;  // the kind and the id

// What a change of an element adds to the hash of the collection with this id.
uint64_t hash_difference(uint64_t id, std::string_view name, const Tree::Value& old,
                         const Tree::Value& made) {
  const uint64_t seed = hash64(name, id);
  return (made ? hash64(*made, seed) : 0) - (old ? hash64(*old, seed) : 0);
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

Collection Elements::exchange(uint64_t id, Collection after, WorkMeter& meter) {
  const auto held = all_.try_emplace(id).first;
  const auto follow = [&](std::string_view name, Tree::Value old, Tree::Value made) {
    if (made || !MUTANT(kForgetErasedElement))
      changes_.touch(touched_.assign(row_key(RowKind::kElement, id)).append(name), *this);
    const uint64_t difference = hash_difference(id, name, old, made);
    hash_ += difference;
    held->second.hash += difference;
    held->second.content += hash_difference(0, name, old, made);
    ++changed_;
    meter.add(limits::kChangedElementWork +
              work_of_bytes(old.value_or("").size() + made.value_or("").size()));
  };
  Tree::diff(held->second.collection.rows, after.rows, std::cref(follow));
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
  while (!garbage_.empty() && removed < count_max) {
    const uint64_t id = *garbage_.begin();
    const Tree rows = of(id).rows;
    Collection rest;
    if (rows.size() > count_max - removed) {
      rest.rows = rows;
      rows.for_each(0, count_max - removed, false,
                    [&](const Tree::Entry& row) { return rest.rows.erase(row.key); });
    }
    removed += rows.size() - rest.size();
    exchange(id, std::move(rest), meter);
  }
}

std::optional<RowValue> Elements::row(std::string_view key) const {
  const ElementName name = ElementName::of(key);
  const Tree::Value value = of(name.collection).rows.find(name.name);
  return value ? std::optional(RowValue{std::string(*value), {}}) : std::nullopt;
}

std::optional<std::string> Elements::key_after(std::string_view key) const {
  const ElementName name = ElementName::of(key);
  std::string next;
  next.reserve(key.size() + 1);
  for (auto held = all_.lower_bound(name.collection); held != all_.end(); ++held) {
    next.clear();
    if (held->first == name.collection) next.append(name.name) += '\0';
    if (const std::optional<Tree::Entry> row = held->second.collection.rows.first_from(next)) {
      next.assign(row_key(RowKind::kElement, held->first)).append(row->key);
      return next;
    }
  }
  return std::nullopt;
}

std::optional<std::string> Elements::load_row(std::string_view key, std::string_view value,
                                              const Loading& how) {
  constexpr const char* kFault = "an element of a collection makes no sense";
  const ElementName name = ElementName::of(key);
  if (name.collection == 0 || value.size() > limits::kEntryBytesMax) return kFault;
  const uint64_t hash = hash_difference(name.collection, name.name, std::nullopt, value);
  const auto held = all_.try_emplace(name.collection).first;
  hash_ += hash;
  held->second.hash += hash;
  held->second.content += hash_difference(0, name.name, std::nullopt, value);
  Collection unkept;
  if (!(how.keeps_rows ? held->second.collection : unkept).add_row(held->second.type, {name.name, value}))
    return kFault;
  count_ += how.keeps_rows ? 1 : 0;
  settle(held);
  return std::nullopt;
}

}  // namespace patronus
