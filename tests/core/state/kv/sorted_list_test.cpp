// SortedList, compared with std::set. Small leaves make it split and join often.
#include "core/state/kv/sorted_list.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <vector>

#include "core/base/random.h"

namespace patronus::sorted_list_test {
namespace {

struct Itself {
  static uint64_t of(uint64_t number) { return number; }
};

TEST(SortedList, IsASet) {
  Random random(1);
  SortedList<uint64_t, Itself, 8> list;
  std::set<uint64_t> model;
  std::vector<uint32_t> places(100);
  for (uint64_t i = 0; i < 20'000; ++i) {
    // It grows and shrinks in turn.
    const bool adds = random.below(10) < (i / 2'000 % 2 == 0 ? 8U : 1U);
    const uint64_t number = random.below(300);
    const auto found = list.lower_bound(number, places[number % places.size()]);
    const auto expected = model.lower_bound(number);
    ASSERT_EQ(found == list.end(), expected == model.end());
    ASSERT_TRUE(found == list.end() || *found == *expected);
    ASSERT_EQ(list.find(number) != nullptr, model.contains(number));
    if (adds && model.insert(number).second) list.insert(number);
    if (!adds && model.erase(number) == 1) list.erase(found);
    if (i % 50 != 0) continue;
    std::vector<uint64_t> all;
    for (const uint64_t one : list) all.push_back(one);
    ASSERT_EQ(all, std::vector(model.begin(), model.end()));
    ASSERT_EQ(list.size(), model.size());
  }
}

}  // namespace
}  // namespace patronus::sorted_list_test
