// Patterns, and cursors that another node gave.
#include "io/redis/scan.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>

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

TEST(RedisScan, AnotherNodeFindsTheCursor) {
  test::LoneNode node;
  for (const char* key : {"a", "b", "c", "d"}) (void)node.write(PutOp{"redis", key, Blob("1"), "", {}});
  const uint64_t cursor = ScanCursors().remember("redis", "b", "c");
  const ScanCursors other;
  EXPECT_EQ(other.find(cursor, "redis", (*node).store()), "b");
  (void)node.write(DeleteOp{"redis", "c", {}});
  EXPECT_EQ(other.find(cursor, "redis", (*node).store()), "c") << "it was deleted meanwhile";
  (void)node.write(PutOp{"redis", "c", Blob("1"), "", {}});
  EXPECT_EQ(other.find(cursor, "redis", (*node).store()), "b") << "it is there again";
  EXPECT_EQ(other.find(cursor + 1, "redis", (*node).store()), std::nullopt);
}

// Seed 44712: the same cursor comes again, now from another node, which has listed "ab" already.
TEST(RedisScan, ARememberedPlaceDoesNotRepeatKeysThatWereAddedSince) {
  test::LoneNode node;
  for (const char* key : {"a", "b", "c"}) (void)node.write(PutOp{"redis", key, Blob("1"), "", {}});
  ScanCursors cursors;
  const uint64_t cursor = cursors.remember("redis", "a", "b");
  EXPECT_EQ(cursors.find(cursor, "redis", (*node).store()), "a");
  (void)node.write(PutOp{"redis", "ab", Blob("1"), "", {}});
  EXPECT_EQ(cursors.find(cursor, "redis", (*node).store()), "ab");
  (void)node.write(DeleteOp{"redis", "b", {}});
  EXPECT_EQ(cursors.find(cursor, "redis", (*node).store()), "a") << "better a key twice than never";
}

}  // namespace
}  // namespace patronus::redis::scan_test
