// The join token as a line that people copy to the joining machine.
#include "io/protocols/auth/tokens/join_token.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include "sim/world/sim_crypto.h"

namespace patronus::auth::join_token_test {
namespace {

RC_GTEST_PROP(JoinTokens, AreReadAsTheyWereWritten, ()) {
  const auto bytes = [](size_t count) {
    return *rc::gen::container<std::string>(count, rc::gen::arbitrary<char>());
  };
  const JoinToken token{
      bytes(kJoinSecretBytes), bytes(kPinBytes), {"10.0.0.5:8443", "[::1]:8443", "b.example.org:443"}};
  const std::string text = format_join_token(token);
  const auto read = parse_join_token(text);
  RC_ASSERT(read.ok());
  const bool same = *read == token;
  RC_ASSERT(same);
  for (size_t cut = 0; cut <= text.find('@'); ++cut)
    RC_ASSERT(!parse_join_token(std::string_view(text).substr(0, cut)).ok());
}

TEST(JoinTokens, WhatIsNoneIsNotRepeated) {
  const std::string good =
      format_join_token({std::string(kJoinSecretBytes, 's'), std::string(kPinBytes, 'p'), {"a:1"}});
  for (const std::string& text : {std::string(), std::string("@"), std::string("a.b@c:1"), good + ",,",
                                  good.substr(1), "x" + good, good + ",b:1,c:1,d:1,e:1,f:1,g:1,h:1"}) {
    const auto read = parse_join_token(text);
    ASSERT_TRUE(!read.ok()) << text;
    EXPECT_NE(read.message().find("patronusctl node invite"), std::string::npos);
  }
}

TEST(JoinTokens, AreKeptUnderANameThatDoesNotTellThem) {
  sim::SimCrypto crypto("secret", 1);
  const std::string secret(kJoinSecretBytes, 's');
  EXPECT_EQ(join_token_id(secret, crypto), join_token_id(secret, crypto));
  EXPECT_EQ(join_token_id(secret, crypto).find(secret), std::string::npos);
}

}  // namespace
}  // namespace patronus::auth::join_token_test
