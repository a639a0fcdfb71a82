// Tokens and cookies: only those made with the cluster's own secret, and for this purpose, are accepted.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <limits>
#include <set>
#include <string>
#include <vector>

#include "io/base/json/base64.h"
#include "io/protocols/auth/openssl_crypto.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/protocols/auth/tokens/session_cookie.h"
#include "io/protocols/auth/tokens/setup_token.h"

namespace patronus::auth::refresh_token_test {
namespace {

constexpr std::string_view kSecret = "a cluster secret of enough bytes";
constexpr std::string_view kOtherSecret = "A cluster secret of enough bytes";

TEST(Id, IsFreshAndOfOneForm) {
  OpensslCrypto crypto(kSecret);
  std::set<std::string> seen;
  for (int i = 0; i < 500; ++i) {
    const std::string id = new_id(crypto);
    EXPECT_EQ(id.size(), 22U);
    EXPECT_TRUE(is_id(id)) << id;
    EXPECT_TRUE(id.front() != '-' && id.front() != '_') << id << " looks like an option";
    EXPECT_TRUE(seen.insert(id).second);
  }
  EXPECT_TRUE(is_id("AAAAAAAAAAAAAAAAAAAAAA"));
  for (const char* text : {"", "AAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAAA", "AAAAAAAAAAAAAAAAAAAAAB",
                           "AAAAAAAAAAAAAAAAAAAA==", "AAAAAAAAAA.AAAAAAAAAAA", "AAAAAAAAAA+AAAAAAAAAAA"}) {
    EXPECT_FALSE(is_id(text)) << text;
  }
}

class RefreshTokenTest : public ::testing::Test {
 protected:
  OpensslCrypto crypto{kSecret};
  OpensslCrypto same_cluster{kSecret};
  OpensslCrypto other_cluster{kOtherSecret};
  const std::string sid = new_id(crypto);
};

TEST_F(RefreshTokenTest, IsReadByAnyNodeOfTheCluster) {
  for (const uint64_t generation :
       {uint64_t{0}, uint64_t{1}, uint64_t{42}, std::numeric_limits<uint64_t>::max()}) {
    const RefreshToken token{sid, generation};
    const std::string text = make_refresh_token(token, crypto);
    EXPECT_EQ(text, make_refresh_token(token, same_cluster)) << "a retry gives the same";
    EXPECT_EQ(read_refresh_token(text, same_cluster), token);
    EXPECT_EQ(read_refresh_token(text, other_cluster), std::nullopt);
  }
}

// The token of one generation must not help to forge the next.
TEST_F(RefreshTokenTest, SaysNothingOfAnother) {
  const std::string first = make_refresh_token({sid, 1}, crypto);
  const std::string code = first.substr(first.rfind('.'));
  EXPECT_EQ(read_refresh_token(sid + ".1" + code, crypto), (RefreshToken{sid, 1}));
  EXPECT_EQ(read_refresh_token(sid + ".2" + code, crypto), std::nullopt);
  EXPECT_EQ(read_refresh_token(new_id(crypto) + ".1" + code, crypto), std::nullopt);
  EXPECT_EQ(read_refresh_token(sid + ".1." + json::base64url_encode(crypto.mac("setup", sid + ".1")), crypto),
            std::nullopt);
}

TEST_F(RefreshTokenTest, HasOneSpelling) {
  const std::string text = make_refresh_token({sid, 7}, crypto);
  const std::string code = text.substr(text.rfind('.'));
  for (const std::string& wrong : {std::string(),
                                   std::string("."),
                                   std::string(".."),
                                   sid,
                                   sid + ".",
                                   sid + ".7",
                                   sid + ".7.",
                                   sid + code,
                                   sid + "." + code,
                                   sid + ".07" + code,
                                   sid + ".+7" + code,
                                   sid + ".-7" + code,
                                   sid + ". 7" + code,
                                   sid + ".7.0" + code,
                                   sid + ".99999999999999999999" + code,
                                   sid + ".7" + std::string(100'000, '0') + code,
                                   text + "=",
                                   text + " ",
                                   " " + text,
                                   text + ".",
                                   text + text,
                                   text.substr(1),
                                   std::string(1'000'000, 'A')}) {
    EXPECT_EQ(read_refresh_token(wrong, crypto), std::nullopt) << wrong.substr(0, 200);
  }
  for (size_t length = 0; length < text.size(); ++length) {
    EXPECT_EQ(read_refresh_token(text.substr(0, length), crypto), std::nullopt);
  }
}

RC_GTEST_PROP(RefreshTokenProperty, AnyChangeIsNoticed, (uint64_t generation, char c)) {
  OpensslCrypto crypto(kSecret);
  const RefreshToken token{new_id(crypto), generation};
  std::string text = make_refresh_token(token, crypto);
  RC_ASSERT(read_refresh_token(text, crypto) == token);
  const auto at = *rc::gen::inRange<size_t>(0, text.size());
  RC_PRE(text[at] != c);
  text[at] = c;
  RC_ASSERT(read_refresh_token(text, crypto) == std::nullopt);
}

TEST(SetupToken, IsTheSameOnEveryNodeOfOneClusterOnly) {
  OpensslCrypto crypto(kSecret);
  OpensslCrypto same_cluster(kSecret);
  OpensslCrypto other_cluster(kOtherSecret);
  const std::string token = setup_token("cluster 1", crypto);
  EXPECT_EQ(token.size(), 24U);
  EXPECT_EQ(json::base64url_decode(token).value(), crypto.mac("setup", "cluster 1").substr(0, 18));
  EXPECT_TRUE(is_setup_token(token, "cluster 1", same_cluster));
  EXPECT_FALSE(is_setup_token(token, "cluster 1", other_cluster));
  EXPECT_FALSE(is_setup_token(token, "cluster 2", crypto));
  for (const std::string& wrong : {std::string(), token.substr(1), token + "A", std::string(24, 'A')}) {
    EXPECT_FALSE(is_setup_token(wrong, "cluster 1", crypto));
  }
}

// The text with another character at any place, or with one more or less.
std::vector<std::string> forgeries_of(const std::string& text) {
  std::vector<std::string> all{text + "A", text.substr(0, text.size() - 1), text.substr(1), "0" + text, ""};
  for (size_t i = 0; i < text.size(); ++i) all.emplace_back(text)[i] = text[i] == '1' ? '2' : '1';
  return all;
}

TEST_F(RefreshTokenTest, SessionCookiesAndSetupTokensCannotBeChanged) {
  const std::string cookie = make_session_cookie(sid, crypto);
  EXPECT_EQ(read_session_cookie(cookie, same_cluster), sid);
  EXPECT_FALSE(read_session_cookie(cookie, other_cluster));
  EXPECT_FALSE(read_session_cookie(new_id(crypto) + cookie.substr(cookie.find('.')), crypto));
  for (const std::string& wrong : forgeries_of(cookie))
    EXPECT_FALSE(read_session_cookie(wrong, crypto)) << wrong;
  for (const std::string& wrong : forgeries_of(setup_token("cluster", crypto)))
    EXPECT_FALSE(is_setup_token(wrong, "cluster", crypto)) << wrong;
}

TEST(DerivedTokens, DependOnTheirPurposeAndOnAllTheirInput) {
  OpensslCrypto crypto(kSecret);
  const auto derive = [&] {
    std::vector<std::string> all{founding_token("x", "n2", 1, 12, crypto),
                                 founding_token("x", "n1", 11, 2, crypto),
                                 founding_token("x", "n1", 1, 13, crypto)};
    for (const char* input : {"x", "y"}) {
      all.insert(all.end(),
                 {recovery_token(input, crypto), renewal_token(input, crypto), api_token_id(input, crypto),
                  setup_token(input, crypto), founding_token(input, "n1", 1, 12, crypto)});
    }
    return all;
  };
  const std::vector<std::string> tokens = derive();
  EXPECT_EQ(derive(), tokens);
  EXPECT_EQ(std::set(tokens.begin(), tokens.end()).size(), tokens.size());
  for (const std::string& token : tokens) EXPECT_GE(token.size(), 24U) << "it could be guessed";
}

TEST(ApiToken, IsFreshAndOfOneForm) {
  OpensslCrypto crypto(kSecret);
  const std::string token = new_api_token(crypto);
  EXPECT_TRUE(is_api_token(token));
  EXPECT_EQ(token.size(), 52U);
  EXPECT_NE(new_api_token(crypto), token);
}

}  // namespace
}  // namespace patronus::auth::refresh_token_test
