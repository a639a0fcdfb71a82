// The nodes of a Tree, and how one is made from others. Only tree.cpp uses them.
//
// A change copies the nodes on its path. Each copy and its original are twins: both know in which of their
// items they differ, and together they hold each of the other children once. So neither making a copy, nor
// comparing it with the original, nor freeing one of them looks at the children that they have in common.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "core/base/bytes.h"
#include "core/state/kv/collections/tree.h"

namespace patronus {

// One allocation, which is never empty. Its items follow it: the children, or for a leaf where each entry
// begins and where the last one ends, and then the entries. An entry is the key's size, the key and the
// value.
struct Tree::Node {
  // With what a search needs of it, since to look at the node is a miss of the processor's cache.
  struct Child {
    Node* node;
    uint64_t last;  // prefix_of() its greatest key
    size_t count;
  };

  Node* twin = nullptr;
  size_t count = 0;  // of all entries in it and below
  uint32_t holders = 1;
  uint32_t entry_bytes = 0;
  uint16_t size = 0;       // of items
  uint16_t own_first = 0;  // the items that the twin lacks
  uint16_t own_end = 0;
  uint8_t height = 0;  // 0: a leaf

  [[nodiscard]] std::span<Child> children() { return {reinterpret_cast<Child*>(this + 1), size}; }
  [[nodiscard]] std::span<const Child> children() const {
    return {reinterpret_cast<const Child*>(this + 1), size};
  }
  [[nodiscard]] uint32_t* starts() { return reinterpret_cast<uint32_t*>(this + 1); }
  [[nodiscard]] const uint32_t* starts() const { return reinterpret_cast<const uint32_t*>(this + 1); }
  [[nodiscard]] char* entries() { return reinterpret_cast<char*>(starts() + size + 1); }
  [[nodiscard]] const char* entries() const { return reinterpret_cast<const char*>(starts() + size + 1); }

