// Text as people save it, and as a terminal may show it.
#include "io/base/text.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/base/unicode.h"

namespace patronus::text_test {
namespace {

using namespace std::string_literals;

TEST(Text, JoinsAndEncodes) {
  EXPECT_EQ(join(std::vector<std::string>{"", "a", "b"}, "/"), "/a/b");
  EXPECT_EQ(join(std::vector{1, 2}, ", ", [](int number) { return std::to_string(number); }), "1, 2");
  EXPECT_EQ(hex_encoded("\x00\xFE"s), "00fe");
  EXPECT_EQ(ascii_upper("az{`é"), "AZ{`é");
}

TEST(SavedText, IsConvertedUpToTheFirstInvalidByte) {
  EXPECT_EQ(to_utf8("Troms\xF8 \x80", "CP1252").value_or(""), "Tromsø €");
  EXPECT_EQ(to_utf8("ab\x81", "CP1252").failure(), 2U);
  EXPECT_EQ(plain_text("\xFE\xFF\xD8\x3D\xDE\x00"s), "😀");
}

TEST(SavedText, MeansTheSameFromEveryEditor) {
  for (const std::string& bytes : {"\xEF\xBB\xBF"
                                   "a=1\r\n"s,
                                   "\xFF\xFE"
                                   "a\0=\0"
                                   "1\0\r\0\n\0"s})
    EXPECT_EQ(plain_text(bytes), "a=1\n");
  EXPECT_EQ(plain_text("# a\rb=2\r"), "# a\nb=2\n");
  EXPECT_EQ(plain_text("a\rb\n"), "a\rb\n") << "this CR is no line end";
  EXPECT_EQ(list_items(" a, b,,c\n"), (std::vector<std::string>{"a", "b", "c"}));
}

TEST(UnicodeText, AnAddressHasOneSpelling) {
  for (const char* address : {"J\u00d6RG@Example.org", " jo\u0308rg@example.org\n"})
    EXPECT_EQ(normal_email(address), "j\u00f6rg@example.org");
}

TEST(UnicodeText, ATerminalGetsNoCommands) {
  EXPECT_EQ(for_terminal("a\x1b[2J\r\n\xC2\x9B", "\n"), "a\\u001b[2J\\u000d\n\\u009b");
  EXPECT_EQ(for_terminal("J\u00f6rg \u5c71"), "J\u00f6rg \u5c71");
  EXPECT_EQ(terminal_width("Jo\u0308rg \u5c71"), 7U);
}

}  // namespace
}  // namespace patronus::text_test
