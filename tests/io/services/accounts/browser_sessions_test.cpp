// A session as a browser has it: its cookies, how it is shown, and what the audit log records about it.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "core/base/limits.h"
#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::browser_sessions_test {
namespace {

using test::ApiAnswer;

constexpr const char* kMe = "GET /api/v1/auth/me";
constexpr const char* kRefresh = "POST /api/v1/auth/refresh";
constexpr const char* kLogout = "POST /api/v1/auth/logout";

// The value of the Set-Cookie header for "patronus_NAME".
std::string cookie_set(const ApiAnswer& response, const std::string& name) {
  const size_t begin = response.head.find(": patronus_" + name + "=");
  if (begin == std::string::npos) return {};
  return response.head.substr(begin + 2, response.head.find('\r', begin) - begin - 2);
}
// The same cookie as a browser sends it.
std::string cookie(const ApiAnswer& response, const std::string& name) {
  const std::string whole = cookie_set(response, name);
  return whole.substr(0, whole.find(';'));
}
std::string bearer(const ApiAnswer& login) {
  return "Authorization: Bearer " + login.text("access_token") + "\r\n";
}

class BrowserSessions : public ::testing::Test {
 protected:
  ApiAnswer log_in(const std::string& headers = {}) {
    return api_.ask("POST /api/v1/auth/login",
                    R"({"email":"u@example.org","password":"correct horse battery"})", headers);
  }
  ApiAnswer with_cookies(const char* line, const std::string& cookies) {
    return api_.ask(line, "", "Cookie: " + cookies + "\r\n");
  }
  ApiAnswer as_admin(const std::string& line) { return api_.ask(line, "", admin_); }
  // The records since the last call, the latest first.
  std::string new_records() {
    const picojson::value page = as_admin("GET /api/v1/audit").json();
    const picojson::array& items = json::array_of(page, "items");
    std::string text;
    for (size_t i = 0; i + records_ < items.size(); ++i) {
      for (const char* name : {"action", "object", "detail"}) text += json::text_of(items[i], name) + "|";
    }
    records_ = items.size();
    return text;
  }

  test::ApiNode api_;

