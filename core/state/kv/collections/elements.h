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

// The key of an element's row.
struct ElementName {
  uint64_t collection = 0;
  std::string_view name;

  // The collection is 0 if it is no such key.
  [[nodiscard]] static ElementName of(std::string_view row_key);
};

class Elements : public CustomComponent {
 public:
  static constexpr RowKinds kRows{RowKind::kElement, RowKind::kElement};

  // An empty one if there is none.
  [[nodiscard]] const Collection& of(uint64_t id) const;
  // A hash of its elements that is the same for any id. It only decides whether a restore keeps revisions.
  [[nodiscard]] uint64_t content_of(uint64_t id) const;
  // No collection has this id or a higher one.
  [[nodiscard]] uint64_t next_id() const { return all_.empty() ? 1 : all_.rbegin()->first + 1; }
  [[nodiscard]] bool has_garbage() const { return !garbage_.empty(); }
  // With the garbage.
  [[nodiscard]] size_t count() const { return count_; }
  // How many rows this process has changed. It is not part of the state.
  [[nodiscard]] uint64_t changed() const { return changed_; }
  [[nodiscard]] uint64_t hash() const { return hash_; }

  // One more key names the collection, or one less.
  void refer(uint64_t id, ValueType type, bool adds);
  // Returns what it replaces.
  Collection exchange(uint64_t id, Collection after, WorkMeter& meter);
  // Removes garbage: at most so many elements, and only a few that are larger than a row.
  void reap(size_t count_max, WorkMeter& meter);

  [[nodiscard]] std::optional<RowValue> row(std::string_view key) const;
  [[nodiscard]] std::optional<std::string> key_after(std::string_view key) const;
  // The keys were loaded before.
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
    uint64_t hash = 0;  // its part of hash()
    ValueType type = ValueType::kBytes;
  };
  using All = std::map<uint64_t, Held>;

  // Call them before the element changes.
  void touch_row(uint64_t id, std::string_view name);
  void touch_parts(uint64_t id, std::string_view name, size_t bytes);
  // False if the collection can't have it.
  [[nodiscard]] bool load_element(uint64_t id, const Tree::Entry& element, const Loading& how);
  // Updates garbage_, and forgets an empty collection that no key names.
  void settle(All::iterator held);
  // Gives the id the elements that it has in `other`, or none if no key here names it. They are shared, so
  // the time doesn't depend on their number. No row is touched.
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
