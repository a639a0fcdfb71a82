#include "core/base/hash.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>

// The reference implementation, a single header, if it is installed.
#if __has_include(<xxhash.h>)
#define XXH_INLINE_ALL
#include <xxhash.h>
#endif

namespace patronus::hash_test {
namespace {

TEST(Hash64, GivesThePublishedValues) {
  EXPECT_EQ(hash64(""), 0xef46db3751d8e999U);
  EXPECT_EQ(hash64("a"), 0xd24ec4f1a98c6e5bU);
  EXPECT_EQ(hash64("abc"), 0x44bc2cf5ad770999U);
  EXPECT_EQ(hash64("Nobody inspects the spammish repetition"), 0xfbcea83c8a378bf1U);
  EXPECT_EQ(hash64("Nobody inspects the spammish repetition, nor do I", 7), 0x3edf8fcbddbbf6e1U);
  EXPECT_EQ(hash64("xxhash", 20141025), 0xb559b98d844e0635U);
}

#if __has_include(<xxhash.h>)
RC_GTEST_PROP(Hash64, AgreesWithTheReference, (const std::string& seed_bytes, uint64_t seed)) {
  // Long inputs use another code path than short ones, so both are tested.
  std::string bytes;
  const int repeats = *rc::gen::inRange(1, 20);
  for (int i = 0; i < repeats; ++i) bytes += seed_bytes;
  RC_ASSERT(hash64(bytes, seed) == XXH64(bytes.data(), bytes.size(), seed));
}

TEST(Hash64, AgreesWithTheReferenceAtEveryLength) {
  std::string bytes;
  for (size_t i = 0; i < 200; ++i) {
    EXPECT_EQ(hash64(bytes, i), XXH64(bytes.data(), bytes.size(), i)) << i << " bytes";
    bytes += static_cast<char>(i * 37);
  }
}
#endif

}  // namespace
}  // namespace patronus::hash_test
