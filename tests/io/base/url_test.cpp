#include "io/base/values/url.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <string>

namespace patronus::url_test {
namespace {

TEST(Url, HasItsPartsAsWritten) {
  const Url url("smtps://ada:p%40ss@x@[2001:db8::1]:465/a b/@c?d=/#e");
  EXPECT_EQ(url.scheme, "smtps");
  EXPECT_EQ(url.login, "ada:p%40ss@x");
  EXPECT_EQ(url.authority, "[2001:db8::1]:465");
  EXPECT_EQ(url.rest, "/a b/@c?d=/#e");
  EXPECT_EQ(url.address(25), (Address{"2001:db8::1", 465}));
}

TEST(Url, ARawLoginMayHaveAnyCharacter) {
  const Url url("redis://ada:a/b?c#d@e@cache/3", true);
  EXPECT_EQ(url.login, "ada:a/b?c#d@e");
  EXPECT_EQ(url.address(6379), (Address{"cache", 6379}));
  EXPECT_EQ(url.rest, "/3");
}

TEST(Url, ABareAddressHasOnlyAHostAndAPort) {
  EXPECT_EQ(Url("node").bare_address(443), (Address{"node", 443}));
  EXPECT_EQ(Url("https://[::1]/").bare_address(443), (Address{"::1", 443}));
  EXPECT_EQ(Url("010.0.0.1:80").bare_address(443), (Address{"010.0.0.1", 80}));
  for (const char* text :
       {"", "https://", "://node", "node:", "node:0", "::1", "@node", "node/a", "node?", "node//"})
    EXPECT_EQ(Url(text).bare_address(443), std::nullopt) << text;
}

RC_GTEST_PROP(Url, LosesNothing, (bool has_raw_login)) {
  std::string text;
  for (int i = 0; i < 8; ++i) text += *rc::gen::element<std::string>("", "a", "://", "@", ":", "/", "?", "#");
  RC_ASSERT(Url(text, has_raw_login).text() == text);
}

}  // namespace
}  // namespace patronus::url_test
