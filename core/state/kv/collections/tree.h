// A sorted map of bytes to bytes whose entries can also be found by their rank: a B+ tree with packed leaves.
// A copy costs nothing, since both share all nodes that neither has changed. So a command changes its own
// copy of a collection, and diff() finds what it has changed without looking at the rest. Copies must stay
// on one thread, since to change or drop one writes to the nodes that they share (tree_node.h).
//
// Two cluster nodes may store the same entries in trees of different shapes, so no result may depend on the
// shape.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace patronus {

class Tree {
 public:
  // The views are valid until this tree changes, or for as long as an unchanged copy of it exists.
  struct Entry {
    std::string_view key;
    std::string_view value;
  };
  using Visitor = std::function<bool(const Entry& entry)>;
  using Value = std::optional<std::string_view>;
  using DiffVisitor = std::function<void(std::string_view key, Value before, Value after)>;

  Tree() = default;
  Tree(const Tree& other);
  Tree(Tree&& other) noexcept
      : root_(std::exchange(other.root_, nullptr)), bytes_(std::exchange(other.bytes_, 0)) {}
  Tree& operator=(const Tree& other) { return *this = Tree(other); }
  Tree& operator=(Tree&& other) noexcept {
    Tree taken(std::move(other));
    std::swap(root_, taken.root_);
    bytes_ = taken.bytes_;
    return *this;
  }
  ~Tree() {
    if (!empty()) release_root();
  }

  [[nodiscard]] size_t size() const;
  [[nodiscard]] bool empty() const { return root_ == nullptr; }
  // The total size of all keys and values.
  [[nodiscard]] size_t bytes() const { return bytes_; }

  [[nodiscard]] Value find(std::string_view key) const;
  // The first entry whose key is not less than `key`, like lower_bound().
  [[nodiscard]] std::optional<Entry> first_from(std::string_view key) const;
  // The number of keys that are less than `key`.
  [[nodiscard]] size_t rank(std::string_view key) const;
  // `rank` must be less than size().
  [[nodiscard]] Entry at(size_t rank) const;
  // Visits the ranks from `first` to before `end`, until `visit` returns false.
  void for_each(size_t first, size_t end, bool backwards, const Visitor& visit) const;

  void put(std::string_view key, std::string_view value) { change(key, value); }
  // False if there is no such key.
  bool erase(std::string_view key) { return change(key, std::nullopt); }

  // Visits the keys whose values differ, in order.
  static void diff(const Tree& before, const Tree& after, const DiffVisitor& visit);

  struct Node;
  // To free a large tree in steps: give_up() moves its root to the list, and free_node() replaces the last
  // node there by its children. That returns how many nodes it has handled.
  using Nodes = std::vector<Tree>;
  void give_up(Nodes& nodes);
  static size_t free_node(Nodes& nodes);

 private:
  // Puts the value, or erases the key if there is no value. Returns false if nothing changes.
  bool change(std::string_view key, const Value& value);
  void release_root();

  Node* root_ = nullptr;
  size_t bytes_ = 0;
};

}  // namespace patronus