  [[nodiscard]] std::string_view key(size_t rank) const {
    const char* at = entries() + starts()[rank];
    size_t bytes = 0;
    for (unsigned shift = 0;; shift += 7) {
      const auto byte = static_cast<uint8_t>(*at++);
      bytes |= size_t{byte & 0x7fU} << shift;
      if (byte <= 0x7f) return {at, bytes};
    }
  }
  [[nodiscard]] Entry entry(size_t rank) const {
    const std::string_view name = key(rank);
    return {name, {name.data() + name.size(), entries() + starts()[rank + 1]}};
  }
};

namespace tree_nodes {

using Node = Tree::Node;
using Child = Node::Child;

// The first eight bytes as a number. Keys whose numbers differ are in the order of those.
inline uint64_t prefix_of(std::string_view key) {
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it reads 8 bytes
  if (key.size() >= 8) return __builtin_bswap64(load_little_endian<uint64_t>(key.data()));
  uint64_t prefix = 0;
  for (size_t i = 0; i < key.size(); ++i) prefix |= uint64_t{static_cast<uint8_t>(key[i])} << (56 - 8 * i);
  return prefix;
}

inline Child as_child(Node* node) {
  return {node, node->height > 0 ? node->children().back().last : prefix_of(node->key(node->size - 1U)),
          node->count};
}

// The size of a leaf's allocation.
constexpr size_t leaf_bytes(size_t size, size_t entry_bytes) {
  return sizeof(Node) + (size + 1) * sizeof(uint32_t) + entry_bytes;
}

// Whoever gets a pointer to a node from one of the following functions holds it, and must release it.
inline Node* hold(Node& node) {
  ++node.holders;
  return &node;
}

inline void release(Node* node) {
  if (--node->holders > 0) return;
  if (node->height > 0) {
    std::span<Child> held = node->children();
    if (node->twin != nullptr) held = held.first(node->own_end).subspan(node->own_first);
    for (const Child& child : held) release(child.node);
  }
  if (node->twin != nullptr) node->twin->twin = nullptr;
  ::operator delete(node);
}

// The caller fills in the items and the count.
inline Node* allocate(uint8_t height, size_t size, size_t entry_bytes) {
  const size_t bytes = height > 0 ? sizeof(Node) + size * sizeof(Child) : leaf_bytes(size, entry_bytes);
  Node* node = std::construct_at(static_cast<Node*>(::operator new(bytes)));
  node->entry_bytes = static_cast<uint32_t>(entry_bytes);
  node->size = static_cast<uint16_t>(size);
  node->height = height;
  if (height == 0) node->starts()[0] = 0;
  return node;
}

// The copy has the original's items, except those from `first` to before `end`. A node has only one twin, so
// an earlier one begins to hold its children by itself.
inline void make_twins(Node& original, Node& copy, size_t first, size_t end) {
  if (original.twin != nullptr) {
    for (size_t i = 0; original.height > 0 && i < original.size; ++i) {
      if (i < original.own_first || i >= original.own_end) hold(*original.children()[i].node);
    }
    original.twin->twin = nullptr;
  }
  original.twin = &copy;
  copy.twin = &original;
  original.own_first = copy.own_first = static_cast<uint16_t>(first);
  original.own_end = static_cast<uint16_t>(end);
  copy.own_end = static_cast<uint16_t>(end + copy.size - original.size);
}

// Appends the items from `first` to before `end`. `to` has `at` items so far.
inline void copy_items(Node& to, size_t at, const Node& from, size_t first, size_t end) {
  if (from.height > 0) {
    for (const Child& child : from.children().first(end).subspan(first)) {
      to.children()[at++] = {hold(*child.node), child.last, child.count};
      to.count += child.count;
    }
    return;
  }
  const uint32_t* old = from.starts() + first;
  uint32_t* made = to.starts() + at;
  const size_t count = end - first;
  const uint32_t shift = made[0] - old[0];
  std::copy_n(from.entries() + old[0], old[count] - old[0], to.entries() + made[0]);
  for (size_t i = 1; i <= count; ++i) made[i] = old[i] + shift;
  to.count += count;
}

inline Node* part_of(const Node& node, size_t first, size_t end) {
  Node* part =
      allocate(node.height, end - first, node.height > 0 ? 0 : node.starts()[end] - node.starts()[first]);
  copy_items(*part, 0, node, first, end);
  return part;
}

inline Node* joined(const Node& left, const Node& right) {
  Node* both =
      allocate(left.height, size_t{left.size} + right.size, size_t{left.entry_bytes} + right.entry_bytes);
  copy_items(*both, 0, left, 0, left.size);
  copy_items(*both, left.size, right, 0, right.size);
  return both;
}

inline size_t bytes_of(const Tree::Entry& entry) {
  size_t bytes = 1 + entry.key.size() + entry.value.size();
  for (size_t size = entry.key.size(); size > 0x7f; size >>= 7U) ++bytes;
  return bytes;
}

// Appends it to a leaf that has `at` entries so far.
inline void copy_entry(Node& leaf, size_t at, const Tree::Entry& entry) {
  char* to = leaf.entries() + leaf.starts()[at];
  size_t size = entry.key.size();
  for (; size > 0x7f; size >>= 7U) *to++ = static_cast<char>(0x80U | (size & 0x7fU));
  *to++ = static_cast<char>(size);
  to = std::copy_n(entry.key.data(), entry.key.size(), to);
  to = std::copy_n(entry.value.data(), entry.value.size(), to);
  leaf.starts()[at + 1] = static_cast<uint32_t>(to - leaf.entries());
  ++leaf.count;
}

inline Node* leaf_of(const Tree::Entry& entry) {
  Node* leaf = allocate(0, 1, bytes_of(entry));
  copy_entry(*leaf, 0, entry);
  return leaf;
}

// A twin that has the entry, or nothing, in the place of those from `first` to before `end`. Null if nothing
// is left.
inline Node* with_entry(Node& leaf, size_t first, size_t end, const Tree::Entry* entry) {
  const size_t added = entry != nullptr ? 1 : 0;
  const size_t size = leaf.size - (end - first) + added;
  if (size == 0) return nullptr;
  const size_t kept_bytes = leaf.entry_bytes - (leaf.starts()[end] - leaf.starts()[first]);
  Node* copy = allocate(0, size, kept_bytes + (entry != nullptr ? bytes_of(*entry) : 0));
  copy_items(*copy, 0, leaf, 0, first);
  if (entry != nullptr) copy_entry(*copy, first, *entry);
  copy_items(*copy, first + added, leaf, end, leaf.size);
  make_twins(leaf, *copy, first, end);
  return copy;
}

// The same for children, which the twin takes over from the caller.
inline Node* with_children(Node& inner, size_t first, size_t end, std::span<const Child> made) {
  const size_t size = inner.size - (end - first) + made.size();
  if (size == 0) return nullptr;
  Node* copy = allocate(inner.height, size, 0);
  const std::span<const Child> old = inner.children();
  Child* to = std::copy_n(old.data(), first, copy->children().data());
  copy->count = inner.count;
  for (size_t i = first; i < end; ++i) copy->count -= old[i].count;
  for (const Child& child : made) copy->count += (*to++ = child).count;
  std::copy_n(old.data() + end, old.size() - end, to);
  make_twins(inner, *copy, first, end);
  return copy;
}

}  // namespace tree_nodes
}  // namespace patronus