 private:
  std::string admin_ = "Authorization: Bearer " + std::exchange(api_.token, {}) + "\r\n";
  size_t records_ = 0;
};

// Scripts can't read the cookies, and only requests about sessions carry the cookie that renews one.
TEST_F(BrowserSessions, ALoginAndARefreshSetBothCookies) {
  const ApiAnswer login = log_in();
  const ApiAnswer refresh = with_cookies(kRefresh, cookie(login, "refresh"));
  for (const ApiAnswer& response : {login, refresh}) {
    const std::string life = "; Max-Age=604800; HttpOnly; SameSite=";
    EXPECT_EQ(cookie_set(response, "refresh"),
              cookie(response, "refresh") + "; Path=/api/v1/auth" + life + "Strict; Secure");
    EXPECT_EQ(cookie_set(response, "session"),
              cookie(response, "session") + "; Path=/" + life + "Lax; Secure");
    EXPECT_EQ(response.text("token_type") + " " + response.text("expires_in"), "Bearer 900");
    EXPECT_EQ(api_.ask(kMe, "", bearer(response)).status, 200);
  }
  EXPECT_EQ(refresh.text("session_id"), login.text("session_id"));
  EXPECT_NE(cookie(refresh, "refresh"), cookie(login, "refresh"));
}

TEST_F(BrowserSessions, ALogoutByTokenOrCookieEndsOneSessionAndDeletesItsCookies) {
  for (const bool has_token : {true, false}) {
    const ApiAnswer login = log_in();
    (void)new_records();
    const ApiAnswer logout =
        has_token ? api_.ask(kLogout, "", bearer(login)) : with_cookies(kLogout, cookie(login, "refresh"));
    EXPECT_EQ(logout.status, 204);
    EXPECT_TRUE(
        cookie_set(logout, "refresh").starts_with("patronus_refresh=; Path=/api/v1/auth; Max-Age=0;"));
    EXPECT_TRUE(cookie_set(logout, "session").starts_with("patronus_session=; Path=/; Max-Age=0;"));
    EXPECT_EQ(with_cookies(kMe, cookie(login, "session")).status, 401);
    EXPECT_EQ(new_records(), "session.end|" + login.text("session_id") + "|1 ended|");
  }
  for (const char* line : {kLogout, kRefresh}) EXPECT_EQ(api_.ask(line).status, 401) << line;
}

// Browsers send all cookies of a name, also old ones and those that other sites have planted.
TEST_F(BrowserSessions, OneGoodCookieAmongOthersIsEnough) {
  const ApiAnswer ended = log_in();
  EXPECT_EQ(api_.ask(kLogout, "", bearer(ended)).status, 204);
  for (const auto& [line, name] : {std::pair{kMe, "session"}, {kRefresh, "refresh"}}) {
    for (const bool is_first : {true, false}) {
      const std::string good = cookie(log_in(), name);
      const std::string others =
          cookie(ended, name) + "; patronus_" + name + "=planted; " + good + "x; other=1";
      EXPECT_EQ(with_cookies(line, is_first ? good + "; " + others : others + "; " + good).status, 200)
          << line;
    }
  }
}

TEST_F(BrowserSessions, OfRefreshesOnlyATheftIsRecorded) {
  (void)new_records();
  const ApiAnswer login = log_in();
  const std::string id = login.text("session_id");
  EXPECT_EQ(new_records(), "session.open|" + id + "|from 192.0.2.7|");
  const std::string first = cookie(login, "refresh");
  std::string newest = first;
  for (const std::string& beside : {std::string(), std::string(), "; " + first}) {
    api_.node.pass(std::chrono::milliseconds(100));
    newest = cookie(with_cookies(kRefresh, newest + beside), "refresh");
    EXPECT_NE(newest, "");
  }
  EXPECT_EQ(new_records(), "");
  EXPECT_EQ(with_cookies(kRefresh, first).status, 401);
  EXPECT_TRUE(new_records().starts_with("session.stolen|" + id + "|"));
}

TEST_F(BrowserSessions, ASessionShowsItsBrowserAndLastsAWeek) {
  api_.remote.ip = "127.0.0.1";
  const std::string agent(limits::kSessionAgentBytesMax, 'm');
  const std::string headers = "User-Agent: " + agent +
                              "more\r\nX-Forwarded-For: 198.51.100.1\r\n"
                              "X-Forwarded-For: 203.0.113.5\r\nX-Forwarded-For: 127.0.0.1\r\n";
  const std::string own = bearer(log_in(headers));
  const picojson::value session = api_.ask(kMe, "", own).json().get("session");
  EXPECT_EQ(json::text_of(session, "user_agent"), agent);
  EXPECT_EQ(json::text_of(session, "address"), "203.0.113.5") << "each proxy has added a line";
  EXPECT_EQ(json::text_of(session, "idle_seconds"), "7200");
  const auto time = [&](const char* name) { return parse_time(json::text_of(session, name)).value(); };
  EXPECT_EQ(time("expires_at") - time("created_at"), test::ApiNode::kHourMs * 7 * 24);
  EXPECT_NE(api_.ask("GET /api/v1/auth/sessions", "", own).json().serialize().find(session.serialize()),
            std::string::npos);
  const test::MutantGuard mutant("kLastProxyAlone");
  EXPECT_EQ(json::text_of(api_.ask(kMe, "", bearer(log_in(headers))).json().get("session"), "address"),
            "127.0.0.1");
}

// The key may have been stolen.
TEST_F(BrowserSessions, AReplacedKeySignsNothingAFewSecondsAfterTheRotation) {
  const auth::KeyRing::Signer old = *api_.services().accounts.logins.signer();
  EXPECT_EQ(as_admin("POST /api/v1/keys/rotate").status, 204);
  const picojson::value record = as_admin("GET /api/v1/audit?action=key.rotate&user=u").json().get("items");
  EXPECT_EQ(json::text_of(record.get(0), "object"), api_.services().accounts.logins.signer()->kid);
  const int64_t now = (*api_.node).cluster_stamp(api_.node.now()).wall_ms / 1000;
  for (int i = 0; i < 20; ++i) api_.node.pass(std::chrono::milliseconds(400));
  for (const auto& [issued, status] : {std::pair{now, 200}, {now + 8, 401}}) {
    const auth::Claims claims{test::LoneNode::kCluster.hex(), "u", "s", issued, issued + 900, "admin", 1};
    api_.token = auth::sign_token(claims, old.kid, old.private_key, api_.crypto);
    EXPECT_EQ(api_.ask(kMe).status, status);
  }
}

}  // namespace
}  // namespace patronus::api::browser_sessions_test
