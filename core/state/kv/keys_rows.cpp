// Keys as rows, and back.
#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

namespace patronus {
namespace {

uint64_t hash_of(std::string_view ns, const std::optional<Clearing>& clearing) {
  return clearing ? hash64(ns, hash64(serialized(*clearing))) : 0;
}

bool is_sane(std::string_view ns, const KeyView& one, Index applied) {
  // Leases have no lease, so that asking whether one has ended comes to an end.
  return one.value.size() <= limits::kEntryBytesMax && one.create_revision &&
         one.create_revision <= one.mod_revision && one.mod_revision <= applied && one.version > 0 &&
         !(one.lease && ns == kLeaseNamespace);
}

using Numbered = std::vector<std::pair<uint64_t, const Item*>>;

// A radix sort, which keeps the order of equal numbers. It skips the bytes in which all are equal.
void sort_by_number(Numbered& all) {
  uint64_t differing = 0;
  for (const auto& [number, item] : all) differing |= number ^ all.front().first;
  Numbered sorted(differing == 0 ? 0 : all.size());
  for (unsigned shift = 0; shift < 64; shift += 8) {
    const auto byte_of = [&](uint64_t number) { return static_cast<uint8_t>(number >> shift); };
    if (byte_of(differing) == 0) continue;
    std::array<size_t, 256> next{};
    for (const auto& one : all) ++next[byte_of(one.first)];
    size_t before = 0;
    for (size_t& place : next) before += std::exchange(place, before);
    for (const auto& one : all) sorted[next[byte_of(one.first)]++] = one;
    all.swap(sorted);
  }
}

// Fills an index that is sorted by a number and the key with the items whose number isn't 0. One sort is
// many times faster than a search for each.
template <typename Order>
void fill_index(SortedList<Item, Order>& index, const Space& keys, const auto& number_of) {
  constexpr size_t kFetchedAhead = 16;
  Numbered all;
  all.reserve(keys.items.size());
  for (const Item& item : keys.items) {
    if (const uint64_t number = number_of(item); number != 0) all.emplace_back(number, &item);
  }
  sort_by_number(all);
  for (size_t i = 0; i < all.size(); ++i) {
    if (i + kFetchedAhead < all.size()) all[i + kFetchedAhead].second->prefetch();
    index.insert(index.end(), *all[i].second);
  }
}

}  // namespace

std::optional<RowValue> LongKeys::row(std::string_view key) const {
  const auto at = items_.find(key);
  return at == items_.end() ? std::nullopt : std::optional(encode_key_row(at->second.view()));
}

std::optional<std::string> LongKeys::key_after(std::string_view key) const {
  const auto next = items_.upper_bound(key);
  return next == items_.end() ? std::nullopt : std::optional(next->first);
}

bool Keys::is_row_taken(std::string_view ns, std::string_view key) const {
  if (!is_long_key(key)) return false;
  std::string name;
  name_row(ns, key, name);
  const auto at = long_keys_.items_.find(name);
  return at != long_keys_.items_.end() && at->second.key() != key;
}

void Keys::touch(std::string_view ns, std::string_view key) {
  if (!is_copied_) return;
  name_row(ns, key, row_key_);
  if (is_long_key(key)) return long_keys_.changes().touch(row_key_, long_keys_);
  changes_.touch(row_key_, *this);
  if (access_feed_ && decides_access(ns)) access_feed_->touch(row_key_, *this);
}

void Keys::store_clearing(Spaces::iterator space, std::optional<Clearing> clearing) {
  auto& [ns, keys] = *space;
  touch(ns, "");
  hash_ += hash_of(ns, clearing) - hash_of(ns, keys.clearing);
  keys.clearing = std::move(clearing);
}

std::optional<RowValue> Keys::row(std::string_view key) const {
  if (is_moment_row(key)) return row_value(restored_);
  const KeyName name = key_name(key);
  if (name.key.empty()) {
    const std::optional<Clearing>& clearing = space(name.ns).clearing;
    return clearing ? std::optional(row_value(*clearing)) : std::nullopt;
  }
  const std::optional<KeyView> one = find(name.ns, name.key);
  return one ? std::optional(encode_key_row(*one)) : std::nullopt;
}

std::optional<std::string> Keys::key_after(std::string_view key) const {
  if (key.empty() && restored_.revision) return row_key(RowKind::kKey, kKeySeparator);
  const KeyName name = key_name(key);
  std::string next;
  for (auto space = spaces_.lower_bound(name.ns); space != spaces_.end(); ++space) {
    const auto& [ns, keys] = *space;
    const bool is_inside = ns == name.ns;
    auto at = is_inside ? keys.items.lower_bound(name.key) : keys.items.begin();
    while (at != keys.items.end() && (is_long_key(at->key()) || (is_inside && at->key() == name.key))) ++at;
    const bool begins_with_clearing = !is_inside && keys.clearing;
    if (!begins_with_clearing && at == keys.items.end()) continue;
    name_row(ns, begins_with_clearing ? std::string_view() : at->key(), next);
    return next;
  }
  return std::nullopt;
}

std::optional<std::string> Keys::load_row(std::string_view key, std::string_view value, const Loading& how) {
  if (Elements::kRows.has(static_cast<RowKind>(key.front()))) return elements_.load_row(key, value, how);
  if (is_moment_row(key)) {
    restored_ = deserialized<Moment>(value).value_or(Moment{});
    if (restored_.revision && restored_.revision <= how.applied) return std::nullopt;
    return "the time of the last restore makes no sense";
  }
  const std::string_view ns = key_name(key).ns;
  if (is_clearing_row(key)) {
    std::optional<Clearing> clearing = deserialized<Clearing>(value);
    if (!clearing || clearing->revision > how.applied || namespace_fault(ns))
      return "the clearing of a namespace makes no sense";
    hash_ += hash_of(ns, clearing);
    if (how.keeps_rows) make_space(ns)->second.clearing = std::move(clearing);
    return std::nullopt;
  }
  const std::optional<KeyView> one = decode_key_row(key, value);
  if (!one || !is_sane(ns, *one, how.applied) || stored_namespace_fault(ns)) return "a key makes no sense";
  if (one->is_collection()) elements_.refer(CollectionHead::of(one->head).id, one->type, true);
  if (!how.keeps_rows) {
    hash_ += hash_in(ns, *one);
    return std::nullopt;
  }
  const auto space = make_space(ns);
  const Item item(*one);
  space->second.items.insert(item);
  count_in(space, item, item.view(), true);
  return std::nullopt;
}

void Keys::finish_loading() {
  unordered_.clear();
  for (auto& [ns, keys] : spaces_) {
    keys.keeps_ages = evicts_oldest(ns);
    if (keys.keeps_ages) {
      fill_index(keys.by_age, keys,
                 [](const Item& item) { return item.lease() ? 0 : item.mod_revision().value; });
    }
  }
  for (auto next = spaces_.begin(); next != spaces_.end();) {
    const auto space = next++;
    if (!MUTANT(kForgetExpiryAtStart)) {
      fill_index(space->second.expiring, space->second,
                 [](const Item& item) { return static_cast<uint64_t>(item.expires_lease_ms()); });
    }
    settle(space);
  }
}

}  // namespace patronus
