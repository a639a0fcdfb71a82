#include "core/state/kv/tree.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/bytes.h"

namespace patronus {

// Never empty. Only a node that nobody else shares is changed.
struct Tree::Node {
  struct Child {
    std::shared_ptr<Node> node;
    size_t count = 0;  // like the node's, which would be a miss of the processor's cache
  };

  std::string packed;  // of a leaf: for each entry the sizes of key and value, then both
  std::vector<Child> children;
  std::string_view last;  // the greatest key
  size_t count = 0;
  size_t height = 0;  // 0: a leaf
};

namespace tree_nodes {
namespace {

using Node = Tree::Node;
using NodePointer = std::shared_ptr<Node>;

// A change copies a leaf and searches it from the beginning. Each leaf takes about 130 bytes more.
constexpr size_t kLeafBytes = 2'048;
constexpr size_t kChildrenMax = 32;

size_t take_size(const char*& at) {
  size_t size = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<uint8_t>(*at++);
    size |= size_t{byte & 0x7fU} << shift;
    if (byte <= 0x7f) return size;
  }
}

// Reads the first entry, and drops it from `rest`.
Tree::Entry take_entry(std::string_view& rest) {
  const char* at = rest.data();
  const size_t key = take_size(at);
  const size_t value = take_size(at);
  rest.remove_prefix(static_cast<size_t>(at - rest.data()) + key + value);
  return {{at, key}, {at + key, value}};
}

// Keys are short and differ early, so a call of memcmp() would take longer.
int order_of(std::string_view a, std::string_view b) {
  const size_t size = std::min(a.size(), b.size());
  size_t at = 0;
  while (at + 8 <= size &&
         load_little_endian<uint64_t>(a.data() + at) == load_little_endian<uint64_t>(b.data() + at))
    at += 8;
  for (; at < size; ++at) {
    if (a[at] != b[at]) return static_cast<uint8_t>(a[at]) < static_cast<uint8_t>(b[at]) ? -1 : 1;
  }
  return a.size() == b.size() ? 0 : a.size() < b.size() ? -1 : 1;
}

// Where a key is in a leaf, or would be.
struct Place {
  size_t rank = 0;
  std::string_view before;
  std::optional<Tree::Entry> found;
  std::string_view after;
};

Place place_of(std::string_view packed, std::string_view key) {
  Place place{0, {}, {}, packed};
  for (std::string_view rest = packed; !rest.empty(); ++place.rank, place.after = rest) {
    const Tree::Entry entry = take_entry(rest);
    const int order = order_of(entry.key, key);
    if (order < 0) continue;
    place.before = packed.substr(0, packed.size() - place.after.size());
    if (order == 0) place = {place.rank, place.before, entry, rest};
    return place;
  }
  place.before = packed;
  return place;
}

// The only child that can have the key.
size_t child_for(const Node& node, std::string_view key) {
  const auto is_before = [&](const Node::Child& child) { return order_of(child.node->last, key) < 0; };
  return static_cast<size_t>(std::partition_point(node.children.begin(), node.children.end() - 1, is_before) -
                             node.children.begin());
}

NodePointer make_leaf(std::string packed) {
  auto leaf = std::make_shared<Node>();
  leaf->packed = std::move(packed);
  for (std::string_view rest = leaf->packed; !rest.empty(); ++leaf->count) leaf->last = take_entry(rest).key;
  return leaf;
}

// The leaf with other bytes at this place; null if nothing is left. It needn't read the entries again.
NodePointer changed_leaf(const Node& leaf, const Place& place, const std::optional<Tree::Entry>& entry) {
  std::string sizes;
  if (entry) {
    Writer(sizes).varint(entry->key.size());
    Writer(sizes).varint(entry->value.size());
  }
  const Tree::Entry added = entry.value_or(Tree::Entry{});
  const size_t size =
      place.before.size() + sizes.size() + added.key.size() + added.value.size() + place.after.size();
  if (size == 0) return nullptr;
  std::string packed;
  packed.reserve(size);
  for (const std::string_view part :
       {place.before, std::string_view(sizes), added.key, added.value, place.after})
    packed += part;
  if (place.after.empty() && !entry) return make_leaf(std::move(packed));
  auto made = std::make_shared<Node>();
  made->packed = std::move(packed);
  made->count = leaf.count + (entry ? 1 : 0) - (place.found ? 1 : 0);
  const std::string_view last = place.after.empty() ? added.key : leaf.last;
  const size_t from_end = place.after.empty()
                              ? added.key.size() + added.value.size()
                              : static_cast<size_t>(leaf.packed.data() + leaf.packed.size() - last.data());
  made->last = std::string_view(made->packed).substr(size - from_end, last.size());
  return made;
}

void sum_up(Node& node) {
  node.count = 0;
  for (const Node::Child& child : node.children) node.count += child.count;
  node.last = node.children.back().node->last;
  node.height = node.children.back().node->height + 1;
}

NodePointer make_inner(std::vector<Node::Child> children) {
  auto node = std::make_shared<Node>();
  node->children = std::move(children);
  sum_up(*node);
  return node;
}

Node::Child as_child(NodePointer node) {
  const size_t count = node->count;
  return {std::move(node), count};
}

Node& own(NodePointer& inner) {
  if (inner.use_count() > 1) inner = std::make_shared<Node>(*inner);
  return *inner;
}

auto nth(std::vector<Node::Child>& children, size_t number) {
  return children.begin() + static_cast<std::ptrdiff_t>(number);
}

// Keeps the first entry, and those that end within `bytes`, but not the last one. Returns the others.
NodePointer split_leaf(NodePointer& leaf, size_t bytes) {
  const std::string_view all = leaf->packed;
  std::string_view upper = all;
  take_entry(upper);
  for (std::string_view rest = upper;; upper = rest) {
    take_entry(rest);
    if (rest.empty() || all.size() - rest.size() > bytes) break;
  }
  NodePointer next = make_leaf(std::string(upper));
  leaf = make_leaf(std::string(all.substr(0, all.size() - upper.size())));
  return next;
}

// Returns the node's new neighbour if it was split. `freed` gets the bytes of the entry that is replaced.
NodePointer put_in(NodePointer& node, const Tree::Entry& entry, bool is_first, size_t& freed) {
  if (node->height == 0) {
    const Place place =
        node->last < entry.key ? Place{node->count, node->packed, {}, {}} : place_of(node->packed, entry.key);
    if (place.found) freed = entry.key.size() + place.found->value.size();
    node = changed_leaf(*node, place, entry);
    if (node->packed.size() <= kLeafBytes || node->count == 1) return nullptr;
    // Lists and streams grow at their ends, and fill their leaves.
    const size_t size = node->packed.size();
    return split_leaf(node, place.after.empty() ? size : is_first && place.rank == 0 ? 0 : size / 2);
  }
  Node& inner = own(node);
  const size_t at = child_for(inner, entry.key);
  NodePointer next = put_in(inner.children[at].node, entry, is_first && at == 0, freed);
  inner.children[at].count = inner.children[at].node->count;
  if (next) inner.children.insert(nth(inner.children, at + 1), as_child(std::move(next)));
  NodePointer upper;
  if (inner.children.size() > kChildrenMax) {
    upper = make_inner({nth(inner.children, kChildrenMax / 2), inner.children.end()});
    inner.children.resize(kChildrenMax / 2);
  }
  sum_up(inner);
  return upper;
}

// Joins a child and the next one if both are nearly empty.
bool join(std::vector<Node::Child>& children, size_t at) {
  if (at + 1 >= children.size()) return false;
  const Node& left = *children[at].node;
  const Node& right = *children[at + 1].node;
  if (left.packed.size() + right.packed.size() > kLeafBytes * 3 / 4 ||
      left.children.size() + right.children.size() > kChildrenMax * 3 / 4)
    return false;
  std::vector<Node::Child> both = left.children;
  both.insert(both.end(), right.children.begin(), right.children.end());
  children[at] =
      as_child(left.height == 0 ? make_leaf(left.packed + right.packed) : make_inner(std::move(both)));
  children.erase(nth(children, at + 1));
  return true;
}

// The key is there. The node becomes null if nothing is left.
void erase_in(NodePointer& node, std::string_view key) {
  if (node->height == 0) {
    node = changed_leaf(*node, place_of(node->packed, key), std::nullopt);
    return;
  }
  Node& inner = own(node);
  const size_t at = child_for(inner, key);
  Node::Child& child = inner.children[at];
  erase_in(child.node, key);
  if (child.node == nullptr) {
    inner.children.erase(nth(inner.children, at));
  } else {
    --child.count;
    if (!join(inner.children, at) && at > 0) join(inner.children, at - 1);
  }
  inner.children.empty() ? node.reset() : sum_up(inner);
}

bool visit_leaf(const Node& leaf, size_t first, size_t end, bool backwards, const Tree::Visitor& visit) {
  std::vector<Tree::Entry> entries;
  std::string_view rest = leaf.packed;
  for (size_t rank = 0; rank < end; ++rank) {
    const Tree::Entry entry = take_entry(rest);
    if (rank < first) continue;
    if (backwards) {
      entries.push_back(entry);
    } else if (!visit(entry)) {
      return false;
    }
  }
  return std::all_of(entries.rbegin(), entries.rend(), std::cref(visit));
}

bool visit_node(const Node& node, size_t first, size_t end, bool backwards, const Tree::Visitor& visit) {
  if (node.height == 0) return visit_leaf(node, first, end, backwards, visit);
  size_t passed = 0;
  for (size_t i = 0; i < node.children.size(); ++i) {
    const Node::Child& child = node.children[backwards ? node.children.size() - 1 - i : i];
    const size_t begin = backwards ? node.count - passed - child.count : passed;
    passed += child.count;
    if (begin >= end || begin + child.count <= first) continue;
    if (!visit_node(*child.node, first - std::min(first, begin), std::min(end - begin, child.count),
                    backwards, visit))
      return false;
  }
  return true;
}

using Level = std::vector<const Node*>;

void descend(Level& level) {
  Level below;
  below.reserve(level.size() * kChildrenMax);
  for (const Node* node : level) {
    for (const Node::Child& child : node->children) below.push_back(child.node.get());
  }
  level = std::move(below);
}

// Both are in the order of their keys, and of the same height.
void drop_shared(Level& before, Level& after) {
  for (size_t i = 0, j = 0; i < before.size() && j < after.size();) {
    if (before[i] == after[j]) {
      before[i++] = nullptr;
      after[j++] = nullptr;
    } else {
      ++(before[i]->last < after[j]->last ? i : j);
    }
  }
  std::erase(before, nullptr);
  std::erase(after, nullptr);
}

// Reads the entries of leaves.
class LeafReader {
 public:
  explicit LeafReader(const Level& leaves) : leaves_(leaves) {}

