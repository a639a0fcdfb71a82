// Patterns, and cursors that another node gave.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

#include "core/state/redis/run.h"
#include "core/state/redis/scans.h"
#include "tests/core/node/lone_node.h"

namespace patronus::redis::scan_test {
namespace {

TEST(RedisScan, PatternsMatchLikeThoseOfRedis) {
  for (const auto& [pattern, matching] : std::map<std::string, std::string>{{"a*c", "abbc"},
                                                                            {"*", ""},
                                                                            {"a?c", "abc"},
                                                                            {"[a-c]x", "bx"},
                                                                            {"[^a-c]x", "dx"},
                                                                            {"a\\*", "a*"},
                                                                            {"*ab*ab", "xabyabab"}})
    EXPECT_TRUE(glob_matches(pattern, matching)) << pattern;
  for (const auto& [pattern, other] : std::map<std::string, std::string>{
           {"a*c", "abb"}, {"", "a"}, {"a?c", "ac"}, {"[a-c]x", "dx"}, {"[^a-c]x", "ax"}, {"a\\*", "ab"}})
    EXPECT_FALSE(glob_matches(pattern, other)) << pattern;
  EXPECT_EQ(literal_prefix("s\\*e:[ab]*"), "s*e:");
}

// Where a scan stops that lists so many keys.
ScanPlace place_after(const Store& store, const char* count) {
  std::string packed;
  pack(packed, {"SCAN", ">", "COUNT", count});
  Overlay keys(&store.kv());
  return run_unit(keys, {"redis", std::nullopt, 2, {}}, {0, Blob(packed)}).scanned.value();
}

std::string find(const ScanCursors& cursors, uint64_t cursor, const Store& store) {
  size_t looks = 0;
  return cursors.place_of(std::to_string(cursor), "redis", store.kv(), store.change_log(), looks);
}

TEST(RedisScan, AnotherNodeFindsTheCursor) {
  test::LoneNode node;
  for (const char* key : {"a", "b", "c", "d"}) (void)node.write(PutOp{"redis", key, Blob("1"), "", {}});
  const uint64_t cursor = place_after((*node).store(), "2").cursor;
  const ScanCursors other;
  EXPECT_EQ(find(other, cursor, (*node).store()), ">b");
  (void)node.write(DeleteOp{"redis", "c", {}});
  EXPECT_EQ(find(other, cursor, (*node).store()), ">c") << "it was deleted meanwhile";
  (void)node.write(PutOp{"redis", "c", Blob("1"), "", {}});
  EXPECT_EQ(find(other, cursor, (*node).store()), ">b") << "it is there again";
  EXPECT_EQ(find(other, cursor + 1, (*node).store()), "?");
}

// Seed 44712: the same cursor comes again, now from another node, which has listed "ab" already.
TEST(RedisScan, ARememberedPlaceDoesNotRepeatKeysThatWereAddedSince) {
  test::LoneNode node;
  for (const char* key : {"a", "b", "c"}) (void)node.write(PutOp{"redis", key, Blob("1"), "", {}});
  ScanCursors cursors;
  const uint64_t cursor = place_after((*node).store(), "1").cursor;
  cursors.remember(place_after((*node).store(), "1"));
  EXPECT_EQ(find(cursors, cursor, (*node).store()), ">a");
  (void)node.write(PutOp{"redis", "ab", Blob("1"), "", {}});
  EXPECT_EQ(find(cursors, cursor, (*node).store()), ">ab");
  (void)node.write(DeleteOp{"redis", "b", {}});
  EXPECT_EQ(find(cursors, cursor, (*node).store()), ">a") << "better a key twice than never";
}

}  // namespace
}  // namespace patronus::redis::scan_test
