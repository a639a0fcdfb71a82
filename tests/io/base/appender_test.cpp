#include "io/base/appender.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace patronus::appender_test {
namespace {

TEST(Appender, GivesTheSameTextWhateverWasExpected) {
  for (size_t expected = 0; expected < 60; ++expected) {
    std::string text = "old ";
    Appender(text, expected).add("").add_number(0).add(" and ").add_number(UINT64_MAX).add("!");
    EXPECT_EQ(text, "old 0 and 18446744073709551615!") << expected;
  }
}

}  // namespace
}  // namespace patronus::appender_test
