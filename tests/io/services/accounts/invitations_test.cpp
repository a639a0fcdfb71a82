// What the simulator's model leaves out of invitations: their end, wrong links, and what is stored.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "tests/io/services/api_node.h"

namespace patronus::api::invitations_test {
namespace {

using test::ApiAnswer;

constexpr const char* kAccept = "POST /api/v1/auth/invitation";

class Invitations : public ::testing::Test {
 protected:
  ApiAnswer invite(const std::string& more = "") {
    return api_.ask("POST /api/v1/users/invitations",
                    R"({"email":"Ann@example.org","name":"Ann","role":"operator")" + more + "}");
  }
  static std::string acceptance(const std::string& token, const std::string& password = "seven grey herons") {
    return R"({"token":")" + token + R"(","password":")" + password + "\"}";
  }
  int log_in(const std::string& password) {
    return api_
        .ask("POST /api/v1/auth/login", R"({"email":"ann@example.org","password":")" + password + "\"}")
        .status;
  }

  test::ApiNode api_;
};

TEST_F(Invitations, OfTwoRequestsAtOnceOneSetsThePassword) {
  const std::string token = invite().text("token");
  const ConnId first = api_.send(kAccept, acceptance(token));
  const ConnId second = api_.send(kAccept, acceptance(token, "eight white storks"));
  EXPECT_EQ(api_.answer(first).status, 200);
  EXPECT_EQ(api_.answer(second).outcome(), "401 unauthorized");
  EXPECT_EQ(log_in("eight white storks"), 401);
  EXPECT_EQ(log_in("seven grey herons"), 200);
}

TEST_F(Invitations, OnlyTheWholeLinkWorksAndAWeakPasswordDoesNotUseItUp) {
  const std::string token = invite().text("token");
  const std::string secret = token.substr(token.find('.'));
  for (const std::string& wrong : {std::string(), token.substr(0, token.size() - 1), token + "A",
                                   "u" + secret, token.substr(0, token.find('.')), std::string("u")})
    EXPECT_EQ(api_.ask(kAccept, acceptance(wrong)).status, 401) << wrong;
  EXPECT_EQ(api_.ask(kAccept, acceptance(token, "short")).outcome(), "422 invalid_fields");
  EXPECT_EQ(api_.ask(kAccept, acceptance(" " + token + " ")).status, 200);
}

TEST_F(Invitations, ALinkExpires) {
  EXPECT_EQ(invite(R"(,"ttl_seconds":2592001)").status, 422);
  const ApiAnswer made = invite(R"(,"ttl_seconds":2)");
  EXPECT_EQ(made.json().get("user").get("invited_until").to_str(), made.text("expires_at"));
  for (int i = 0; i < 20; ++i) api_.node.pass(std::chrono::milliseconds(100));
  EXPECT_EQ(api_.ask(kAccept, acceptance(made.text("token"))).text("detail"),
            "this link has expired; ask an administrator for a new one");
}

TEST_F(Invitations, WhatIsStoredIsNeitherALinkNorAPassword) {
  const std::string token = invite().text("token");
  const User user = *(*api_.node).store().accounts().user_by_email("ann@example.org");
  EXPECT_EQ(user.password.find(token.substr(token.find('.') + 1)), std::string::npos);
  EXPECT_EQ(log_in(user.password), 401);
  const std::string hash = user.password.substr(user.password.rfind('$') + 1);
  EXPECT_EQ(api_.ask(kAccept, acceptance(user.id + "." + hash)).status, 401);
}

TEST_F(Invitations, AnAdministratorKeepsTheOwnPasswordAndSession) {
  EXPECT_EQ(api_.ask("POST /api/v1/users/u/invitation").outcome(), "409 own_account");
  api_.write(OpenSessionOp{"other", "u", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  EXPECT_EQ(api_.ask("DELETE /api/v1/users/u/sessions").text("sessions_ended"), "1");
  EXPECT_EQ(api_.ask("GET /api/v1/auth/me").status, 200);
}

TEST_F(Invitations, AnInvitedAdministratorDoesNotReplaceTheLastOne) {
  const std::string token =
      api_.ask("POST /api/v1/users/invitations", R"({"email":"ann@example.org","name":"Ann","role":"admin"})")
          .text("token");
  const std::string program = api_.ask("POST /api/v1/tokens", R"({"name":"t","role":"admin"})").text("token");
  EXPECT_EQ(
      api_.ask("POST /api/v1/users/u/invitation", "", "Authorization: Bearer " + program + "\r\n").outcome(),
      "409 last_admin");
  for (const char* change : {R"({"role":"viewer"})", R"({"disabled":true})"})
    EXPECT_EQ(api_.ask("PUT /api/v1/users/u", change).outcome(), "409 last_admin");
  EXPECT_EQ(api_.ask("DELETE /api/v1/users/u").outcome(), "409 last_admin");
  ASSERT_EQ(api_.ask(kAccept, acceptance(token)).status, 200);
  EXPECT_EQ(api_.ask("DELETE /api/v1/users/u").status, 204);
}

}  // namespace
}  // namespace patronus::api::invitations_test
