// Keys and watches over HTTP in namespaces that have settings: rights, old revisions, and keys of any bytes.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/api_node.h"

namespace patronus::api::namespace_keys_test {
namespace {

class NamespaceKeys : public ::testing::Test {
 protected:
  NamespaceKeys() {
    api_.write(CreateUserOp{"m", "m@example.org", "M", UserRole::kMember, "password", false});
    api_.write(OpenSessionOp{"of-m", "m", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
    member_ = "Authorization: Bearer " + api_.token_of("m", "of-m", "member") + "\r\n";
  }
  void set(const NamespaceSettings& settings) {
    const BatchStep step{StepKind::kPut, "app", Blob(serialized(settings)), ""};
    ASSERT_EQ(api_.node.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}})->outcome,
              Outcome::kOk);
  }
  void grant(Action access) { set({.is_private = true, .grants = {{Grantee::kUser, "m", access}}}); }
  // Returns the revision.
  std::string put(const std::string& key, const std::string& value = "x") {
    return api_.ask("PUT /api/v1/state/app/" + key, value).text("mod_revision");
  }
  test::ApiAnswer get(const std::string& rest, const std::string& headers = "") {
    return api_.ask("GET /api/v1/state/app" + rest, "", headers);
  }
  static bool has(const std::string& text, const std::string& part) { return text.contains(part); }

