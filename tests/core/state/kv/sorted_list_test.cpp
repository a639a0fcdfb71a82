// SortedList, compared with std::set. Small nodes make it split and join often.
#include "core/state/kv/sorted_list.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"

namespace patronus::sorted_list_test {
namespace {

struct ByNumber {
  static uint64_t of(uint64_t number) { return number; }
  static Lead lead(uint64_t number) { return Lead(number); }
};

struct ByText {
  static std::string_view of(const std::string& text) { return text; }
  static Lead lead(std::string_view text) { return Lead(text); }
};

// All elements of a group tie.
struct ByGroup {
  using Key = std::pair<uint64_t, uint64_t>;
  static Key of(const Key& key) { return key; }
  static Lead lead(const Key& key) { return Lead(key.first); }
};

template <typename List, typename T>
void expect_same(const List& list, const std::set<T>& model) {
  ASSERT_EQ(list.size(), model.size());
  ASSERT_EQ(list.empty(), model.empty());
  auto at = list.begin();
  size_t rank = 0;
  for (const T& item : model) {
    ASSERT_TRUE(at != list.end() && *at == item && list.after(rank++) == at && list.find(item) == &*at);
    ++at;
  }
  ASSERT_TRUE(at == list.end() && list.after(rank) == at);
  ASSERT_TRUE(model.empty() || list.back() == *model.rbegin());
}

// It grows and shrinks in turn. `make` gets the random numbers and the step.
template <typename Order, size_t kEntriesMax>
void compare_with_set(uint64_t steps, const auto& make) {
  Random random(kEntriesMax);
  using T = decltype(make(random, steps));
  SortedList<T, Order, kEntriesMax> list;
  std::set<T> model;
  for (uint64_t step = 0; step < steps && !testing::Test::HasFailure(); ++step) {
    const T element = make(random, step);
    const auto [found, exists] = list.search(element);
    const auto expected = model.lower_bound(element);
    ASSERT_EQ(found == list.end(), expected == model.end());
    ASSERT_TRUE(found == list.end() || *found == *expected);
    ASSERT_EQ(exists, model.contains(element));
    if (random.below(10) < (step * 4 / steps % 2 == 0 ? 8U : 1U)) {
      if (model.insert(element).second) step % 2 == 0 ? list.insert(element) : list.insert(found, element);
    } else if (random.below(200) == 0) {
      const size_t dropped = list.drop_some(random.below(3 * kEntriesMax));
      model.erase(model.begin(), std::next(model.begin(), static_cast<std::ptrdiff_t>(dropped)));
    } else if (found != list.end()) {
      ASSERT_EQ(list.erase(found), model.extract(expected).value());
    }
    if (step % (steps / 40) == 0) expect_same(decltype(list)(list), model);
  }
  expect_same(list, model);
}

// Keys that are empty, begin with each other, have the least and the greatest byte, and share long parts.
std::string awkward_text(Random& random, uint64_t) {
  static const std::array<std::string, 8> kParts{
      std::string(1, '\0'),    "\xff", "a", "\x7f", "\x80", std::string(5, '\0'), "session:0000",
      std::string(300, '\xff')};
  std::string text;
  for (uint64_t parts = random.below(7); parts > 0; --parts) text += kParts.at(random.below(kParts.size()));
  return text;
}

TEST(SortedList, IsASetOfNumbers) {
  compare_with_set<ByNumber, 8>(
      10'000, [](Random& random, uint64_t) { return random.below(300) << random.below(56); });
}

TEST(SortedList, IsASetOfAwkwardTexts) {
  compare_with_set<ByText, 4>(20'000, awkward_text);
  compare_with_set<ByText, 128>(20'000, awkward_text);
}

TEST(SortedList, TakesElementsThatComeInOrder) {
  compare_with_set<ByText, 8>(8'000, [](Random& random, uint64_t step) {
    return "k" + std::to_string(95'000 + step - random.below(3));
  });
  compare_with_set<ByNumber, 8>(8'000, [](Random&, uint64_t step) { return 70'000 - step; });
}

TEST(SortedList, ComparesKeysWithTheSameLead) {
  compare_with_set<ByGroup, 8>(
      10'000, [](Random& random, uint64_t) { return ByGroup::Key(random.below(5), random.below(500)); });
}

// Like the expiries of a restore, which count from a moment that is known only at its end.
struct Relative {
  uint64_t offset = 0;
  const uint64_t* origin = nullptr;  // 0 until it is known

  static uint64_t of(const Relative& item) { return *item.origin + item.offset; }
  static Lead lead(uint64_t number) { return Lead(number); }
  static bool may_change(const Relative& item) { return *item.origin == 0; }
};

TEST(SortedList, FindsKeysThatHaveChanged) {
  uint64_t origin = 0;
  SortedList<Relative, Relative, 8> list;
  for (uint64_t i = 0; i < 500; ++i) list.insert({i * 7 % 500 * 2, &origin});
  origin = 1'000'000;
  for (uint64_t i = 0; i < 500; ++i) {
    const uint64_t offset = i * 11 % 500 * 2;
    ASSERT_NE(list.find(origin + offset), nullptr);
    list.insert({offset + 1, &origin});
  }
  for (uint64_t offset = 0; offset < 1'000; ++offset) list.erase(origin + offset);
  EXPECT_TRUE(list.empty());
}

}  // namespace
}  // namespace patronus::sorted_list_test
