// Access tokens: forged ones, how they are sent, and the keys that sign them.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "io/base/json/base64.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::access_tokens_test {
namespace {

TEST(AccessToken, KeepsItsSessionAliveOnceTheLastUseIsOld) {
  test::ApiNode api;
  EXPECT_EQ(api.ask("GET /api/v1/auth/me").status, 200);
  EXPECT_TRUE(api.used_sessions.empty());
  api.pass(limits::kTouchGranularity + std::chrono::seconds(1));
  api.token = api.token_of("u", "s", "admin");
  EXPECT_EQ(api.ask("GET /api/v1/auth/me").status, 200);
  EXPECT_EQ(api.used_sessions, std::vector<std::string>{"s"});
}

TEST(AccessToken, EachClaimIsCheckedEvenIfTheSignatureIsRight) {
  test::ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
  const auth::KeyRing::Signer key = *api.services().accounts.logins.signer();
  const auto status = [&](const auth::Claims& claims, const std::string& kid,
                          const std::string& private_key) {
    api.token = auth::sign_token(claims, kid, private_key, api.crypto);
    return api.ask("GET /api/v1/auth/me").status;
  };
  const std::string cluster = test::LoneNode::kCluster.hex();
  const int64_t now = (*api.node).cluster_stamp(api.node.now()).wall_ms / 1000;
  const int64_t latest = now + (in_ms(limits::kAccessTokenLife) + limits::kWallOffsetMaxMs) / 1000;
  for (const auth::Claims& forged : {auth::Claims{cluster, "u", "s", now - 9, now - 1, "admin", 1},
                                     {cluster, "u", "s", now, latest + 2, "admin", 1},
                                     {cluster, "v", "s", now, now + 1, "admin", 1},
                                     {cluster, "u", "none", now, now + 1, "admin", 1},
                                     {std::string(32, '0'), "u", "s", now, now + 1, "admin", 1}})
    EXPECT_EQ(status(forged, key.kid, key.private_key), 401) << api.token;
  const auth::Claims brief{cluster, "u", "s", now, now + 1, "admin", 1};
  EXPECT_EQ(status(brief, "unknown", key.private_key), 401);
  EXPECT_EQ(status(brief, key.kid, api.crypto.make_signing_key().private_key), 401);
  EXPECT_EQ(status(brief, key.kid, key.private_key), 200);
  for (int i = 0; i < 3; ++i) api.node.pass(std::chrono::milliseconds(400));
  EXPECT_EQ(status(brief, key.kid, key.private_key), 401) << "it has expired in the cache";
}

TEST(AccessToken, IsSentOnceAndAsBearer) {
  test::ApiNode api;
  const std::string token = std::exchange(api.token, "");
  const std::string good = "Authorization: Bearer " + token + "\r\n";
  for (const auto& [headers, status] : {std::pair("authorization:bearer   " + token + "  \r\n", 200),
                                        {"Authorization: " + token + "\r\n", 401},
                                        {"Authorization: Basic " + token + "\r\n", 401},
                                        {good + good, 400}})
    EXPECT_EQ(api.ask("GET /api/v1/auth/me", "", headers).status, status) << headers;
}

class KeyRotation : public ::testing::Test {
 protected:
  int rotate() { return api_.ask("POST /api/v1/keys/rotate").status; }
  picojson::array published() {
    return api_.ask("GET /.well-known/jwks.json").json().get("keys").get<picojson::array>();
  }
  auth::ParsedToken log_in() {
    const std::string body = R"({"email":"u@example.org","password":"correct horse battery"})";
    api_.token = api_.ask("POST /api/v1/auth/login", body).text("access_token");
    return *auth::parse_token(api_.token);
  }

  test::ApiNode api_;
};

TEST_F(KeyRotation, OtherProgramsCheckOldAndNewTokensWithThePublishedKeys) {
  const auth::ParsedToken before = log_in();
  EXPECT_EQ(rotate(), 204);
  const auth::ParsedToken after = log_in();
  EXPECT_NE(after.kid, before.kid);
  EXPECT_EQ(api_.ask("GET /api/v1/auth/me").status, 200);
  std::map<std::string, std::string> keys;
  for (const picojson::value& key : published())
    keys[key.get("kid").to_str()] = json::base64url_decode(key.get("x").to_str()).value();
  for (const auth::ParsedToken& token : {before, after})
    EXPECT_TRUE(auth::verify_token(token, keys.at(token.kid), api_.crypto));
}

TEST_F(KeyRotation, KeysAreLimitedInNumberUntilTheirTokensHaveExpired) {
  for (size_t count = 2; count <= limits::kSigningKeysMax; ++count) {
    EXPECT_EQ(rotate(), 204);
    EXPECT_EQ(published().size(), count);
  }
  EXPECT_EQ(api_.ask("POST /api/v1/keys/rotate").text("code"), "limit_reached");
  api_.node.wall_ahead_ms = 2 * in_ms(limits::kAccessTokenLife) + 60'000;
  api_.node.pass(std::chrono::milliseconds(200));
  (void)log_in();
  EXPECT_EQ(rotate(), 204);
  EXPECT_EQ(published().size(), 2U);
}

}  // namespace
}  // namespace patronus::api::access_tokens_test
