// The cache finds what the map itself finds, whatever is inserted and erased meanwhile.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <array>
#include <map>
#include <string>

#include "core/state/kv/lookup_cache.h"

namespace patronus::lookup_cache_test {
namespace {

using Map = std::map<std::string, int, std::less<>>;

RC_GTEST_PROP(LookupCacheProperty, AgreesWithTheMaps, ()) {
  std::array<Map, 2> maps;
  LookupCache<Map> cache;
  const int names = *rc::gen::inRange(1, 40);
  for (int step = 0; step < 200; ++step) {
    Map& map = maps.at(*rc::gen::element<size_t>(0, 1));
    const std::string key = std::to_string(*rc::gen::resize(100, rc::gen::inRange(0, names)));
    if (*rc::gen::element(true, true, false)) {
      map[key] = step;
    } else {
      cache.forget(key);
      map.erase(key);
    }
    for (const Map& one : maps) {
      const bool agrees =
          cache.lower_bound(one, key, maps[0].size() + maps[1].size()) == one.lower_bound(key);
      RC_ASSERT(agrees);
    }
  }
}

// Counts the searches in its tree.
struct CountingMap : Map {
  const_iterator lower_bound(std::string_view key) const {
    ++searches;
    return Map::lower_bound(key);
  }
  mutable int searches = 0;
};

TEST(LookupCacheTest, SearchesOnceForAKeyThatExists) {
  CountingMap map;
  map["a"] = 1;
  LookupCache<CountingMap> cache;
  for (int i = 0; i < 3; ++i) EXPECT_EQ(cache.lower_bound(map, "a", 1)->second, 1);
  EXPECT_EQ(map.searches, 1);
}

}  // namespace
}  // namespace patronus::lookup_cache_test