  // What is left of the current leaf; empty after the last one.
  std::string_view& rest() {
    if (rest_.empty() && read_ < leaves_.size()) rest_ = leaves_[read_++]->packed;
    return rest_;
  }

 private:
  const Level& leaves_;
  size_t read_ = 0;
  std::string_view rest_;
};

// Drops the entries with which both begin. False if there are none.
bool skip_equal(std::string_view& a, std::string_view& b) {
  constexpr size_t kStep = 64;
  size_t same = 0;
  while (same + kStep <= std::min(a.size(), b.size()) && a.substr(same, kStep) == b.substr(same, kStep))
    same += kStep;
  while (same < std::min(a.size(), b.size()) && a[same] == b[same]) ++same;
  size_t skipped = 0;
  for (std::string_view rest = a; !rest.empty(); skipped = a.size() - rest.size()) {
    take_entry(rest);
    if (a.size() - rest.size() > same) break;
  }
  a.remove_prefix(skipped);
  b.remove_prefix(skipped);
  return skipped > 0;
}

}  // namespace
}  // namespace tree_nodes

size_t Tree::size() const { return empty() ? 0 : root_->count; }

Tree::Value Tree::find(std::string_view key) const {
  if (empty()) return std::nullopt;
  const Node* node = root_.get();
  while (node->height > 0) node = node->children[tree_nodes::child_for(*node, key)].node.get();
  const std::optional<Entry> found = tree_nodes::place_of(node->packed, key).found;
  return found ? Value(found->value) : std::nullopt;
}

