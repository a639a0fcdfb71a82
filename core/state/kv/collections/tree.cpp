#include "core/state/kv/collections/tree.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <span>
#include <utility>

#include "core/base/assert.h"
#include "core/state/kv/collections/tree_node.h"

namespace patronus {
namespace tree_nodes {
namespace {

// The size limit of a leaf's whole allocation. Allocators waste much memory on sizes just above a power of
// two.
constexpr size_t kLeafBytes = 2'048;
constexpr size_t kChildrenMax = 32;
// A node splits only after at least five splits of its children, so 10^14 changes can't exceed this height.
constexpr size_t kHeightMax = 21;

// A key to search for, with its precomputed prefix.
struct SearchKey {
  std::string_view key;
  uint64_t prefix = prefix_of(key);
};

std::string_view last_key(const Node* node) {
  while (node->height > 0) node = node->children().back().node;
  return node->key(node->size - 1U);
}

// The only child that can have the key.
size_t child_for(const Node& node, const SearchKey& sought) {
  const std::span<const Child> children = node.children();
  const auto is_before = [&](const Child& child) {
    return child.last != sought.prefix ? child.last < sought.prefix : last_key(child.node) < sought.key;
  };
  return static_cast<size_t>(std::partition_point(children.begin(), children.end() - 1, is_before) -
                             children.begin());
}

const Node& leaf_for(const Node* node, const SearchKey& sought) {
  while (node->height > 0) node = node->children()[child_for(*node, sought)].node;
  return *node;
}

// Where a key is in a leaf, or would be.
struct LeafSlot {
  size_t rank = 0;
  bool is_found = false;
};

LeafSlot slot_in(const Node& leaf, const SearchKey& sought) {
  size_t first = 0;
  for (size_t end = leaf.size; first < end;) {
    const size_t middle = (first + end) / 2;
    const std::string_view key = leaf.key(middle);
    const uint64_t prefix = prefix_of(key);
    const int order = prefix == sought.prefix ? key.compare(sought.key) : prefix < sought.prefix ? -1 : 1;
    if (order == 0) return {middle, true};
    if (order < 0) {
      first = middle + 1;
    } else {
      end = middle;
    }
  }
  return {first, false};
}

// The zero to three nodes that replace one node after an edit. This object owns a reference to each.
struct Successors {
  std::array<Child, 3> all = {};
  size_t size = 0;

