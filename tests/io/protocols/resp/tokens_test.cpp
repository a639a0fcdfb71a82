#include "io/protocols/resp/tokens.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace patronus::resp::tokens_test {
namespace {

char type_of(std::string_view bytes) { return take_token(bytes).type; }

TEST(RespTokens, AreTakenOneByOne) {
  std::string_view bytes = "%2\r\n$4\r\na\r\nb\r\n:-7\r\n-ERR no\r\n*-1\r\nrest";
  EXPECT_EQ(take_token(bytes).number, 2);
  EXPECT_EQ(take_token(bytes).text, "a\r\nb");
  EXPECT_EQ(take_token(bytes).number, -7);
  EXPECT_EQ(take_token(bytes).text, "ERR no");
  EXPECT_EQ(take_token(bytes).type, Token::kAbsent);
  EXPECT_EQ(bytes, "rest");
}

TEST(RespTokens, StayUntilTheyAreComplete) {
  for (const std::string_view whole : {"$0\r\n\r\n", "=5\r\ntxt:a\r\n", "_\r\n", ",-1.5\r\n", "~12\r\n"}) {
    EXPECT_EQ(type_of(whole), whole.front());
    for (size_t size = 0; size < whole.size(); ++size) {
      std::string_view part = whole.substr(0, size);
      EXPECT_EQ(take_token(part).type, Token::kIncomplete) << part;
      EXPECT_EQ(part.size(), size);
    }
  }
  EXPECT_EQ(type_of("$9223372036854775807\r\nabc"), Token::kIncomplete);
}

TEST(RespTokens, OtherBytesAreMalformed) {
  for (const char* bytes : {"\r\n", "+OK\n", "?1\r\n", ":\r\n", ":1x\r\n", "=-1\r\n", "$1\r\nabc\r\n",
                            "*9223372036854775808\r\n"})
    EXPECT_EQ(type_of(bytes), Token::kMalformed) << bytes;
  EXPECT_EQ(type_of(std::string(2'000'000, '+')), Token::kMalformed);
}

}  // namespace
}  // namespace patronus::resp::tokens_test