size_t Tree::rank(std::string_view key) const {
  if (empty()) return 0;
  size_t less = 0;
  const Node* node = root_.get();
  while (node->height > 0) {
    const size_t at = tree_nodes::child_for(*node, key);
    for (size_t i = 0; i < at; ++i) less += node->children[i].count;
    node = node->children[at].node.get();
  }
  return less + tree_nodes::place_of(node->packed, key).rank;
}

Tree::Entry Tree::at(size_t rank) const {
  PATRONUS_ASSERT(rank < size(), "callers know the size");
  const Node* node = root_.get();
  while (node->height > 0) {
    auto child = node->children.begin();
    for (; rank >= child->count; ++child) rank -= child->count;
    node = child->node.get();
  }
  std::string_view rest = node->packed;
  if (rank + 1 == node->count) {
    const auto key_at = static_cast<size_t>(node->last.data() - rest.data());
    return {node->last, rest.substr(key_at + node->last.size())};
  }
  for (; rank > 0; --rank) tree_nodes::take_entry(rest);
  return tree_nodes::take_entry(rest);
}

void Tree::for_each(size_t first, size_t end, bool backwards, const Visitor& visit) const {
  end = std::min(end, size());
  if (first < end) tree_nodes::visit_node(*root_, first, end, backwards, visit);
}

