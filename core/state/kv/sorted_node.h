// A node of a SortedList: a short sorted array of elements, or of child nodes. A child is sorted by its first
// element, so no separator keys are stored.
#pragma once

#include <algorithm>
#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/state/kv/digests.h"

namespace patronus {

// The path to an element: its index on each level, starting with the leaf.
using SortedPath = std::array<size_t, 3>;

template <typename T, typename Order, size_t kEntriesMax, size_t kLevel>
class SortedNode {
  static constexpr bool kIsLeaf = kLevel == 0;
  using Entry = std::conditional_t<kIsLeaf, T, SortedNode<T, Order, kEntriesMax, kLevel - 1>>;

 public:
  [[nodiscard]] size_t size() const { return entries_.size(); }
  // The number of elements in this subtree.
  [[nodiscard]] size_t count() const { return count_; }
  const Entry& operator[](size_t at) const { return entries_[at]; }
  // The entry must keep its key.
  Entry& operator[](size_t at) { return entries_[at]; }
  [[nodiscard]] const Entry& back() const { return entries_.back(); }

  // Fills in `path`, which must be all zeros. Returns true if the key exists. Otherwise the path is the
  // insert position in a leaf, which may be the leaf's end. The node must not be empty.
  bool search(const auto& key, const Lead& lead, SortedPath& path) const {
    PATRONUS_INVARIANT(digests_.empty() || digests_.size() == size(),
                       "all entries have a digest, or none has");
    auto [first, end] = digests_.empty() ? std::pair<size_t, size_t>(0, size()) : digests_.ties(lead);
    // Keys that are less than all elements belong to the first child.
    if (!kIsLeaf && first == 0) first = 1;
    while (first < end) {
      const size_t middle = (first + end) / 2;
      const std::strong_ordering order = Order::of(element_of(entries_[middle])) <=> key;
      if (std::is_eq(order)) {
        path[kLevel] = middle;
        return true;
      }
      if (std::is_lt(order)) {
        first = middle + 1;
      } else {
        end = middle;
      }
    }
    if constexpr (kIsLeaf) {
      path[kLevel] = first;
      return false;
    } else {
      path[kLevel] = first - 1;
      return entries_[first - 1].search(key, lead, path);
    }
  }

  // A path to the end of the node appends. Returns true if the element has become the node's first.
  bool insert(SortedPath& path, T&& element) {
    ++count_;
    size_t at = path[kLevel];
    if constexpr (kIsLeaf) {
      add(at, std::move(element));
      PATRONUS_INVARIANT(count_ == size(), "a leaf counts its elements");
      return at == 0;
    } else {
      if (entries_.empty()) entries_.emplace_back();
      const bool appends = at == size();
      if (appends) path[kLevel - 1] = entries_[--at].size();
      PATRONUS_INVARIANT(entries_[at].size() < kEntriesMax, "a full child is split");
      const bool is_first = entries_[at].insert(path, std::move(element));
      if (is_first) follow(at);
      // Elements that come in order fill their nodes.
      if (entries_[at].size() == kEntriesMax)
        add(at + 1, entries_[at].split(appends ? kEntriesMax - 1 : kEntriesMax / 2));
      return is_first && at == 0;
    }
  }

  // Removes elements of one leaf. Returns true if the node's first one was among them.
  bool erase(const SortedPath& path, size_t count) {
    PATRONUS_INVARIANT(count <= count_, "a node counts all elements below it");
    count_ -= count;
    const size_t at = path[kLevel];
    if constexpr (kIsLeaf) {
      remove(at, count);
      return at == 0;
    } else {
      const bool was_first = entries_[at].erase(path, count);
      if (entries_[at].size() == 0) {
        PATRONUS_INVARIANT(entries_[at].count() == 0, "a child without entries counts no elements");
        remove(at, 1);
      } else {
        if (was_first) follow(at);
        if (!join(at) && at > 0) join(at - 1);
      }
      return was_first && at == 0;
    }
  }

 private:
  friend class SortedNode<T, Order, kEntriesMax, kLevel + 1>;

  static const T& element_of(const Entry& entry) {
    if constexpr (kIsLeaf) {
      return entry;
    } else {
      return Entry::element_of(entry.entries_.front());
    }
  }
  static Lead lead_of(const Entry& entry) { return Order::lead(Order::of(element_of(entry))); }
  static bool may_change(const Entry& entry) {
    if constexpr (requires(const T& element) { Order::may_change(element); }) {
      return Order::may_change(element_of(entry));
    } else {
      return false;
    }
  }
  auto nth(size_t at) { return entries_.begin() + static_cast<std::ptrdiff_t>(at); }

  void add(size_t at, Entry&& entry) {
    PATRONUS_INVARIANT(at <= size(), "an entry is inserted within its node");
    grow_tightly(entries_);
    entries_.insert(nth(at), std::move(entry));
    digests_.insert(at);
    follow(at);
  }
  void remove(size_t at, size_t count) {
    PATRONUS_INVARIANT(at + count <= size(), "the removed entries exist");
    entries_.erase(nth(at), nth(at + count));
    digests_.erase(at, count);
    if (digests_.empty()) digest_all();
  }
  // Updates the digest of an entry that is new, or whose first element has changed.
  void follow(size_t at) {
    const Lead lead = lead_of(entries_[at]);
    if (digests_.empty() || !digests_.fits(lead) || may_change(entries_[at])) return digest_all();
    digests_.set(at, lead);
  }
  // Recomputes all digests. A node with one entry has none, since one key doesn't show which prefix later
  // keys will share.
  void digest_all() {
    if (size() < 2 || std::any_of(entries_.rbegin(), entries_.rend(), may_change)) return digests_.clear();
    digests_.reset(lead_of(entries_.front()).shared_with(lead_of(entries_.back())), size());
    for (size_t at = 0; at < size(); ++at) digests_.set(at, lead_of(entries_[at]));
  }

  // Moves the entries from `at` on to a new node, and returns it.
  SortedNode split(size_t at) {
    PATRONUS_INVARIANT(at > 0 && at < size(), "a split leaves no empty node");
    SortedNode upper;
    upper.entries_.assign(std::make_move_iterator(nth(at)), std::make_move_iterator(entries_.end()));
    entries_.erase(nth(at), entries_.end());
    entries_.shrink_to_fit();
    upper.digests_ = digests_.split(at);
    if constexpr (kIsLeaf) {
      upper.count_ = upper.size();
    } else {
      for (const Entry& entry : upper.entries_) upper.count_ += entry.count();
    }
    count_ -= upper.count_;
    for (SortedNode* part : {this, &upper}) {
      const size_t shared = lead_of(part->entries_.front()).shared_with(lead_of(part->back())).size();
      if (shared > part->digests_.prefix().size()) part->digest_all();
    }
    return upper;
  }
  // Joins an entry and the next one if both are nearly empty.
  bool join(size_t at) {
    if (at + 1 == size() || entries_[at].size() + entries_[at + 1].size() > kEntriesMax / 2) return false;
    Entry& lower = entries_[at];
    Entry& upper = entries_[at + 1];
    std::ranges::move(upper.entries_, std::back_inserter(lower.entries_));
    lower.count_ += upper.count_;
    lower.digest_all();
    remove(at + 1, 1);
    return true;
  }

  std::vector<Entry> entries_;  // child nodes are never empty
  // Either empty, or one digest for each entry. Leaves use shorter digests, since they take most of the
  // memory.
  Digests<std::conditional_t<kIsLeaf, uint32_t, uint64_t>> digests_;
  size_t count_ = 0;
};

}  // namespace patronus
