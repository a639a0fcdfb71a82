#include "core/state/kv/collections/tree.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/state/rows.h"

namespace patronus::tree_test {
namespace {

using Map = std::map<std::string, std::string>;
using Pairs = std::vector<std::pair<std::string, std::string>>;
using Differences =
    std::vector<std::tuple<std::string, std::optional<std::string>, std::optional<std::string>>>;

struct Both {
  Tree tree;
  Map map;

  void put(const std::string& key, const std::string& value) {
    tree.put(key, value);
    map[key] = value;
  }
  void erase(const std::string& key) { ASSERT_EQ(tree.erase(key), map.erase(key) == 1); }
};

Pairs visited(const Tree& tree, size_t first, size_t end, bool backwards, size_t count_max = SIZE_MAX) {
  Pairs all;
  tree.for_each(first, end, backwards, [&](const Tree::Entry& entry) {
    all.emplace_back(entry.key, entry.value);
    return all.size() < count_max;
  });
  return all;
}

void expect_equal(const Both& both, Random& random) {
  const auto& [tree, map] = both;
  const Pairs all(map.begin(), map.end());
  ASSERT_EQ(tree.size(), all.size());
  ASSERT_EQ(tree.empty(), all.empty());
  ASSERT_TRUE(visited(tree, 0, SIZE_MAX, false) == all);
  size_t bytes = 0;
  for (const auto& [key, value] : all) bytes += key.size() + value.size();
  ASSERT_EQ(tree.bytes(), bytes);
  for (int i = 0; i < 20 && !all.empty(); ++i) {
    const size_t rank = random.below(all.size());
    const auto& [key, value] = all[rank];
    ASSERT_TRUE(tree.at(rank).key == key && tree.at(rank).value == value && tree.find(key) == value);
    ASSERT_EQ(tree.rank(key), rank);
    ASSERT_EQ(tree.rank(key + '\0'), rank + 1);
    ASSERT_EQ(tree.find(key + '\0').has_value(), map.contains(key + '\0'));
    ASSERT_EQ(tree.first_from(key).value().key, key);
    const std::optional<Tree::Entry> next = tree.first_from(key + '\0');
    ASSERT_TRUE(rank + 1 < all.size() ? next && next->key == all[rank + 1].first : !next);
    const size_t end = std::min(all.size(), rank + random.below(100));
    Pairs part(all.begin() + static_cast<std::ptrdiff_t>(rank),
               all.begin() + static_cast<std::ptrdiff_t>(end));
    const bool backwards = i % 2 == 1;
    if (backwards) std::ranges::reverse(part);
    const size_t count_max = 1 + random.below(100);
    part.resize(std::min(part.size(), count_max));
    ASSERT_TRUE(visited(tree, rank, end, backwards, count_max) == part);
  }
}

void expect_diff(const Both& before, const Both& after) {
  const auto value_in = [](const Map& map, const std::string& key) {
    return map.contains(key) ? std::optional(map.at(key)) : std::nullopt;
  };
  Map all = before.map;
  all.insert(after.map.begin(), after.map.end());
  Differences expected;
  for (const auto& [key, unused] : all) {
    if (value_in(before.map, key) != value_in(after.map, key))
      expected.emplace_back(key, value_in(before.map, key), value_in(after.map, key));
  }
  Differences found;
  Tree::diff(before.tree, after.tree, [&](std::string_view key, Tree::Value old, Tree::Value made) {
    found.emplace_back(key, old, made);
  });
  ASSERT_TRUE(found == expected) << found.size() << " differences, not " << expected.size();
}

// A few values are larger than a leaf.
void change(Both& both, Random& random, uint64_t percent_puts) {
  const std::string key = random.below(500) == 0 ? "" : std::to_string(random.below(3'000));
  if (random.below(100) < percent_puts) {
    const size_t size = random.below(random.below(50) == 0 ? 6'000 : 300);
    both.put(key, std::string(size, static_cast<char>(random.below(256))));
  } else {
    const auto next = both.map.lower_bound(key);
    both.erase(next == both.map.end() || random.below(10) == 0 ? key : std::string(next->first));
  }
}

TEST(Tree, IsLikeAMapWhileItGrowsAndShrinksAndItsCopiesStay) {
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    Random random(seed);
    Both now;
    std::vector<Both> copies{now};
    for (uint64_t round = 0; round < 24; ++round) {
      for (uint64_t left = round % 3 == 0 ? 1 + random.below(3) : random.below(700); left > 0; --left)
        change(now, random, round < 12 ? 85 : 5);
      expect_equal(now, random);
      expect_diff(copies.back(), now);
      expect_diff(now, copies[random.below(copies.size())]);
      copies.push_back(now);
    }
    for (const Both& copy : copies) expect_equal(copy, random);
  }
}

// A copy and its original hold their children together, whichever is changed again or goes first.
TEST(Tree, CopiesBranchOffAndGoInAnyOrder) {
  Random random(1);
  std::vector<Both> versions(1);
  for (uint64_t i = 0; i < 150; ++i) versions[0].put(std::to_string(i * 20), std::string(700, 'v'));
  for (int round = 0; round < 200; ++round) {
    const size_t from = random.below(versions.size());
    Both next = versions[from];
    for (uint64_t left = random.below(3) == 0 ? random.below(8) : 1; left > 0; --left)
      change(next, random, 45);
    expect_diff(versions[from], next);
    if (round % 4 == 0) expect_diff(next, versions[from]);
    if (versions.size() < 4) {
      versions.push_back(std::move(next));
      continue;
    }
    Both& dropped = versions[random.below(versions.size())];
    if (round % 10 == 0) expect_equal(dropped, random);
    dropped = std::move(next);
  }
  for (const Both& version : versions) expect_equal(version, random);
}

// A search compares the first eight bytes as a number, which a shorter key fills with zeros.
TEST(Tree, OrdersKeysThatBeginAlike) {
  Random random(1);
  Both now;
  for (int i = 0; i < 2'000; ++i) {
    std::string key(random.below(10) == 0 ? 200 : random.below(10), '\0');
    for (uint64_t left = random.below(6); left > 0; --left)
      key += std::string_view("\0\1\xff", 3)[random.below(3)];
    i % 4 == 3 ? now.erase(key) : now.put(key, std::string(random.below(400), 'v'));
    if (i % 500 == 499) expect_equal(now, random);
  }
}

TEST(Tree, NeverCopiesALargeEntryForAnotherOne) {
  Random random(1);
  Both now;
  std::map<std::string, const void*> places;
  for (int i = 0; i < 3'000; ++i) {
    change(now, random, 70);
    if (i % 100 == 0) {
      const std::string key = std::to_string(random.below(3'000)) + " large";
      now.put(key, std::string(10'000, 'v'));
      places[key] = now.tree.find(key)->data();
    }
    std::erase_if(places, [&](const auto& entry) { return !now.map.contains(entry.first); });
    for (const auto& [key, address] : places) ASSERT_EQ(now.tree.find(key)->data(), address) << i;
  }
  expect_equal(now, random);
}

TEST(Tree, IsFreedInStepsWhileItsCopyStays) {
  Random random(1);
  Both kept;
  for (uint64_t i = 0; i < 200; ++i) kept.put(row_name(i), std::string(900, 'v'));
  Tree freed = kept.tree;
  kept.put(row_name(7), "");
  Tree::Nodes nodes;
  freed.give_up(nodes);
  EXPECT_TRUE(freed.empty() && freed.bytes() == 0);
  size_t steps = 0;
  for (; !nodes.empty(); ++steps) EXPECT_LE(Tree::free_node(nodes), 33U);
  EXPECT_GT(steps, 100U);
  expect_equal(kept, random);
}

TEST(Tree, GrowsAndEmptiesAtEitherEnd) {
  Random random(1);
  for (const bool at_front : {false, true}) {
    Both now;
    for (uint64_t i = 0; i < 3'000; ++i) now.put(row_name(at_front ? 5'000 - i : i), std::string(900, 'v'));
    const Both full = now;
    while (!now.map.empty()) {
      now.erase(std::string(at_front ? now.map.rbegin()->first : now.map.begin()->first));
      if (now.map.size() % 1'000 > 1) continue;
      expect_equal(now, random);
    }
    expect_equal(full, random);
    expect_diff(full, now);
  }
}

TEST(Tree, EqualTreesOfOtherShapesHaveNoDifference) {
  Both rising;
  Both falling;
  for (uint64_t i = 0; i < 2'000; ++i) {
    rising.put(row_name(i), std::string(100, 'v'));
    falling.put(row_name(1'999 - i), std::string(100, 'v'));
  }
  expect_diff(rising, falling);
  falling.put(row_name(77), "");
  expect_diff(rising, falling);
}

}  // namespace
}  // namespace patronus::tree_test