  test::ApiNode api_;
  std::string member_;  // a header
};

TEST_F(NamespaceKeys, AGrantGivesAMemberKeysLocksAndLeases) {
  put("k");
  const auto statuses = [&] {
    std::string all = std::to_string(get("/k", member_).status);
    for (const auto& [line, body] : {std::pair{"PUT /api/v1/state/app/k", "x"},
                                     {"POST /api/v1/leases", R"({"ttl_seconds":5})"},
                                     {"GET /api/v1/locks/app", ""},
                                     {"GET /api/v1/state/other", ""}})
      all += " " + std::to_string(api_.ask(line, body, member_).status);
    return all;
  };
  EXPECT_EQ(statuses(), "403 403 403 403 403");
  grant(Action::kRead);
  EXPECT_EQ(statuses(), "200 403 403 200 403");
  EXPECT_TRUE(
      has(api_.ask("PUT /api/v1/state/app/k", "x", member_).text("detail"), "do not have write access"));
  grant(Action::kWrite);
  EXPECT_EQ(statuses(), "200 200 201 200 403");
}

TEST_F(NamespaceKeys, AReadIsJudgedByTheStateThatAnswersIt) {
  grant(Action::kRead);
  const ConnId conn = api_.send("GET /api/v1/state/app/k", "", member_);
  set({.is_private = true});
  (void)api_.node.write(PutOp{"app", "k", Blob("secret"), "a/b", {}});
  EXPECT_EQ(api_.answer(conn).outcome(), "403 forbidden");
}

TEST_F(NamespaceKeys, AGrantCountsThatTheNodeLearnsOfWhileItCatchesUp) {
  const ConnId conn = api_.send("GET /api/v1/state/app", "", member_);
  grant(Action::kRead);
  EXPECT_EQ(api_.answer(conn).outcome(), "200");
  const ConnId without_body = api_.send("DELETE /api/v1/state/app/k", "", member_);
  grant(Action::kWrite);
  EXPECT_EQ(api_.answer(without_body).outcome(), "404 key_not_found");
}

TEST_F(NamespaceKeys, SoDoesAGrantForTheNamespaceOfALock) {
  ASSERT_EQ(api_.ask("PUT /api/v1/namespaces/own", R"({"grants":[{"user":"m","access":"write"}]})").status,
            201);
  const ConnId conn = api_.send("DELETE /api/v1/state/own/k?lock=app/job&fencing_token=1", "", member_);
  grant(Action::kRead);
  EXPECT_EQ(api_.answer(conn).outcome(), "412 lock_not_held");
}

TEST(NamespaceRights, ANodeCatchesUpBeforeItRefuses) {
  test::ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "password", false});
  api.write(OpenSessionOp{"of-v", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  api.token = api.token_of("v", "of-v", "viewer");
  const ConnId conn = api.send("DELETE /api/v1/state/app/k");
  UpdateUserOp promotion;
  promotion.id = "v";
  promotion.role = UserRole::kOperator;
  api.write(promotion);
  EXPECT_EQ(api.answer(conn).outcome(), "404 key_not_found");
}

TEST(NamespaceRights, AReaderWhoLosesRoleAndSessionAtOnceMustLogIn) {
  test::ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "password", false});
  api.write(OpenSessionOp{"of-v", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  api.token = api.token_of("v", "of-v", "viewer");
  const ConnId conn = api.send("GET /api/v1/state/app/k");
  UpdateUserOp reset;
  reset.id = "v";
  reset.role = UserRole::kMember;
  reset.password = "another";
  api.write(reset);
  EXPECT_EQ(api.answer(conn).status, 401);
}

TEST_F(NamespaceKeys, AWatchSendsNothingOnceItsGrantIsGone) {
  grant(Action::kRead);
  const ConnId conn = api_.send("GET /api/v1/state/app/watch", "", member_);
  put("before");
  EXPECT_TRUE(has(api_.output(conn), "before"));
  set({.is_private = true});
  put("after");
  EXPECT_EQ(api_.output(conn), "0\r\n\r\n");
}

TEST_F(NamespaceKeys, AClearEndsOnlyItsOwnWatches) {
  put("k");
  const ConnId own = api_.send("GET /api/v1/state/app/watch?prefix=unused");
  const ConnId other = api_.send("GET /api/v1/state/other/watch");
  (void)api_.output(other);
  (void)api_.node.write(ClearOp{"app"});
  EXPECT_TRUE(has(api_.output(own), "event: compacted"));
  EXPECT_EQ(api_.output(other), "");
}

TEST_F(NamespaceKeys, AnOldRevisionIsReadAsItWas) {
  put("a", "one");
  const std::string then = put("b", "two");
  put("a", "changed");
  put("aa", "new");
  (void)api_.ask("DELETE /api/v1/state/app/b");
  EXPECT_EQ(get("/a?revision=" + then).body, "one");
  EXPECT_EQ(get("/b?revision=" + then).header("ETag"), "\"" + then + "\"");
  EXPECT_EQ(get("/aa?revision=" + then).outcome(), "404 key_not_found");
  const test::ApiAnswer first = get("?limit=1&revision=" + then);
  EXPECT_EQ(first.text("revision"), then);
  EXPECT_TRUE(has(first.body, R"("value":"one")"));
  const test::ApiAnswer second = get("?limit=1&revision=" + then + "&cursor=" + first.text("cursor"));
  EXPECT_TRUE(has(second.body, R"("value":"two")") && has(second.body, R"("cursor":null)")) << second.body;
  for (const std::string path : {"", "/a"}) {
    EXPECT_EQ(get(path + "?revision=0").outcome(), "400 bad_parameter");
    EXPECT_EQ(get(path + "?revision=99999").outcome(), "400 future_revision");
  }
  set({.history_bytes = 0});
  for (const std::string path : {"", "/a"})
    EXPECT_EQ(get(path + "?revision=" + then).outcome(), "410 compacted");
}

TEST_F(NamespaceKeys, AFullNamespaceIsNamed) {
  set({.quota_bytes = 100});
  const test::ApiAnswer answer = api_.ask("PUT /api/v1/state/app/k", "x");
  EXPECT_EQ(answer.outcome(), "507 quota_exceeded");
  EXPECT_TRUE(has(answer.text("detail"), "namespace app would exceed its quota of 100 bytes"));
}

TEST_F(NamespaceKeys, AKeyThatIsNoTextIsInBase64) {
  const ConnId conn = api_.send("GET /api/v1/state/app/watch");
  (void)api_.output(conn);
  const auto batch = [&](const std::string& step) {
    return api_.ask("POST /api/v1/state/app/batch", R"({"then":[)" + step + "]}");
  };
  const std::string name = R"("key_base64":"/wA=")";
  EXPECT_TRUE(has(batch(R"({"op":"put","value":"v",)" + name + "}").body, name));
  EXPECT_TRUE(has(get("").body, name));
  EXPECT_TRUE(has(api_.output(conn), name));
  EXPECT_EQ(batch(R"({"op":"get","key":"k",)" + name + "}").outcome(), "422 invalid_batch");
  EXPECT_TRUE(has(batch(R"({"op":"delete",)" + name + "}").body, R"("deleted":1)"));
}

}  // namespace
}  // namespace patronus::api::namespace_keys_test
