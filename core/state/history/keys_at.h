// A view of a namespace's keys, now or at an earlier revision. An earlier view consists of the current keys
// that haven't changed since, plus the old values from the change log. It agrees with what watches have seen:
// an expired key exists until the entry that removes it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/history/change_log.h"
#include "core/state/kv/key_range.h"
#include "core/state/kv/keys.h"
#include "core/state/kv/listing.h"

namespace patronus {

// Valid until the next entry.
class KeysAt {
 public:
  // The present keys of the range.
  KeysAt(const Keys& keys, std::string_view ns, const KeyRange& range)
      : keys_(keys), space_(keys.space(ns)), range_(range) {}
  // The keys at `revision`, which must be applied; 0 means now. Returns nullopt if the history doesn't reach
  // back that far. It scans all later changes of the namespace.
  [[nodiscard]] static std::optional<KeysAt> of(const Keys& keys, const ChangeLog& log, std::string_view ns,
                                                const KeyRange& range, Index revision);

  // As Keys::for_each().
  bool for_each(size_t looked_max, const Keys::KeyVisitor& visit) const;
  // The range must be the ListRange of the query.
  [[nodiscard]] ListPage list(const ListQuery& query) const;
  // Visits the keys in order until `visit` returns false. Stored keys that are expired, or didn't exist at
  // the revision, are visited with `exists` false.
  void scan(const std::function<bool(const KeyView& view, bool exists)>& visit) const;
  // The same in either order, with the item, which the visitor may keep.
  enum class Order : uint8_t { kAscending, kDescending };
  using ItemVisitor = std::function<bool(const Item& item, const KeyView& view, bool exists)>;
  void scan(Order order, const ItemVisitor& visit) const;
  // Counts the keys in the range without scanning them. The count includes expired keys that are not removed
  // yet. Returns nullopt while the namespace is being cleared.
  [[nodiscard]] std::optional<size_t> count_stored() const;

 private:
  using Position = SortedList<Item, Space::ByKey>::Position;

  // After the last present key of the range.
  [[nodiscard]] Position end() const;
  void merge(Order order, const auto& visit) const;

  const Keys& keys_;
  const Space& space_;
  KeyRange range_;
  Index revision_;
  std::vector<const Item*> replaced_;
  int64_t gained_ = 0;  // keys that were created since, less those that were deleted
};

// The bounds of the keys that a list may return.
struct ListRange {
  explicit ListRange(const ListQuery& query);
  [[nodiscard]] KeyRange range() const { return {first, end}; }

  std::string first;
  std::string end;
};

}  // namespace patronus
