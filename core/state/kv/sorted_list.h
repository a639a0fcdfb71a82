// A sorted set that takes hardly more memory than its elements: short arrays on three levels (sorted_node.h).
// A std::set would add 32 bytes and an allocation to each element, and a hash table would stop the event loop
// whenever it grows. Only the top array has no limit; with ten million elements it has about 1,300 entries.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/assert.h"
#include "core/state/kv/sorted_node.h"

namespace patronus {

// `Order::of(element)` is the key that an element is sorted by; no two elements have the same.
// `Order::lead(key)` is its Lead. If `Order::may_change(element)` exists and is true, the element's key may
// change while it is in the list, but not its place among the others.
template <typename T, typename Order, size_t kEntriesMax = 128>
class SortedList {
  using Top = SortedNode<T, Order, kEntriesMax, 2>;

 public:
  using Key = decltype(Order::of(std::declval<const T&>()));

  // An iterator. Any change of the list except replace() invalidates it.
  class Position {
   public:
    const T& operator*() const { return element_at(*top_, path_); }
    const T* operator->() const { return &**this; }
    Position& operator++() {
      ++path_[0];
      leave_end_of_leaf();
      return *this;
    }
    Position& operator--() {
      auto& [at, leaf, branch] = path_;
      if (at == 0 && leaf == 0) leaf = (*top_)[--branch].size();
      if (at == 0) at = (*top_)[branch][--leaf].size();
      --at;
      return *this;
    }
    friend bool operator==(const Position& a, const Position& b) {
      return a.path_[2] == b.path_[2] && a.path_[1] == b.path_[1] && a.path_[0] == b.path_[0];
    }

   private:
    friend class SortedList;
    Position(const Top& top, const SortedPath& path) : top_(&top), path_(path) {}

    void leave_end_of_leaf() {
      auto& [at, leaf, branch] = path_;
      if (at < (*top_)[branch][leaf].size()) return;
      at = 0;
      if (++leaf < (*top_)[branch].size()) return;
      leaf = 0;
      ++branch;
    }

    const Top* top_;
    SortedPath path_;
  };
  struct Found {
    Position at;  // the first element that isn't less than the key
    bool exists = false;
  };

  [[nodiscard]] Position begin() const { return {top_, {}}; }
  [[nodiscard]] Position end() const { return {top_, {0, 0, top_.size()}}; }
  [[nodiscard]] bool empty() const { return top_.size() == 0; }
  [[nodiscard]] size_t size() const { return top_.count(); }
  [[nodiscard]] const T& back() const { return top_.back().back().back(); }

  // The position of the element with index `count`, or end() if there is none.
  [[nodiscard]] Position after(size_t count) const {
    if (count >= size()) return end();
    const auto skip_in = [&](const auto& node) {
      size_t at = 0;
      for (; count >= node[at].count(); ++at) count -= node[at].count();
      return at;
    };
    const size_t branch = skip_in(top_);
    const size_t leaf = skip_in(top_[branch]);
    return {top_, {count, leaf, branch}};
  }
  // How many elements are before the position.
  [[nodiscard]] size_t count_before(const Position& position) const {
    const auto& [at, leaf, branch] = position.path_;
    size_t count = at;
    for (size_t i = 0; i < branch; ++i) count += top_[i].count();
    for (size_t i = 0; i < leaf; ++i) count += top_[branch][i].count();
    return count;
  }
  [[nodiscard]] Found search(const Key& key) const {
    Found found{begin()};
    if (empty()) return found;
    found.exists = top_.search(key, Order::lead(key), found.at.path_);
    if (!found.exists) found.at.leave_end_of_leaf();
    return found;
  }
  [[nodiscard]] Position lower_bound(const Key& key) const { return search(key).at; }
  // Null if there is none.
  [[nodiscard]] const T* find(const Key& key) const {
    const Found found = search(key);
    return found.exists ? &*found.at : nullptr;
  }

  // The list must not contain the element's key, and `before` must be the lower_bound() of that key.
  void insert(Position before, T element) { top_.insert(before.path_, std::move(element)); }
  // Elements that come in order need no search.
  void insert(T element) {
    const Key key = Order::of(element);
    const Position before = empty() || Order::of(back()) < key ? end() : lower_bound(key);
    insert(before, std::move(element));
  }
  // The element has the same key as the one that it replaces, which is returned.
  T replace(Position at, T element) {
    PATRONUS_INVARIANT(Order::of(*at) == Order::of(element), "a replacement has the same key");
    return std::exchange(element_at(top_, at.path_), std::move(element));
  }
  T erase(Position at) {
    PATRONUS_INVARIANT(at != end(), "the erased element exists");
    T element = std::move(element_at(top_, at.path_));
    top_.erase(at.path_, 1);
    return element;
  }
  // Does nothing if there is no such element.
  void erase(const Key& key) {
    if (const Found found = search(key); found.exists) erase(found.at);
  }
  // Removes at most `count_max` elements from the front, and returns their number.
  size_t drop_some(size_t count_max = kEntriesMax) {
    const size_t count = std::min(count_max, size());
    for (size_t left = count; left > 0;) {
      const size_t part = std::min(left, top_[0][0].size());
      top_.erase({}, part);
      left -= part;
    }
    return count;
  }

 private:
  static auto& element_at(auto& top, const SortedPath& path) { return top[path[2]][path[1]][path[0]]; }

  Top top_;
};

}  // namespace patronus
