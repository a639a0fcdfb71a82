// What a new token may share with other applications.
#include <gtest/gtest.h>

#include <string>

#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::token_scopes_test {
namespace {

class TokenScopes : public ::testing::Test {
 protected:
  test::ApiAnswer add(const std::string& more) {
    return api_.ask("POST /api/v1/tokens", R"({"name":"t","role":"member")" + more + "}");
  }
  // As an earlier release has stored it. Returns its secret.
  std::string store(const std::string& redis) {
    std::string secret = auth::new_api_token(api_.crypto);
    EXPECT_TRUE(api_.node.write(
        settings_batch(kApiTokenNamespace, auth::api_token_id(secret, api_.crypto),
                       encode(ApiToken{"old", UserRole::kMember, {}, 0, 0, "u", redis}), {})));
    return secret;
  }
  int check(const std::string& token, const std::string& host) {
    return api_
        .ask("GET /api/v1/auth/check?client=192.0.2.1", "",
             "Authorization: Bearer " + token + "\r\nX-Forwarded-Host: " + host + "\r\n")
        .status;
  }
  std::string status_of(const char* field) {
    return api_.ask("GET /api/v1/cluster/status").json().get(field).serialize();
  }

  test::ApiNode api_;
};

TEST_F(TokenScopes, ANameIsNoDatabaseOfAnotherApplication) {
  for (const std::string name : {"team", "team", "team-16", "team-01", "team-0", "shop-15"})
    EXPECT_EQ(add(R"(,"redis_namespace":")" + name + "\"").status, 201) << name;
  for (const std::string name : {"team-1", "shop", "redis-2"})
    EXPECT_EQ(add(R"(,"redis_namespace":")" + name + "\"").outcome(), "409 name_overlaps") << name;
  EXPECT_EQ(add(R"(,"etcd_namespace":"team-2")").outcome(), "409 name_overlaps");
  store("team-1");
  EXPECT_EQ(status_of("overlapping_names"), R"(["team-1 is also Redis database 1 of team"])");
  for (const std::string name : {"team", "team-1"})
    EXPECT_EQ(add(R"(,"redis_namespace":")" + name + "\"").status, 201);
}

TEST_F(TokenScopes, AMembersTokenPassesOnlyAtItsHosts) {
  EXPECT_EQ(check(add("").text("token"), "wiki.example"), 403);
  const std::string token = add(R"(,"hosts":["Wiki.example:443"])").text("token");
  EXPECT_EQ(check(token, "wiki.EXAMPLE"), 200);
  EXPECT_EQ(check(token, "shop.example"), 403);
  EXPECT_EQ(add(R"(,"hosts":["https://wiki.example/"])").status, 422);
  EXPECT_EQ(status_of("tokens_without_hosts"), "null");
  EXPECT_EQ(check(store(""), "shop.example"), 403);
  EXPECT_EQ(status_of("tokens_without_hosts"), R"(["old"])");
}

}  // namespace
}  // namespace patronus::api::token_scopes_test