  [[nodiscard]] static Successors one(Node* node) {
    return node != nullptr ? Successors{{as_child(node)}, 1} : Successors{};
  }
  // Splits the node before item `rank`, and releases it.
  [[nodiscard]] static Successors split(Node* node, size_t rank) {
    const Successors parts{{as_child(part_of(*node, 0, rank)), as_child(part_of(*node, rank, node->size))},
                           2};
    release(node);
    return parts;
  }
  // Replaces the items [first, end) by a separate leaf for the entry. The items before and after it keep
  // their own leaves.
  [[nodiscard]] static Successors around(Node& leaf, size_t first, size_t end, const Tree::Entry& entry) {
    Successors made;
    const auto keep = [&](size_t from, size_t to) {
      if (from == to) return;
      made.all[made.size++] = as_child(to - from == leaf.size ? hold(leaf) : part_of(leaf, from, to));
    };
    keep(0, first);
    made.all[made.size++] = as_child(leaf_of(entry));
    keep(end, leaf.size);
    return made;
  }
  [[nodiscard]] std::span<const Child> children() const { return {all.data(), size}; }
};

// A put, or an erase if there is no value. The last two members report the outcome.
struct Edit {
  SearchKey sought;
  Tree::Value value;
  bool changes = false;
  size_t freed = 0;  // bytes of the entry that was replaced or erased
};

// An entry that is larger than a leaf is always alone in one, so that no change of another entry copies it.
bool has_large_entry(const Node& leaf) { return leaf.size == 1 && leaf.entry_bytes > kLeafBytes; }

// `is_first`: the leaf is the leftmost one in the tree.
Successors edit_leaf(Node& leaf, Edit& edit, bool is_first) {
  const auto [rank, is_found] = slot_in(leaf, edit.sought);
  const Tree::Value old = is_found ? Tree::Value(leaf.entry(rank).value) : std::nullopt;
  if (old == edit.value) return {};
  edit.changes = true;
  if (old) edit.freed = edit.sought.key.size() + old->size();
  const Tree::Entry entry{edit.sought.key, edit.value.value_or(std::string_view())};
  const size_t end = is_found ? rank + 1 : rank;
  PATRONUS_INVARIANT(
      (rank == 0 || leaf.key(rank - 1) < entry.key) && (end == leaf.size || entry.key < leaf.key(end)),
      "the keys of a leaf are in ascending order");
  if (edit.value && (bytes_of(entry) > kLeafBytes || has_large_entry(leaf)))
    return Successors::around(leaf, rank, end, entry);
  Node* made = with_entry(leaf, rank, end, edit.value ? &entry : nullptr);
  if (!edit.value || made->size == 1 || leaf_bytes(made->size, made->entry_bytes) <= kLeafBytes)
    return Successors::one(made);
  // Lists and streams grow at their ends, and fill their leaves.
  if (rank + 1 == made->size) return Successors::split(made, rank);
  if (rank == 0 && is_first) return Successors::split(made, 1);
  const uint32_t* starts = made->starts();
  const uint32_t* middle = std::lower_bound(starts + 1, starts + made->size - 1, made->entry_bytes / 2);
  return Successors::split(made, static_cast<size_t>(middle - starts));
}

// True if two siblings are small enough to be merged.
bool fit_together(const Node& left, const Node& right) {
  const size_t size = size_t{left.size} + right.size;
  if (left.height > 0) return size <= kChildrenMax * 3 / 4;
  return leaf_bytes(size, size_t{left.entry_bytes} + right.entry_bytes) <= kLeafBytes * 3 / 4;
}

// `is_own`: no other tree shares the node's ancestors, so an unshared node may be changed in place. Returns
// no nodes if nothing changes.
Successors edit_node(Node& node, Edit& edit, bool is_first, bool is_own) {
  if (node.height == 0) return edit_leaf(node, edit, is_first);
  PATRONUS_INVARIANT(node.size <= kChildrenMax, "a node with too many children is split");
  is_own = is_own && node.holders == 1 && node.twin == nullptr;
  const std::span<Child> children = node.children();
  size_t first = child_for(node, edit.sought);
  // Otherwise each of many rising keys before a large entry would get a leaf of its own.
  if (const Node& child = *children[first].node;
      node.height == 1 && first > 0 && has_large_entry(child) && edit.sought.key < child.key(0))
    --first;
  PATRONUS_INVARIANT(children[first].node->height + 1 == node.height, "all leaves are at the same depth");
  PATRONUS_INVARIANT(children[first].count == children[first].node->count,
                     "a parent has the entry count of each child");
  PATRONUS_INVARIANT(children[first].last == prefix_of(last_key(children[first].node)),
                     "a parent has the prefix of each child's greatest key");
  PATRONUS_INVARIANT(first == 0 || last_key(children[first - 1].node) < last_key(children[first].node),
                     "children are in ascending order");
  size_t end = first + 1;
  Successors below = edit_node(*children[first].node, edit, is_first && first == 0, is_own);
  if (!edit.changes) return below;
  if (!edit.value && below.size == 1) {
    Node* shrunk = below.all[0].node;
    if (end < children.size() && fit_together(*shrunk, *children[end].node)) {
      below = Successors::one(joined(*shrunk, *children[end++].node));
      release(shrunk);
    } else if (first > 0 && fit_together(*children[first - 1].node, *shrunk)) {
      below = Successors::one(joined(*children[--first].node, *shrunk));
      release(shrunk);
    }
  }
  if (is_own && below.size == 1 && end == first + 1) {
    node.count += below.all[0].count - children[first].count;
    release(std::exchange(children[first], below.all[0]).node);
    return Successors::one(hold(node));
  }
  Node* made = with_children(node, first, end, below.children());
  return made != nullptr && made->size > kChildrenMax ? Successors::split(made, kChildrenMax / 2)
                                                      : Successors::one(made);
}

// Builds the root for the nodes that replace the old root; null if the tree has become empty.
Node* root_of(const Successors& top) {
  if (top.size == 0) return nullptr;
  Node* root = top.all[0].node;
  if (top.size > 1) {
    PATRONUS_ASSERT(root->height < kHeightMax, "each level takes many times the changes of the one below");
    root = allocate(static_cast<uint8_t>(root->height + 1), top.size, 0);
    std::ranges::copy(top.children(), root->children().begin());
    for (const Child& child : top.children()) root->count += child.count;
  }
  while (root->height > 0 && root->size == 1) release(std::exchange(root, hold(*root->children()[0].node)));
  return root;
}

bool visit_node(const Node& node, size_t first, size_t end, bool backwards, const Tree::Visitor& visit) {
  if (node.height == 0) {
    for (size_t i = 0; i < end - first; ++i) {
      if (!visit(node.entry(backwards ? end - 1 - i : first + i))) return false;
    }
    return true;
  }
  size_t passed = 0;
  for (size_t i = 0; i < node.size; ++i) {
    const Child& child = node.children()[backwards ? node.size - 1 - i : i];
    const size_t begin = backwards ? node.count - passed - child.count : passed;
    passed += child.count;
    if (begin >= end || begin + child.count <= first) continue;
    if (!visit_node(*child.node, first - std::min(first, begin), std::min(end - begin, child.count),
                    backwards, visit))
      return false;
  }
  return true;
}

// An in-order cursor for diff(). It points at an entry, or at a node that the caller then skips or enters.
class Walk {
 public:
  explicit Walk(const Node* root) : node_(root) {}

