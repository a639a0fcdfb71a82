// A map whose elements are rows of the state (rows.h). Every change goes through it, so that its hash, its
// size and the copies outside memory are always those of its content.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "core/base/archive.h"
#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/mutant.h"
#include "core/state/component.h"
#include "core/state/row_feed.h"
#include "core/state/rows.h"

namespace patronus {

// The key of a table that has one row at most.
struct OnlyRow {
  friend auto operator<=>(const OnlyRow&, const OnlyRow&) = default;
};

// The part of a row's key after its kind, and back. It has the same order as the keys of the map. Several
// texts are separated by zero bytes, which none of them contains.
inline std::string row_name(OnlyRow) { return {}; }
inline std::string row_name(const std::string& id) { return id; }
inline std::string row_name(const std::pair<std::string, std::string>& both) {
  return both.first + '\0' + both.second;
}
template <typename Tag>
std::string row_name(const Counter<Tag>& number) {
  return row_name(number.value);
}
inline void read_name(std::string_view, OnlyRow&) {}
inline void read_name(std::string_view name, std::string& id) { id = name; }
inline void read_name(std::string_view name, uint64_t& number) {
  for (const char byte : name) number = number << 8 | static_cast<unsigned char>(byte);
}
template <typename Tag>
void read_name(std::string_view name, Counter<Tag>& number) {
  read_name(name, number.value);
}
inline void read_name(std::string_view name, std::initializer_list<std::string*> texts) {
  for (std::string* text : texts) {
    const size_t end = std::min(name.find('\0'), name.size());
    *text = name.substr(0, end);
    name.remove_prefix(std::min(end + 1, name.size()));
  }
}
inline void read_name(std::string_view name, std::pair<std::string, std::string>& both) {
  read_name(name, {&both.first, &both.second});
}

// An element whose value is std::nullopt has no row.
template <RowKind kKind, typename Map>
class RowTable {
 public:
  using Key = typename Map::key_type;
  using Value = typename Map::mapped_type;
  static constexpr RowKinds kRows{kKind, kKind};
  static auto tables(auto& table) { return std::tie(table); }

  const Map& rows() const { return rows_; }
  size_t size() const { return rows_.size(); }
  bool contains(const auto& key) const { return rows_.contains(key); }
  // Null if there is none. Valid until the element changes.
  const Value* find(const auto& key) const {
    const auto at = rows_.find(key);
    return at == rows_.end() ? nullptr : &at->second;
  }
  // The value in a table that has one row at most. Without a row, it is the initial one.
  const Value& only() const {
    static const Value kInitial{};
    return rows_.empty() ? kInitial : rows_.begin()->second;
  }

  // Calls `changes(value)` to change the element, or a new one if there is none with this key.
  template <typename Change>
  void edit(const Key& key, const Change& changes) {
    change(key, [&] { changes(rows_[key]); });
  }
  void put(const Key& key, Value value) {
    edit(key, [&](Value& old) { old = std::move(value); });
  }
  void erase(const Key& key) {
    if (rows_.contains(key)) change(key, [&] { rows_.erase(key); });
  }
  template <typename Test>
  void erase_if(const Test& is_over) {
    for (auto at = rows_.begin(); at != rows_.end();) {
      const auto& element = *at++;
      if (is_over(element)) erase(element.first);
    }
  }
  void clear() {
    erase_if([](const auto&) { return true; });
  }
  // Adds an element without a value if there is none with this key.
  void add_empty(const Key& key) { rows_.try_emplace(key); }
  // The same. It needs no search if the key belongs just before `hint`.
  void add_empty(Map::const_iterator hint, Key&& key) { rows_.try_emplace(hint, std::move(key)); }

  uint64_t hash() const { return hash_; }
  // What the rows count in a quota.
  size_t bytes() const { return bytes_; }

