// Changes of keys, as watches and reads at an old revision see them.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <string_view>

#include "core/base/types.h"
#include "core/state/kv/item.h"

namespace patronus {

struct KeyChange {
  Index revision;  // of the entry
  Item before;     // empty if the key was created. It may have only the key, see is_known()
  Item after;      // empty if the key was deleted

  [[nodiscard]] std::string_view key() const { return (after ? after : before).key(); }
  // False if the history lacks what the change has replaced.
  [[nodiscard]] bool is_known() const { return !before || before.view().version != 0; }
  [[nodiscard]] std::optional<KeyView> replaced() const {
    return before && is_known() ? std::optional(before.view()) : std::nullopt;
  }
  void forget_replaced() { before = Item(KeyView{key()}); }
};

// True if both have the same large value, which then needs to be stored only once.
[[nodiscard]] inline bool has_same_large_value(const KeyView& a, const KeyView& b) {
  return a.value.size() > Item::kInlineBytesMax && a.value.size() == b.value.size() &&
         (a.value.data() == b.value.data() || a.value == b.value);
}

// The changes of one namespace, in the order in which they happened. Valid until the next entry.
class ChangeList {
 public:
  using Iterator = std::deque<KeyChange>::const_iterator;

  // `keep_from` is the revision to which a client has compacted the history; 0 if no client has.
  ChangeList(Index compacted, const std::deque<KeyChange>* changes, Index keep_from = {})
      : compacted_(keep_from ? std::max(compacted, keep_from.prev()) : compacted),
        oldest_(std::max(compacted, keep_from)) {
    static const std::deque<KeyChange> kNone;
    changes_ = changes == nullptr ? &kNone : changes;
  }

  // Returns the same list, marked as complete only up to this revision.
  [[nodiscard]] ChangeList up_to(Index revision) const {
    ChangeList part = *this;
    part.last_ = revision;
    return part;
  }
  // The revision up to which the list is complete: that of up_to(), or else `applied`.
  [[nodiscard]] Index last(Index applied) const { return last_ ? last_ : applied; }
  // The list has all changes after this revision.
  [[nodiscard]] Index compacted() const { return compacted_; }
  // The oldest revision that can be read.
  [[nodiscard]] Index oldest() const { return oldest_; }
  // The first change after this revision.
  [[nodiscard]] Iterator after(Index revision) const {
    return std::ranges::upper_bound(*changes_, std::max(revision, compacted_), {}, &KeyChange::revision);
  }
  [[nodiscard]] Iterator begin() const { return after(compacted_); }
  [[nodiscard]] Iterator end() const { return changes_->end(); }

 private:
  Index compacted_;
  Index oldest_;
  Index last_;
  const std::deque<KeyChange>* changes_;
};

}  // namespace patronus
