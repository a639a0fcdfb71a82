// A sorted set that takes hardly more memory than its elements: a list of short arrays. A std::set would add
// 32 bytes and an allocation to each, and a hash table would stop the event loop whenever it grows.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>
#include <vector>

namespace patronus {

// `Order::of(element)` is what an element is sorted by; no two elements have the same.
template <typename T, typename Order, size_t kLeafMax = 256>
class SortedList {
 public:
  using Key = decltype(Order::of(std::declval<const T&>()));

  // Any change but replace() makes it invalid.
  class Position {
   public:
    const T& operator*() const { return (*leaves_)[leaf_][at_]; }
    const T* operator->() const { return &**this; }
    Position& operator++() {
      if (++at_ == (*leaves_)[leaf_].size()) *this = {leaves_, leaf_ + 1, 0};
      return *this;
    }
    friend bool operator==(const Position&, const Position&) = default;

   private:
    friend class SortedList;
    Position(const std::vector<std::vector<T>>* leaves, size_t leaf, size_t at)
        : leaves_(leaves), leaf_(leaf), at_(at) {}

    const std::vector<std::vector<T>>* leaves_;
    size_t leaf_;
    size_t at_;
  };

  [[nodiscard]] Position begin() const { return {&leaves_, 0, 0}; }
  [[nodiscard]] Position end() const { return {&leaves_, leaves_.size(), 0}; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] size_t size() const { return size_; }
  [[nodiscard]] const T& back() const { return leaves_.back().back(); }

  // The position after so many elements, or the end.
  [[nodiscard]] Position after(size_t count) const {
    size_t leaf = 0;
    for (; leaf < leaves_.size() && count >= leaves_[leaf].size(); ++leaf) count -= leaves_[leaf].size();
    return {&leaves_, leaf, leaf < leaves_.size() ? count : 0};
  }
  // The first element that isn't less than the key.
  [[nodiscard]] Position lower_bound(const Key& key) const {
    const auto is_less = [&](const T& element) { return Order::of(element) < key; };
    if (is_hint(is_less)) return {&leaves_, hint_.first, hint_.second};
    if (empty() || is_less(back())) return end();
    const auto leaf = std::partition_point(leaves_.begin(), leaves_.end(),
                                           [&](const std::vector<T>& one) { return is_less(one.back()); });
    hint_ = {leaf - leaves_.begin(),
             std::partition_point(leaf->begin(), leaf->end(), is_less) - leaf->begin()};
    return {&leaves_, hint_.first, hint_.second};
  }
  // The same, but first looks at `place`, where an earlier call may have found the key. Any number will do.
  [[nodiscard]] Position lower_bound(const Key& key, uint32_t& place) const {
    const size_t leaf = place / kLeafMax;
    const size_t at = place % kLeafMax;
    if (leaf < leaves_.size() && at < leaves_[leaf].size() && Order::of(leaves_[leaf][at]) == key)
      return {&leaves_, leaf, at};
    const Position found = lower_bound(key);
    place = static_cast<uint32_t>(found.leaf_ * kLeafMax + found.at_);
    return found;
  }
  // Null if there is none.
  [[nodiscard]] const T* find(const Key& key) const {
    const Position at = lower_bound(key);
    return at != end() && Order::of(*at) == key ? &*at : nullptr;
  }

  // `before` is the lower_bound() of the element, which is new.
  void insert(Position before, T element) {
    ++size_;
    if (before == end()) {
      // Elements that come in order fill their leaves.
      if (leaves_.empty() || leaves_.back().size() == kLeafMax) leaves_.emplace_back();
      leaves_.back().push_back(std::move(element));
      return;
    }
    if (leaves_[before.leaf_].size() == kLeafMax) {
      split(before.leaf_);
      if (before.at_ > kLeafMax / 2) before = {&leaves_, before.leaf_ + 1, before.at_ - kLeafMax / 2};
    }
    std::vector<T>& leaf = leaves_[before.leaf_];
    leaf.insert(nth(leaf, before.at_), std::move(element));
  }
  void insert(T element) {
    const Position before = lower_bound(Order::of(element));
    insert(before, std::move(element));
  }
  // The element has the same key as the one that it replaces, which is returned.
  T replace(Position at, T element) { return std::exchange(leaves_[at.leaf_][at.at_], std::move(element)); }
  T erase(Position at) {
    --size_;
    std::vector<T>& leaf = leaves_[at.leaf_];
    T element = std::move(leaf[at.at_]);
    leaf.erase(nth(leaf, at.at_));
    if (leaf.empty()) {
      leaves_.erase(nth(leaves_, at.leaf_));
    } else if (!join(at.leaf_) && at.leaf_ > 0) {
      join(at.leaf_ - 1);
    }
    return element;
  }
  // Removes the last few elements, and returns how many. It must not be empty.
  size_t drop_some() {
    const size_t count = leaves_.back().size();
    leaves_.pop_back();
    size_ -= count;
    return count;
  }

 private:
  static auto nth(auto& all, size_t number) { return all.begin() + static_cast<std::ptrdiff_t>(number); }

  // A write looks for the same key several times.
  [[nodiscard]] bool is_hint(const auto& is_less) const {
    const auto [leaf, at] = hint_;
    if (leaf >= leaves_.size() || at >= leaves_[leaf].size() || is_less(leaves_[leaf][at])) return false;
    return at > 0 ? is_less(leaves_[leaf][at - 1]) : leaf == 0 || is_less(leaves_[leaf - 1].back());
  }
  void split(size_t number) {
    std::vector<T>& leaf = leaves_[number];
    std::vector<T> upper(std::make_move_iterator(nth(leaf, kLeafMax / 2)),
                         std::make_move_iterator(leaf.end()));
    leaf.erase(nth(leaf, kLeafMax / 2), leaf.end());
    leaves_.insert(nth(leaves_, number + 1), std::move(upper));
  }
  // Joins a leaf and the next one if both are nearly empty.
  bool join(size_t number) {
    if (number + 1 == leaves_.size() || leaves_[number].size() + leaves_[number + 1].size() > kLeafMax / 2)
      return false;
    std::ranges::move(leaves_[number + 1], std::back_inserter(leaves_[number]));
    leaves_.erase(nth(leaves_, number + 1));
    return true;
  }

  std::vector<std::vector<T>> leaves_;  // none is empty
  size_t size_ = 0;
  mutable std::pair<size_t, size_t> hint_;  // leaf and position of the last search
};

}  // namespace patronus
