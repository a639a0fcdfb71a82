#include "core/state/kv/key_ranges.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/random.h"

namespace patronus::key_ranges_test {
namespace {

TEST(KeyRanges, HaveTheKeysOfTheRangesThatWereAdded) {
  using namespace std::string_literals;
  const std::vector<std::string> keys{"\0"s, "a", "a\0"s, "ab", "b", "c", "d", "\xff"};
  Random random(1);
  const auto draw = [&]() -> KeyRange {
    const std::string& first = keys[random.below(keys.size())];
    return random.below(3) == 0 ? KeyRange{first} : KeyRange{first, keys[random.below(keys.size())]};
  };
  for (int round = 0; round < 2'000; ++round) {
    std::vector<KeyRange> added(random.below(5));
    KeyRanges ranges;
    for (KeyRange& range : added) ranges.add(range = draw());
    const KeyRange queried = draw();
    const std::vector<KeyRange> parts = ranges.outside(queried);
    for (const std::string& key : keys) {
      const auto has_key = [&](const KeyRange& range) { return range.contains(key); };
      const bool is_in = std::ranges::any_of(added, has_key);
      ASSERT_EQ(ranges.contains({key}), is_in) << round;
      ASSERT_EQ(std::ranges::count_if(parts, has_key), has_key(queried) && !is_in ? 1 : 0) << round;
    }
  }
}

}  // namespace
}  // namespace patronus::key_ranges_test
