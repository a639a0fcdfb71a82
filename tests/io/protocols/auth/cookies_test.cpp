// Reading cookies and bearer tokens from a request, and writing cookies.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <cstdio>
#include <string>
#include <vector>

#include "core/base/assert.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/tokens/bearer.h"

namespace patronus::auth::cookies_test {
namespace {

using namespace std::chrono_literals;

using Values = std::vector<std::string_view>;

TEST(Cookies, AreFoundAmongOthers) {
  for (const char* header : {"r=abc", "a=1; r=abc; b=2", "a=1;r=abc;b=2", "a=1 ; \t r = abc \t; b=2",
                             "=x; r=abc", ";;; ; nothing; r=abc;", "$Version=1; r=abc; $Path=/"}) {
    EXPECT_EQ(cookie_values(header, "r"), Values{"abc"}) << header;
  }
  EXPECT_EQ(cookie_values("r=", "r"), Values{""});
  EXPECT_EQ(cookie_values("r=a=b==", "r"), Values{"a=b=="});
}

TEST(Cookies, AreNotFoundWhereTheyAreNot) {
  for (const char* header : {"", ";", "r", "R=abc", "rr=abc", "xr=abc", "a=r=abc", "a=1, r=abc", "r;=abc"}) {
    EXPECT_EQ(cookie_values(header, "r"), Values{}) << header;
  }
  EXPECT_EQ(cookie_values("=abc", ""), Values{});
}

// A browser sends one cookie for each matching path and domain, and any of them may be the valid one.
TEST(Cookies, AllOfANameAreGiven) {
  EXPECT_EQ(cookie_values("r=first; a=1; r=second", "r"), (Values{"first", "second"}));
  EXPECT_EQ(cookie_values("r=; r=second", "r"), (Values{"", "second"}));
}

TEST(Cookies, QuotesAroundAValueAreNoPartOfIt) {
  EXPECT_EQ(cookie_values("$Version=\"1\"; r=\"abc\"; $Path=\"/\"", "r"), Values{"abc"});
  EXPECT_EQ(cookie_values("r=\"\"", "r"), Values{""});
  for (const char* value : {"\"", "\"abc", "abc\""})
    EXPECT_EQ(cookie_values("r=" + std::string(value), "r"), Values{value});
}

// If quotes could contain semicolons, an attacker could make the parser read another cookie than the browser
// sent.
TEST(Cookies, QuotesHoldNothingTogether) {
  EXPECT_EQ(cookie_values("a=\"x; r=abc\"", "r"), Values{"abc\""});
  EXPECT_EQ(cookie_values("a=\"; r=abc; b=\"", "r"), Values{"abc"});
  EXPECT_EQ(cookie_values("r=a\\;b", "r"), Values{"a\\"});
}

TEST(Cookies, AreSetForBrowsersAlone) {
  EXPECT_EQ(set_cookie({"r", "abc", "/api/v1/auth", 3600s}),
            "r=abc; Path=/api/v1/auth; Max-Age=3600; HttpOnly; SameSite=Strict; Secure");
  EXPECT_EQ(set_cookie({.name = "r", .value = "abc", .max_age = 1s, .secure = false}),
            "r=abc; Path=/; Max-Age=1; HttpOnly; SameSite=Strict");
  EXPECT_EQ(set_cookie({.name = "r", .value = ""}),
            "r=; Path=/; Max-Age=0; HttpOnly; SameSite=Strict; Secure");
}

// Prints why an assertion failed; only the child process uses this.
std::string set_aloud(const Cookie& cookie) {
  set_assertion_handler([](const char*, const char* why, const char*, int) { std::fputs(why, stderr); });
  return set_cookie(cookie);
}

TEST(CookiesDeathTest, NothingBreaksOutOfTheHeader) {
  for (const char* value : {"a;b", "a b", "a\r\nX: y", "a,b", "\"a\"", "a\\b", "\x80"}) {
    EXPECT_DEATH(static_cast<void>(set_aloud({.name = "r", .value = value})), "keeps within its header");
  }
  EXPECT_DEATH(static_cast<void>(set_aloud({.name = "", .value = "a"})), "a token");
  EXPECT_DEATH(static_cast<void>(set_aloud({.name = "r=x;", .value = "a"})), "a token");
  EXPECT_DEATH(static_cast<void>(set_aloud({"r", "a", "/; Domain=x", 1s})), "keeps within its header");
  EXPECT_DEATH(static_cast<void>(set_aloud({"r", "a", "x", 1s})), "keeps within its header");
}

RC_GTEST_PROP(CookiesProperty, WhatIsSetIsRead, (uint64_t number)) {
  const std::string value = std::to_string(number);
  const std::string set = set_cookie({.name = "session", .value = value, .max_age = 1s});
  const std::string sent = set.substr(0, set.find(';'));
  // Other cookies with any content, but another name.
  std::string before = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("ab=\"; \t\\,xr$")));
  const std::string header = before + ";" + sent + "; more=1";
  RC_ASSERT(cookie_values(header, "session") == Values{value});
}

