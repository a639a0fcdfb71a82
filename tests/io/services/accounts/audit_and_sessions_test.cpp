// Searches of the audit log, the grace of a replaced refresh cookie, and a user's limit of sessions.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/json/members.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::audit_and_sessions_test {
namespace {

using test::ApiNode;

void open_session(ApiNode& api, const std::string& id, const std::string& user = "u") {
  api.write(OpenSessionOp{id, user, 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
}

TEST(AuditSearch, FindsTheMatchingRecordsInPagesOfAnySize) {
  ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "p", false});
  for (const char* id : {"v1", "u1", "v2"}) open_session(api, id, std::string(id, 1));
  api.write(EndSessionsOp{"v", "v1", ""});
  const auto objects = [&](const std::string& filter, int limit) {
    std::string found;
    std::string cursor;
    for (int pages = 0; pages < 20 && cursor != "&cursor=-"; ++pages) {
      const picojson::value page =
          api.ask("GET /api/v1/audit?limit=" + std::to_string(limit) + filter + cursor).json();
      for (const picojson::value& item : json::array_of(page, "items"))
        found += json::text_of(item, "object") + " ";
      cursor = "&cursor=" + json::text_of(page, "cursor");
    }
    return found;
  };
  for (const int limit : {1, 2, 1'000}) {
    EXPECT_EQ(objects("", limit), objects("", 100));
    EXPECT_EQ(objects("&user=v", limit), "v1 v2 v1 ");
    EXPECT_EQ(objects("&action=session.open", limit), "v2 u1 v1 s ");
    EXPECT_EQ(objects("&user=v&action=session.open", limit), "v2 v1 ");
  }
  const test::MutantGuard guard("kRepeatLastOfPage");
  EXPECT_NE(objects("&user=v", 2), "v1 v2 v1 ");
}

TEST(AuditSearch, ATokenKeepsItsNameWhenItIsRemovedWithItsCreator) {
  // Before protocol::kExactAudit, only the record of the token's creation has the name.
  for (const bool is_upgraded : {true, false}) {
    ApiNode api({}, true, protocol::kNewest, {},
                is_upgraded ? std::vector<Entry>() : test::LoneNode::held_at_previous());
    api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kAdmin, "p", false});
    open_session(api, "v1", "v");
    const auto bearer = [](const std::string& secret) { return "Authorization: Bearer " + secret + "\r\n"; };
    const test::ApiAnswer token = api.ask("POST /api/v1/tokens", R"({"name":"deploy","role":"admin"})",
                                          bearer(api.token_of("v", "v1", "admin")));
    EXPECT_EQ(
        api.ask("POST /api/v1/groups", R"({"name":"staff","users":[]})", bearer(token.text("token"))).status,
        201);
    EXPECT_EQ(api.ask("DELETE /api/v1/users/v?revoke_tokens=1").status, 204);
    const auto latest = [&](const std::string& action, const char* field) {
      const picojson::value page = api.ask("GET /api/v1/audit?action=" + action).json();
      return json::text_of(json::array_of(page, "items").at(0), field);
    };
    EXPECT_EQ(latest("group.set", "user_name"), "deploy");
    EXPECT_EQ(latest("token.create", "object_name"), "deploy");
  }
}

TEST(SessionLimits, AReplacedCookieGivesTheSameSuccessorUntilItsGraceEnds) {
  ApiNode api;
  api.token.clear();
  const std::string id(22, 'A');
  open_session(api, id);
  const auto refresh_after = [&](Duration time) {
    for (int i = 0; i < 100; ++i) api.node.pass(time / 100);
    return api.ask("POST /api/v1/auth/refresh", "",
                   "Cookie: patronus_refresh=" + auth::make_refresh_token({id, 1}, api.crypto) + "\r\n");
  };
  const std::string successor = auth::make_refresh_token({id, 2}, api.crypto);
  for (const Duration time : {Duration{0}, limits::kRefreshGrace * 9 / 10})
    EXPECT_NE(refresh_after(time).head.find(successor), std::string::npos);
  api.write(TouchSessionsOp{{id}});
  EXPECT_EQ(refresh_after(limits::kRefreshGrace / 5).status, 401);
  EXPECT_FALSE((*api.node).store().accounts().session(id));
}

TEST(SessionLimits, ALoginAtTheLimitEndsAnotherSession) {
  ApiNode api;
  for (size_t i = 1; i < limits::kSessionsPerUserMax; ++i) open_session(api, std::to_string(i));
  const auto listed = [&] {
    return json::array_of(api.ask("GET /api/v1/auth/sessions").json(), "items").size();
  };
  EXPECT_EQ(listed(), limits::kSessionsPerUserMax);
  api.node.pass(std::chrono::milliseconds(5));
  api.write(TouchSessionsOp{{"s"}});
  const std::string login = R"({"email":"u@example.org","password":"correct horse battery"})";
  EXPECT_EQ(api.ask("POST /api/v1/auth/login", login).status, 200);
  EXPECT_EQ(listed(), limits::kSessionsPerUserMax);
}

}  // namespace
}  // namespace patronus::api::audit_and_sessions_test
