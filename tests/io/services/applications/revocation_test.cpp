// Personal tokens, and what a load balancer learns about connections that are open.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/base/json/base64.h"
#include "tests/io/services/applications/wiki.h"
#include "tests/mutant_guard.h"

namespace patronus::api::revocation_test {
namespace {

using test::ApiAnswer;
using PersonalTokens = test::HostRulesTest;

std::string basic(const std::string& pair) {
  return "Authorization: Basic " + json::base64_encode(pair) + "\r\n";
}

TEST_F(PersonalTokens, StandForTheirUserAndNeverReachTheApplication) {
  const std::string token = personal_token().text("token");
  for (const std::string& headers : {bearer(token), basic("anybody:" + token), basic(token + ":"),
                                     "Authorization: token " + token + "\r\n"}) {
    const ApiAnswer response = open("/help", headers);
    EXPECT_EQ(response.header("Remote-User") + " " + response.header("Remote-Username"), "o o") << headers;
    EXPECT_EQ(response.header("Authorization"), "");
    EXPECT_EQ(api_.ask("GET /api/v1/auth/me", "", headers).status, 401);
  }
  const ApiAnswer damaged = open("/static", basic("o:" + token + "x"));
  EXPECT_EQ(damaged.status, 200);
  EXPECT_EQ(damaged.header("Authorization") + damaged.header("Remote-User"), "");
  EXPECT_EQ(open("/help", cookie() + basic("o:own")).header("Authorization"), "Basic bzpvd24=");
}

TEST_F(PersonalTokens, GitIsAskedForOneAndABrowserIsNot) {
  EXPECT_TRUE(open("/", "User-Agent: git/2.39\r\n").header("WWW-Authenticate").starts_with("Basic "));
  EXPECT_EQ(open("/", "User-Agent: Mozilla/5.0\r\n").header("WWW-Authenticate"), "Bearer");
}

TEST_F(PersonalTokens, FollowTheUsersPresentRights) {
  const std::string token = bearer(personal_token().text("token"));
  EXPECT_EQ(open("/", token).status, 403);
  join("staff");
  EXPECT_EQ(open("/", token).status, 200);
  ASSERT_EQ(as_admin("DELETE /api/v1/groups/staff").status, 204);
  EXPECT_EQ(open("/", token).status, 403);
}

TEST_F(PersonalTokens, AreOnlyForTheirApplicationAndNotForItsSuccessor) {
  ASSERT_EQ(add("git", R"({"host":"git.example.org","rules":[{"path":"/","role":"admin"}]})").status, 201);
  EXPECT_EQ(as_user("POST /api/v1/auth/personal-tokens", R"({"name":"n","applications":["git"]})").status,
            422);
  const std::string token = bearer(personal_token().text("token"));
  ASSERT_EQ(add("shop", R"({"host":"shop.example.org"})").status, 201);
  EXPECT_EQ(api_.ask("GET /api/v1/auth/check?client=192.0.2.1", "",
                     token + "X-Forwarded-Host: shop.example.org\r\n")
                .status,
            403);
  ASSERT_EQ(as_admin("DELETE /api/v1/applications/wiki").status, 200);
  api_.pass(std::chrono::seconds(1));
  ASSERT_EQ(add("wiki", R"({"host":"wiki.example.org"})").status, 201);
  EXPECT_EQ(open("/", token).status, 403);
}

TEST_F(PersonalTokens, ExpireAndThenMakeRoom) {
  const std::string brief = bearer(personal_token(R"(,"ttl_seconds":2)").text("token"));
  for (size_t count = 1; count < limits::kPersonalTokensMax; ++count) ASSERT_EQ(personal_token().status, 201);
  EXPECT_EQ(personal_token().outcome(), "409 too_many_tokens");
  EXPECT_EQ(open("/help", brief).status, 200);
  api_.pass(std::chrono::seconds(3));
  EXPECT_EQ(open("/help", brief).status, 401);
  EXPECT_EQ(personal_token().status, 201);
}

TEST_F(PersonalTokens, OutliveALogoutButNotADisabledAccount) {
  const std::string token = bearer(personal_token().text("token"));
  const auto disable_for_a_moment = [&] {
    for (const std::string value : {"true", "false"})
      as_admin("PUT /api/v1/users/o", R"({"disabled":)" + value + "}");
    return open("/help", token).status;
  };
  ASSERT_EQ(as_user("POST /api/v1/auth/logout").status, 204);
  EXPECT_EQ(open("/help", token).status, 200);
  {
    const test::MutantGuard guard("kKeepPersonalTokens");
    EXPECT_EQ(disable_for_a_moment(), 200);
  }
  EXPECT_EQ(disable_for_a_moment(), 401);
}

class Recheck : public test::HostRulesTest {
 protected:
  Recheck() { api_.remote.ip = "127.0.0.1"; }

  void connect(const std::string& path, const std::string& headers) {
    const ApiAnswer admitted = open(path, headers);
    ASSERT_EQ(admitted.status, 200) << admitted.body;
    lines_ += admitted.header("X-Patronus-Pass") + " wiki.example.org GET 192.0.2.1 routed - " + path + "\n";
  }
  ApiAnswer ask(const std::string& headers = {}) {
    return api_.ask("POST /_patronus/recheck", lines_, "Content-Type: text/plain\r\n" + headers);
  }
  std::string refused() { return ask().json().get("refused").serialize(); }

  std::string lines_;
};

TEST_F(Recheck, NamesExactlyTheConnectionsThatHaveLostTheirRight) {
  join("staff");
  const ApiAnswer personal = personal_token();
  const ApiAnswer program =
      as_admin("POST /api/v1/tokens", R"({"name":"t","role":"viewer","hosts":["wiki.example.org"]})");
  connect("/", cookie());
  connect("/help", bearer(personal.text("token")));
  connect("/help", bearer(program.text("token")));
  connect("/help", cookie());
  connect("/static", "");
  lines_ += "nonsense\nlater:kind wiki.example.org GET - - - /\n";
  EXPECT_EQ(refused(), "[]");
  as_admin("DELETE /api/v1/groups/staff");
  EXPECT_EQ(refused(), "[1]");
  as_admin("DELETE /api/v1/auth/personal-tokens/" + personal.text("id"));
  EXPECT_EQ(refused(), "[1,2]");
  as_admin("DELETE /api/v1/tokens/" + program.text("id"));
  EXPECT_EQ(refused(), "[1,2,3]");
  as_admin("PUT /api/v1/users/o", R"({"disabled":true})");
  EXPECT_EQ(refused(), "[1,2,3,4]");
  as_admin("DELETE /api/v1/applications/wiki");
  EXPECT_EQ(refused(), "[1,2,3,4,5]");
}

TEST_F(Recheck, IsOnlyForATrustedProxyItself) {
  connect("/help", cookie());
  EXPECT_EQ(ask("X-Forwarded-For: 127.0.0.1\r\n").outcome(), "403 forbidden");
  api_.remote.ip = "192.0.2.7";
  EXPECT_EQ(ask().outcome(), "403 untrusted_balancer");
}

}  // namespace
}  // namespace patronus::api::revocation_test
