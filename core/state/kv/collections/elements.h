// The elements of all collections, by the id in their keys' heads (collection.h). So a key that is renamed or
// deleted changes one row. A collection that no key names is garbage, which later entries remove in steps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/base/work.h"
#include "core/state/component.h"
#include "core/state/kv/collections/collection.h"
#include "core/state/kv/collections/element_parts.h"

namespace patronus {

// The parsed key of an element's row: the collection's id, and the row name within the collection.
struct ElementName {
  uint64_t collection = 0;
  std::string_view name;

  // `collection` is 0 if the row key is not a valid element key.
  [[nodiscard]] static ElementName of(std::string_view row_key);
};

class Elements : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kElement, RowKind::kElement};

  // Returns an empty collection for an unknown id.
  [[nodiscard]] const Collection& of(uint64_t id) const;
  // A hash of the collection's elements that doesn't depend on its id. A restore uses it only to decide
  // whether a key is unchanged and keeps its revisions.
  [[nodiscard]] uint64_t content_of(uint64_t id) const;
  // No collection has this id or a higher one.
  [[nodiscard]] uint64_t next_id() const { return all_.empty() ? 1 : all_.rbegin()->first + 1; }
  [[nodiscard]] bool has_garbage() const { return !garbage_.empty(); }
  // The number of elements, including garbage.
  [[nodiscard]] size_t count() const { return count_; }
  // How many rows this process has changed. It is not part of the state.
  [[nodiscard]] uint64_t changed() const { return changed_; }
  [[nodiscard]] uint64_t hash() const { return hash_; }

  // Increments (`adds`) or decrements the number of keys that refer to the collection.
  void refer(uint64_t id, ValueType type, bool adds);
  // Replaces the collection's elements, and returns the old ones.
  Collection exchange(uint64_t id, Collection after, WorkMeter& meter);
  // Removes at most `count_max` garbage elements, and fewer if they are large.
  void reap(size_t count_max, WorkMeter& meter);

  [[nodiscard]] std::optional<RowValue> row(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> key_after(std::string_view key) const;
  // All keys must be loaded first. Returns an error message if the row is invalid.
  [[nodiscard]] std::optional<std::string> load_row(std::string_view key, std::string_view value,
                                                    const Loading& how);
  // The store calls each component by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] std::optional<std::string> fault() const;

 private:
  friend class NextKeys;
  friend class RetiredKeys;

  struct Held {
    Collection collection;
    size_t keys = 0;
    uint64_t content = 0;
    uint64_t hash = 0;  // this collection's share of hash()
    ValueType type = ValueType::kBytes;
  };
  using All = std::map<uint64_t, Held>;

  // These mark rows as changed for the next checkpoint. Call them before the element changes.
  void touch_row(uint64_t id, std::string_view name);
  void touch_parts(uint64_t id, std::string_view name, size_t bytes);
  // Returns false if the element is invalid for the collection's type.
  [[nodiscard]] bool load_element(uint64_t id, const Tree::Entry& element, const Loading& how);
  // Updates garbage_, and forgets an empty collection that no key names.
  void settle(All::iterator held);
  // Copies the collection with this id from `other`, or empties it if no key here refers to it. That takes
  // constant time, since the trees share their nodes. It marks no row as changed.
  void share(uint64_t id, const Elements& other);

  All all_;
  std::set<uint64_t> garbage_;
  size_t count_ = 0;
  uint64_t changed_ = 0;
  uint64_t hash_ = 0;
  std::string touched_;  // the key of the row that changes; it is kept to save an allocation
  PartJoiner loading_;
};

}  // namespace patronus