  [[nodiscard]] bool has_ended() const { return node_ == nullptr; }
  // Null if the cursor points at an entry, or has reached the end.
  [[nodiscard]] const Node* node() const { return at_ == end_ ? node_ : nullptr; }
  [[nodiscard]] Tree::Entry entry() const { return node_->entry(at_); }

  void skip_node() {
    while (depth_ > 0 && left_[depth_ - 1].empty()) --depth_;
    node_ = depth_ > 0 ? left_[depth_ - 1].front().node : nullptr;
    if (depth_ > 0) left_[depth_ - 1] = left_[depth_ - 1].subspan(1);
  }
  void skip_entry() {
    if (++at_ == end_) skip_node();
  }
  // Descends into the node, and visits only its items [first, end).
  void enter(size_t first, size_t end) {
    if (node_->height > 0) {
      PATRONUS_INVARIANT(depth_ < kHeightMax, "no tree is higher than the limit");
      left_[depth_++] = node_->children().first(end).subspan(first);
    } else {
      at_ = first;
      end_ = end;
    }
    if (at_ == end_) skip_node();
  }

 private:
  const Node* node_;
  size_t at_ = 0;  // the leaf's remaining entries are [at_, end_)
  size_t end_ = 0;
  size_t depth_ = 0;
  std::array<std::span<const Child>, kHeightMax> left_;  // the children that are left on each level
};

// Each cursor points at an entry or is at its end. Reports a difference at the lower key, and advances past
// that key.
void compare_entries(Walk& old, Walk& made, const Tree::DiffVisitor& visit) {
  const Tree::Entry was = old.has_ended() ? Tree::Entry{} : old.entry();
  const Tree::Entry is = made.has_ended() ? Tree::Entry{} : made.entry();
  const int order = old.has_ended() ? 1 : made.has_ended() ? -1 : was.key.compare(is.key);
  if (order < 0) visit(was.key, was.value, std::nullopt);
  if (order > 0) visit(is.key, std::nullopt, is.value);
  // Don't compare the bytes of a shared leaf, since its value may be large.
  const bool is_shared = was.value.data() == is.value.data() && was.value.size() == is.value.size();
  if (order == 0 && !is_shared && was.value != is.value) visit(is.key, was.value, is.value);
  if (order <= 0) old.skip_entry();
  if (order >= 0) made.skip_entry();
}

}  // namespace
}  // namespace tree_nodes

Tree::Tree(const Tree& other)
    : root_(other.empty() ? nullptr : tree_nodes::hold(*other.root_)), bytes_(other.bytes_) {}

void Tree::release_root() { tree_nodes::release(root_); }

size_t Tree::size() const { return empty() ? 0 : root_->count; }

Tree::Value Tree::find(std::string_view key) const {
  if (empty()) return std::nullopt;
  const tree_nodes::SearchKey sought{key};
  const Node& leaf = tree_nodes::leaf_for(root_, sought);
  const tree_nodes::LeafSlot slot = tree_nodes::slot_in(leaf, sought);
  return slot.is_found ? Value(leaf.entry(slot.rank).value) : std::nullopt;
}

std::optional<Tree::Entry> Tree::first_from(std::string_view key) const {
  if (empty()) return std::nullopt;
  const tree_nodes::SearchKey sought{key};
  const Node& leaf = tree_nodes::leaf_for(root_, sought);
  const size_t rank = tree_nodes::slot_in(leaf, sought).rank;
  return rank < leaf.size ? std::optional(leaf.entry(rank)) : std::nullopt;
}

size_t Tree::rank(std::string_view key) const {
  if (empty()) return 0;
  const tree_nodes::SearchKey sought{key};
  size_t less = 0;
  const Node* node = root_;
  while (node->height > 0) {
    const size_t at = tree_nodes::child_for(*node, sought);
    for (const Node::Child& child : node->children().first(at)) less += child.count;
    node = node->children()[at].node;
  }
  return less + tree_nodes::slot_in(*node, sought).rank;
}

Tree::Entry Tree::at(size_t rank) const {
  PATRONUS_ASSERT(rank < size(), "callers know the size");
  const Node* node = root_;
  while (node->height > 0) {
    auto child = node->children().begin();
    // Lists are used at both ends.
    if (const size_t others = node->count - node->children().back().count; rank >= others) {
      child += node->size - 1;
      rank -= others;
    }
    for (; rank >= child->count; ++child) rank -= child->count;
    node = child->node;
  }
  return node->entry(rank);
}

void Tree::for_each(size_t first, size_t end, bool backwards, const Visitor& visit) const {
  end = std::min(end, size());
  if (first < end) tree_nodes::visit_node(*root_, first, end, backwards, visit);
}

bool Tree::change(std::string_view key, const Value& value) {
  if (empty() && !value) return false;
  if (empty()) {
    root_ = tree_nodes::leaf_of({key, *value});
    bytes_ = key.size() + value->size();
    return true;
  }
  tree_nodes::Edit edit{{key}, value};
  const tree_nodes::Successors top = tree_nodes::edit_node(*root_, edit, true, true);
  if (!edit.changes) return false;
  PATRONUS_INVARIANT(bytes_ >= edit.freed, "the byte count includes each entry");
  bytes_ += (value ? key.size() + value->size() : 0) - edit.freed;
  release_root();
  root_ = tree_nodes::root_of(top);
  PATRONUS_INVARIANT(!empty() || bytes_ == 0, "an empty tree has no bytes");
  return true;
}

void Tree::diff(const Tree& before, const Tree& after, const DiffVisitor& visit) {
  tree_nodes::Walk old(before.root_);
  tree_nodes::Walk made(after.root_);
  while (!old.has_ended() || !made.has_ended()) {
    const Node* was = old.node();
    const Node* is = made.node();
    if (was == nullptr && is == nullptr) {
      compare_entries(old, made, visit);
    } else if (was == is) {
      old.skip_node();
      made.skip_node();
    } else if (was != nullptr && is != nullptr && was->twin == is) {
      old.enter(was->own_first, was->own_end);
      made.enter(is->own_first, is->own_end);
    } else if (is == nullptr || (was != nullptr && was->height >= is->height)) {
      old.enter(0, was->size);
    } else {
      made.enter(0, is->size);
    }
  }
}

void Tree::give_up(Nodes& nodes) {
  if (!empty()) nodes.push_back(std::exchange(*this, {}));
}

size_t Tree::free_node(Nodes& nodes) {
  const Tree tree = std::move(nodes.back());
  nodes.pop_back();
  if (tree.root_->height == 0) return 1;
  for (const Node::Child& child : tree.root_->children())
    nodes.emplace_back().root_ = tree_nodes::hold(*child.node);
  return size_t{1} + tree.root_->size;
}

}  // namespace patronus
