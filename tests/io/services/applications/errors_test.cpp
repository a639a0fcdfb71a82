// The recent errors of applications, and the findings that follow from what clients experience.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "io/contract/applications/activity.h"
#include "io/contract/codec.h"
#include "io/contract/findings/findings.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::errors_test {
namespace {

using namespace std::chrono_literals;

class ApplicationErrors : public ::testing::Test {
 protected:
  std::string add(const std::string& name, const std::string& more = {}) {
    return api_.ask("POST /api/v1/applications", R"({"etcd":true,"name":")" + name + "\"" + more + "}")
        .text("token");
  }
  static std::string bearer(const std::string& token) { return "Authorization: Bearer " + token + "\r\n"; }
  int put(const std::string& token, const std::string& path, size_t bytes = 1) {
    return api_.ask("PUT /api/v1/state/" + path, std::string(bytes, 'v'), bearer(token)).status;
  }
  std::vector<contract::RecentError> errors(const std::string& query = {}, const std::string& headers = {}) {
    const test::ApiAnswer response = api_.ask("GET /api/v1/activity/errors" + query, "", headers);
    EXPECT_EQ(response.status, 200) << response.body;
    return contract::from_json<contract::RecentErrors>(response.body).items;
  }
  bool finds(const std::string& code) {
    const auto list =
        contract::from_json<findings::FindingList>(api_.ask("GET /api/v1/cluster/findings").body);
    return std::ranges::contains(list.findings, code, &findings::Finding::code);
  }
  void rotate(int overlap_seconds) {
    const std::string body = R"({"overlap_seconds":)" + std::to_string(overlap_seconds) + "}";
    ASSERT_EQ(api_.ask("POST /api/v1/applications/shop/rotate", body).status, 201);
  }

  test::ApiNode api_;
  std::string shop_ = add("shop", R"(,"quota_bytes":1048576)");
  std::string blog_ = add("blog");
};

TEST_F(ApplicationErrors, AreListedForThoseWhoMaySeeTheApplication) {
  ASSERT_EQ(put(shop_, "blog/k"), 403);
  ASSERT_EQ(api_.ask("POST /v3/kv/range", R"({"key":"YQ==","revision":"99999"})", bearer(blog_)).status, 400);
  EXPECT_EQ(errors().size(), 2U);
  for (const auto& own : {errors("?application=blog"), errors("", bearer(blog_))}) {
    ASSERT_EQ(own.size(), 1U);
    EXPECT_EQ(own[0].protocol + " " + own[0].code + " " + own[0].address, "etcd out_of_range 192.0.2.7");
  }
  EXPECT_EQ(api_.ask("GET /api/v1/activity/errors?application=shop", "", bearer(blog_)).status, 403);
  EXPECT_EQ(api_.ask("GET /api/v1/activity/errors?application=none").status, 404);
}

TEST_F(ApplicationErrors, IncludeALostLeaseAndAWatchThatHasMissedChanges) {
  const auto post = [&](const std::string& path, const std::string& body) {
    return api_.ask("POST /v3/" + path, body, bearer(blog_));
  };
  ASSERT_EQ(post("kv/put", R"({"key":"YQ==","lease":"7"})").status, 404);
  EXPECT_EQ(errors().at(0).code, "lease_not_found");
  for (int i = 0; i < 2; ++i) ASSERT_EQ(post("kv/put", R"({"key":"YQ=="})").status, 200);
  const std::string revision = std::to_string((*api_.node).store().applied().value);
  ASSERT_EQ(post("kv/compaction", R"({"revision":")" + revision + "\"}").status, 200);
  (void)post("watch", R"({"create_request":{"key":"YQ==","start_revision":"1"}})");
  EXPECT_TRUE(std::ranges::contains(errors(), "compacted", &contract::RecentError::code));
}

TEST_F(ApplicationErrors, AReplacedTokenThatIsStillTriedIsAFinding) {
  rotate(1);
  api_.pass(2s);
  ASSERT_EQ(put(shop_, "shop/k"), 401);
  EXPECT_FALSE(finds("old_token")) << "one attempt is a check";
  for (int i = 1; i < 40; ++i) ASSERT_EQ(put(shop_, "shop/k"), 401);
  EXPECT_TRUE(finds("old_token"));
  EXPECT_EQ(errors().at(0).count, 40U);
  const auto activity = contract::from_json<contract::ApplicationActivity>(
      api_.ask("GET /api/v1/applications/shop/activity").body);
  EXPECT_EQ(activity.recent.errors, 40U);
}

TEST_F(ApplicationErrors, ADeletedTokenIsRecognisedUntilItsApplicationIsRemoved) {
  rotate(0);
  for (int i = 0; i < 3; ++i) ASSERT_EQ(put(shop_, "shop/k"), 401);
  EXPECT_TRUE(finds("old_token"));
  ASSERT_EQ(api_.ask("DELETE /api/v1/applications/shop").status, 200);
  EXPECT_FALSE(finds("old_token"));
}

TEST_F(ApplicationErrors, AStrangerDisplacesNothingAndRaisesNoAlarm) {
  ASSERT_EQ(put(shop_, "blog/k"), 403);
  api_.token.swap(blog_);
  for (int host = 1; host < 100; ++host) {
    api_.remote.ip = "198.51.100." + std::to_string(host);
    ASSERT_EQ(api_.ask("POST /v3/auth/authenticate", R"({"name":"shop","password":"patronus_guess"})").status,
              400);
  }
  api_.token.swap(blog_);
  const std::vector<contract::RecentError> all = errors("?application=shop");
  ASSERT_EQ(all.size(), 1 + limits::kRefusedLoginsKept);
  EXPECT_EQ(all.front().code, "forbidden");
  EXPECT_TRUE(all.back().unverified);
  EXPECT_FALSE(finds("old_token"));
}

TEST_F(ApplicationErrors, ALargeWriteThatIsRefusedIsAFindingUntilTheQuotaIsRaised) {
  for (const char* key : {"shop/a", "shop/b"}) ASSERT_EQ(put(shop_, key, 400'000), 201);
  EXPECT_FALSE(finds("writes_refused"));
  ASSERT_EQ(put(shop_, "shop/c", 400'000), 507);
  api_.pass(limits::kRefusalShownMin);
  EXPECT_TRUE(finds("writes_refused"));
  EXPECT_FALSE(finds("application_fills")) << "it is at 76 %";
  ASSERT_EQ(api_.ask("PUT /api/v1/applications/shop", R"({"quota_bytes":2097152})").status, 200);
  EXPECT_FALSE(finds("writes_refused"));
}

}  // namespace
}  // namespace patronus::api::errors_test