void Tree::put(std::string_view key, std::string_view value) {
  using namespace tree_nodes;
  bytes_ += key.size() + value.size();
  if (empty()) {
    root_ = changed_leaf({}, {}, Entry{key, value});
    return;
  }
  size_t freed = 0;
  if (NodePointer next = put_in(root_, {key, value}, true, freed))
    root_ = make_inner({as_child(root_), as_child(std::move(next))});
  bytes_ -= freed;
}

bool Tree::erase(std::string_view key) {
  const Value old = find(key);
  if (!old) return false;
  bytes_ -= key.size() + old->size();
  tree_nodes::erase_in(root_, key);
  while (root_ != nullptr && root_->children.size() == 1) root_ = std::shared_ptr(root_->children[0].node);
  return true;
}

void Tree::diff(const Tree& before, const Tree& after, const DiffVisitor& visit) {
  using namespace tree_nodes;
  Level old = before.empty() ? Level() : Level{before.root_.get()};
  Level made = after.empty() ? Level() : Level{after.root_.get()};
  for (;;) {
    const size_t old_height = old.empty() ? 0 : old.front()->height;
    const size_t made_height = made.empty() ? 0 : made.front()->height;
    if (old_height == made_height) drop_shared(old, made);
    if (old_height == 0 && made_height == 0) break;
    if (old_height >= made_height) descend(old);
    if (made_height >= old_height) descend(made);
  }
  LeafReader from(old);
  LeafReader to(made);
  while (!from.rest().empty() || !to.rest().empty()) {
    if (skip_equal(from.rest(), to.rest())) continue;
    std::string_view old_rest = from.rest();
    std::string_view new_rest = to.rest();
    const std::optional<Entry> was = old_rest.empty() ? std::nullopt : std::optional(take_entry(old_rest));
    const std::optional<Entry> is = new_rest.empty() ? std::nullopt : std::optional(take_entry(new_rest));
    const int order = !was ? 1 : !is ? -1 : order_of(was->key, is->key);
    visit((order <= 0 ? was : is)->key, order <= 0 ? Value(was->value) : std::nullopt,
          order >= 0 ? Value(is->value) : std::nullopt);
    if (order <= 0) from.rest() = old_rest;
    if (order >= 0) to.rest() = new_rest;
  }
}

void Tree::give_up(Nodes& nodes) {
  if (root_ != nullptr) nodes.push_back(std::exchange(root_, nullptr));
  bytes_ = 0;
}

size_t Tree::free_node(Nodes& nodes) {
  const std::shared_ptr<Node> node = std::move(nodes.back());
  nodes.pop_back();
  for (const Node::Child& child : node->children) nodes.push_back(child.node);
  return 1 + node->children.size();
}

}  // namespace patronus
