// The cookies and codes of logins at other applications, and what such an application may see.
#include "io/protocols/auth/application_login.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "sim/world/sim_crypto.h"

namespace patronus::auth::application_login_test {
namespace {

constexpr const char* kHost = "app.example.org";
constexpr const char* kUrl = "https://app.example.org/page?x=1";

http::Request with(std::vector<http::Header> headers) {
  http::Request request;
  request.headers = std::move(headers);
  return request;
}

class ApplicationLoginTest : public ::testing::Test {
 protected:
  std::vector<std::string> sessions(const std::string& cookies, const std::string& host = kHost) {
    return application_sessions_of(with({{"cookie", cookies}}), host, crypto_);
  }

  sim::SimCrypto crypto_{"secret", 1};
  const std::string sid_ = new_id(crypto_);
  const std::string cookie_ = make_application_cookie(sid_, kHost, crypto_);
  const std::string named_ = std::string(kApplicationCookie) + "=" + cookie_;
};

TEST_F(ApplicationLoginTest, ACookieIsForItsHostAndNothingElse) {
  EXPECT_EQ(sessions("a=b; " + named_), std::vector<std::string>{sid_});
  EXPECT_TRUE(sessions(named_, "wiki.example.org").empty());
  EXPECT_TRUE(sessions(named_ + "x").empty());
  EXPECT_TRUE(sessions("patronus_app=" + cookie_).empty()) << "another host can plant a cookie of this name";
  EXPECT_FALSE(read_session_cookie(cookie_, crypto_));
  const std::string session = make_session_cookie(sid_, crypto_);
  EXPECT_TRUE(sessions(std::string(kApplicationCookie) + "=" + session).empty());
}

TEST_F(ApplicationLoginTest, ACodeIsForOnePage) {
  const std::string challenge = challenge_of(new_id(crypto_), crypto_);
  EXPECT_TRUE(is_challenge(challenge));
  const LoginCode code{sid_, new_id(crypto_), challenge, 12'345};
  const std::string text = make_login_code(code, kUrl, crypto_);
  EXPECT_EQ(read_login_code(text, kUrl, crypto_), code);
  EXPECT_FALSE(read_login_code(text, "https://app.example.org/other", crypto_));
  std::string of_another = text;
  of_another.replace(of_another.find(challenge), challenge.size(), challenge_of(new_id(crypto_), crypto_));
  std::string later = text;
  later.replace(later.find("12345"), 5, "99999");
  std::string longer = text;
  longer.replace(longer.find("12345"), 5, "012345");
  for (const std::string& wrong :
       {of_another, later, longer, text + ".", text.substr(0, 50), std::string(), std::string("...")})
    EXPECT_FALSE(read_login_code(wrong, kUrl, crypto_)) << wrong;
}

TEST_F(ApplicationLoginTest, AnApplicationSeesItsOwnCookies) {
  const auto seen = [](const std::string& cookies) { return cookies_of_others(with({{"cookie", cookies}})); };
  EXPECT_EQ(seen("theme=dark; " + named_ + ";user=\"a=b\"; PATRONUS_SERVER=x"), "theme=dark; user=\"a=b\"");
  EXPECT_EQ(seen(named_), "");
  EXPECT_EQ(seen("fan=of patronus;;"), "fan=of patronus");
  EXPECT_EQ(cookies_of_others(with({{"cookie", "a=1"}, {"cookie", named_}, {"cookie", "b=2"}})), "a=1; b=2");
}

TEST_F(ApplicationLoginTest, OtherTokensAreTheApplications) {
  const auto is_own = [](const std::string& value) {
    return has_own_token(with({{"authorization", value}}));
  };
  EXPECT_TRUE(is_own("Bearer " + new_api_token(crypto_)));
  EXPECT_FALSE(is_own("Basic b3duOm9uZQ=="));
  EXPECT_FALSE(is_own("Bearer of another program"));
  EXPECT_FALSE(is_own("Bearer eyJhbGciOiJIUzI1NiJ9.e30.c2lnbmF0dXJl"));
  EXPECT_FALSE(has_own_token(with({})));
}

}  // namespace
}  // namespace patronus::auth::application_login_test
