#include "core/state/kv/elements.h"

#include <utility>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

constexpr size_t kElementPrefixBytes = 9;  // the kind and the id

uint64_t element_hash(uint64_t id, std::string_view name, const Tree::Value& value) {
  return value ? hash64(*value, hash64(name, id)) : 0;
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
  std::string key = row_key(RowKind::kElement, id);
  Tree::diff(held->second.collection.rows, after.rows,
             [&](std::string_view name, Tree::Value old, Tree::Value made) {
               key.resize(kElementPrefixBytes);
               if (made || !MUTANT(kForgetErasedElement)) changes_.touch(key.append(name), *this);
               const uint64_t difference = element_hash(id, name, made) - element_hash(id, name, old);
               hash_ += difference;
               held->second.hash += difference;
               held->second.content += element_hash(0, name, made) - element_hash(0, name, old);
               ++changed_;
               meter.add(limits::kChangedElementWork +
                         work_of_bytes(old.value_or("").size() + made.value_or("").size()));
             });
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
  for (auto held = all_.lower_bound(name.collection); held != all_.end(); ++held) {
    const Tree& rows = held->second.collection.rows;
    const size_t rank = held->first == name.collection ? rows.rank(std::string(name.name) + '\0') : 0;
    if (rank < rows.size()) return row_key(RowKind::kElement, held->first).append(rows.at(rank).key);
  }
  return std::nullopt;
}

std::optional<std::string> Elements::load_row(std::string_view key, std::string_view value,
                                              const Loading& how) {
  constexpr const char* kFault = "an element of a collection makes no sense";
  const ElementName name = ElementName::of(key);
  if (name.collection == 0 || value.size() > limits::kEntryBytesMax) return kFault;
  const uint64_t hash = element_hash(name.collection, name.name, value);
  const auto held = all_.try_emplace(name.collection).first;
  hash_ += hash;
  held->second.hash += hash;
  held->second.content += element_hash(0, name.name, value);
  Collection unkept;
  if (!(how.keeps_rows ? held->second.collection : unkept).add_row(held->second.type, {name.name, value}))
    return kFault;
  count_ += how.keeps_rows ? 1 : 0;
  settle(held);
  return std::nullopt;
}

}  // namespace patronus
