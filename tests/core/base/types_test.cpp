#include "core/base/types.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/limits.h"

namespace patronus::types_test {
namespace {

TEST(Types, HexHasAllItsDigits) {
  EXPECT_EQ(to_hex(0), "0000000000000000");
  EXPECT_EQ(to_hex(0x0123456789abcdef), "0123456789abcdef");
  EXPECT_EQ((ClusterId{{1, 0xff}}.hex()), "000000000000000100000000000000ff");
}

TEST(Types, NodeIdsAreLabels) {
  for (const char* good : {"a", "dashboard1", "A-b_c.9", "Z0z"}) EXPECT_TRUE(is_node_id(good)) << good;
  for (const char* bad : {"", "a b", "a:1", "a/b", "\xc3\xa4", "a\n", "@", "[", "`", "{"})
    EXPECT_FALSE(is_node_id(bad)) << bad;
  EXPECT_TRUE(is_node_id(std::string(limits::kNodeIdBytesMax, 'x')));
  EXPECT_FALSE(is_node_id(std::string(limits::kNodeIdBytesMax + 1, 'x')));
  EXPECT_FALSE(is_node_id(std::string("a\0b", 3)));
}

TEST(Types, ACounterDoesNotGoBelowZero) {
  EXPECT_EQ(Index{}.prev(), Index{});
  EXPECT_EQ(Index{2}.prev(), Index{1});
  EXPECT_EQ(Index{2}.next(), Index{3});
}

}  // namespace
}  // namespace patronus::types_test
