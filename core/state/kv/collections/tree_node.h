// The nodes of a Tree, and how one is made from others. Only tree.cpp uses them.
//
// A change copies the nodes on its path. A copy and its original are called twins. Each records the range of
// items in which it differs from its twin, and the two share a single reference to each common child. So
// copying a node, comparing it with its twin, and freeing either of them never touches the common children.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/state/kv/collections/tree.h"

namespace patronus {

// A node is one allocation, and is never empty. Its items follow this header. An inner node has an array of
// children. A leaf has the offsets of its entries plus an end offset, and then the entries. An entry is the
// key's size (a varint), the key and the value.
struct Tree::Node {
  // A pointer to a child, with the data that a search needs, since reading the child itself causes a cache
  // miss.
  struct Child {
    Node* node;
    uint64_t last;  // prefix_of() its greatest key
    size_t count;
  };

  Node* twin = nullptr;
  size_t count = 0;  // entries in this subtree
  uint32_t holders = 1;
  uint32_t entry_bytes = 0;
  uint16_t size = 0;       // number of children, or of a leaf's entries
  uint16_t own_first = 0;  // the items [own_first, own_end) differ from the twin's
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

// The key's first eight bytes as a number. If the numbers of two keys differ, they have the same order as the
// keys.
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

// Nodes are reference counted. The caller owns a reference to each node that these functions return, and must
// release() it.
inline Node* hold(Node& node) {
  ++node.holders;
  return &node;
}

inline void release(Node* node) {
  PATRONUS_INVARIANT(node->holders > 0, "each reference is released once");
  PATRONUS_INVARIANT(node->twin == nullptr || node->twin->twin == node, "twins point at each other");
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
  PATRONUS_INVARIANT(size > 0 && size <= UINT16_MAX && entry_bytes <= UINT32_MAX,
                     "a node is not empty, and its sizes fit its header");
  const size_t bytes = height > 0 ? sizeof(Node) + size * sizeof(Child) : leaf_bytes(size, entry_bytes);
  Node* node = std::construct_at(static_cast<Node*>(::operator new(bytes)));
  node->entry_bytes = static_cast<uint32_t>(entry_bytes);
  node->size = static_cast<uint16_t>(size);
  node->height = height;
  if (height == 0) node->starts()[0] = 0;
  return node;
}

// Links a copy to its original, from which it differs in the items [first, end). A node has only one twin, so
// a previous twin is unlinked and gets its own references to the common children.
inline void make_twins(Node& original, Node& copy, size_t first, size_t end) {
  PATRONUS_INVARIANT(first <= end && end <= original.size, "twins differ in a range of the original's items");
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
  PATRONUS_INVARIANT(first <= end && end <= from.size && at + (end - first) <= to.size,
                     "the copied items are within both nodes");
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
  PATRONUS_INVARIANT(left.height == right.height, "only siblings are merged");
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

// Appends the entry to a leaf that has `at` entries so far.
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

// Returns a twin of the leaf in which `entry` replaces the items [first, end). A null `entry` only removes
// them. Returns null if the leaf becomes empty.
inline Node* with_entry(Node& leaf, size_t first, size_t end, const Tree::Entry* entry) {
  const size_t added = entry != nullptr ? 1 : 0;
  const size_t size = leaf.size - (end - first) + added;
  if (size == 0) return nullptr;
  const size_t kept_bytes = leaf.entry_bytes - (leaf.starts()[end] - leaf.starts()[first]);
  Node* copy = allocate(0, size, kept_bytes + (entry != nullptr ? bytes_of(*entry) : 0));
  copy_items(*copy, 0, leaf, 0, first);
  if (entry != nullptr) copy_entry(*copy, first, *entry);
  copy_items(*copy, first + added, leaf, end, leaf.size);
  PATRONUS_INVARIANT(copy->count == size && copy->starts()[size] == copy->entry_bytes,
                     "the entries fill the leaf exactly");
  make_twins(leaf, *copy, first, end);
  return copy;
}

// Like with_entry(), for an inner node. The twin takes over the caller's references to the new children.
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