  // For copies outside memory (row_feed.h).
  Changes& changes() { return changes_; }
  const Changes& changes() const { return changes_; }
  std::optional<RowValue> row(std::string_view key) const {
    Key name{};
    read_name(key.substr(1), name);
    const Value* value = find(name);
    if (value == nullptr || !has_row(*value)) return std::nullopt;
    if constexpr (std::is_same_v<Value, Blob>) {
      return RowValue{{}, *value};
    } else if constexpr (kIsOptional) {
      return row_value(**value);
    } else {
      return row_value(*value);
    }
  }
  std::optional<std::string> key_after(std::string_view key) const {
    auto next = rows_.begin();
    if (!key.empty()) {
      Key name{};
      read_name(key.substr(1), name);
      next = rows_.upper_bound(name);
    }
    while (next != rows_.end() && !has_row(next->second)) ++next;
    return next == rows_.end() ? std::nullopt : std::optional(key_of(next->first));
  }

  static std::string key_of(const Key& key) { return row_key(kKind, row_name(key)); }
  // nullopt: the bytes are not a row of this kind.
  static std::optional<std::pair<Key, Value>> decode(std::string_view key, std::string_view bytes) {
    if (key.empty() || static_cast<RowKind>(key.front()) != kKind) return std::nullopt;
    std::pair<Key, Value> row{};
    read_name(key.substr(1), row.first);
    if (key_of(row.first) != key) return std::nullopt;
    if constexpr (std::is_same_v<Value, Blob>) {
      row.second = Blob(std::string(bytes));
    } else {
      Reader in(bytes);
      if constexpr (kIsOptional) {
        InputArchive{in, protocol::kNewest}(row.second.emplace());
      } else {
        InputArchive{in, protocol::kNewest}(row.second);
      }
      if (!in.done()) return std::nullopt;
    }
    return row;
  }

 private:
  static constexpr bool kIsOptional = requires(Value& value) { value.emplace(); };
  static constexpr size_t kRowOverheadBytes = 192;  // map nodes, strings

  static bool has_row(const Value& value) {
    if constexpr (kIsOptional) return value.has_value();
    return true;
  }
  template <typename Change>
  void change(const Key& key, const Change& change_it) {
    const std::string row_key = key_of(key);
    if (!MUTANT(kForgetTableRow)) changes_.touch(row_key, *this);
    count(row_key, false);
    change_it();
    count(row_key, true);
    PATRONUS_INVARIANT(!rows_.empty() || (hash_ == 0 && bytes_ == 0),
                       "an empty table has no hash and no bytes");
  }
  // Adds the row to hash and size, or subtracts it.
  void count(const std::string& key, bool adds) {
    const std::optional<RowValue> value = row(key);
    if (!value) return;
    const uint64_t hash = hash64(key, hash64(value->head, hash64(value->tail.view())));
    const size_t bytes = kRowOverheadBytes + key.size() + value->size();
    hash_ = adds ? hash_ + hash : hash_ - hash;
    bytes_ = adds ? bytes_ + bytes : bytes_ - bytes;
  }

  Map rows_;
  Changes changes_;
  uint64_t hash_ = 0;
  size_t bytes_ = 0;
};

// A component that consists of tables. `Component` has
//   static auto tables(auto& component)   std::tie() of them, in the order of RowKind
//   bool load(key, value, how)            for each table: adds a row that was read; false if it doesn't fit
template <typename Component>
class TableComponent : public StateComponent {
 public:
  uint64_t hash() const {
    return std::apply([](const auto&... table) { return (uint64_t{0} + ... + table.hash()); },
                      Component::tables(static_cast<const Component&>(*this)));
  }
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how = {}) {
    auto& component = static_cast<Component&>(*this);
    const auto load_into = [&](const auto& table) {
      auto row = table.decode(key, value);
      return row && component.load(row->first, std::move(row->second), how);
    };
    const bool is_loaded = std::apply([&](const auto&... table) { return (load_into(table) || ...); },
                                      Component::tables(component));
    if (is_loaded) return std::nullopt;
    return "a row of kind " + std::to_string(static_cast<int>(key.front())) + " makes no sense";
  }
};

}  // namespace patronus