std::string bearer(std::string_view header) {
  const auto read = read_bearer(header);
  if (read.ok()) return "token " + std::string(read->text);
  return read.message();
}

TEST(Authorization, HasASchemeInAnyCase) {
  EXPECT_EQ(credentials_of("Setup abc", "setup"), "abc");
  EXPECT_EQ(credentials_of(" SETUP   abc ", "setup"), "abc");
  EXPECT_EQ(credentials_of("Setup", "setup"), "");
  EXPECT_EQ(credentials_of("Setupabc", "setup"), std::nullopt);
  EXPECT_EQ(credentials_of("Bearer abc", "setup"), std::nullopt);
}

TEST(Bearer, TakesTheCharactersOfItsGrammarAndNoOthers) {
  const std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~+/";
  for (int byte = 0; byte < 256; ++byte) {
    const auto c = static_cast<char>(byte);
    const std::string token = std::string(40, 'a') + c + std::string(40, 'a');
    EXPECT_EQ(bearer("Bearer " + token) == "token " + token, allowed.find(c) != std::string_view::npos)
        << byte;
  }
}

TEST(Bearer, ReadsOneToken) {
  EXPECT_EQ(bearer("Bearer abc"), "token abc");
  EXPECT_EQ(bearer("bearer abc"), "token abc");
  EXPECT_EQ(bearer("BEARER   abc  "), "token abc");
  EXPECT_EQ(bearer("Bearer aA0-._~+/=="), "token aA0-._~+/==");
}

TEST(Bearer, RefusesAnythingElseWithTheReason) {
  const std::string scheme = "the Authorization header must use the Bearer scheme: \"Bearer <access token>\"";
  const std::string one_token =
      "the Authorization header must contain exactly one token, without spaces, commas or quotes";
  for (const char* header :
       {"", " ", "abc", "Basic dTpw", "Bearerabc", "Bearer\tabc", "Bearer,abc", "Token abc"}) {
    EXPECT_EQ(bearer(header), scheme) << header;
  }
  EXPECT_EQ(bearer("Bearer"), "the Authorization header has no token: expected \"Bearer <access token>\"");
  EXPECT_EQ(bearer("Bearer  "), bearer("Bearer"));
  for (const char* header : {"Bearer a b", "Bearer a,b", "Bearer a, Bearer b", "Bearer \"a\"", "Bearer =",
                             "Bearer a=b", "Bearer a\tb", "Bearer a;b", "Bearer \x80", "Bearer token=a"}) {
    EXPECT_EQ(bearer(header), one_token) << header;
  }
  EXPECT_EQ(bearer("Bearer " + std::string(limits::kTokenBytesMax, 'a')).size(), limits::kTokenBytesMax + 6);
  EXPECT_EQ(bearer("Bearer " + std::string(limits::kTokenBytesMax + 1, 'a')),
            "the token in the Authorization header is longer than 4096 bytes");
}

}  // namespace
}  // namespace patronus::auth::cookies_test
