// Logins at other applications: what their load balancers are told, and where browsers may be sent.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/base/percent.h"
#include "io/contract/limits.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/http/syntax.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::applications_test {
namespace {

using test::ApiAnswer;
using Headers = std::vector<std::pair<std::string, std::string>>;

constexpr const char* kHost = "app.example.org";
constexpr const char* kUrl = "https://app.example.org/a?b=c";

api::ServiceOptions options() {
  api::ServiceOptions options;
  options.settings.values.public_url = "https://dashboard.example.org";
  options.settings.values.application_hosts = {kHost, "wiki.example.org:8443"};
  return options;
}

class ApplicationsTest : public ::testing::Test {
 protected:
  ApplicationsTest() {
    api_.write(CreateUserOp{"o", "o@example.org", "O", UserRole::kOperator, "stored", false});
    api_.write(OpenSessionOp{sid_, "o", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
    log_in();
  }
  void log_in() { api_.token = api_.token_of("o", sid_, "operator"); }

  ApiAnswer check(const Headers& headers, const std::string& query = {}) {
    return api_.ask("GET /api/v1/auth/check" + query + (query.empty() ? "?" : "&") + "client=192.0.2.1", "",
                    text_of(headers));
  }
  static std::string text_of(const Headers& headers) {
    std::string text;
    for (const auto& [name, value] : headers) text += name + ": " + value + "\r\n";
    return text;
  }
  // Asks to go back to this page.
  ApiAnswer make_code(const std::string& url, const std::string& challenge) {
    log_in();
    return api_.ask("POST /api/v1/auth/login-codes",
                    R"({"challenge":")" + challenge + R"(","url":")" + url + "\"}");
  }
  // Uses the code of the page kUrl.
  ApiAnswer exchange(const std::string& code, const std::string& attempt, const std::string& request_id,
                     const std::string& to = "/a?b=c") {
    return api_.ask("GET /_patronus/login?code=" + code + "&to=" + percent_encoded(to), "",
                    text_of({{"X-Forwarded-Host", kHost},
                             {"X-Request-Id", request_id},
                             {"Cookie", std::string(auth::kAttemptCookie) + "=" + attempt}}));
  }
  std::string new_code() {
    const std::string location = make_code(kUrl, auth::challenge_of(attempt_, api_.crypto)).text("location");
    const size_t begin = location.find("code=") + 5;
    return location.substr(begin, location.find('&') - begin);
  }

  const std::string sid_ = std::string(22, 'A');
  const std::string attempt_ = "B" + std::string(21, 'A');
  test::ApiNode api_{options()};
};

TEST_F(ApplicationsTest, APageRenewsACookieOfThePreviousSecret) {
  const auto status_with = [&](const std::string& cookie, const char* accepts) {
    api_.token.clear();
    return check({{"X-Forwarded-Host", kHost},
                  {"X-Forwarded-Method", "GET"},
                  {"Accept", accepts},
                  {"Cookie", std::string(auth::kApplicationCookie) + "=" + cookie}})
        .status;
  };
  const std::string old_cookie = auth::make_application_cookie(sid_, kHost, api_.crypto);
  EXPECT_EQ(status_with(old_cookie, "text/html"), 200);
  api_.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), (*api_.node).store());
  const SecretRecord record = api_.crypto.switched_to(api_.crypto.fingerprints().back(), {}).value();
  const BatchStep put{StepKind::kPut, std::string(kSecretKey), Blob(serialized(record)), ""};
  ASSERT_EQ(api_.node.write(BatchOp{std::string(kConfigNamespace), {}, {put}, {}}).value().outcome,
            Outcome::kOk);
  api_.crypto.follow((*api_.node).store());
  EXPECT_EQ(status_with(old_cookie, "application/json"), 200);
  EXPECT_EQ(status_with(old_cookie, "text/html"), 401) << "it leads to the login page";
  EXPECT_EQ(status_with(auth::make_application_cookie(sid_, kHost, api_.crypto), "text/html"), 200);
}

TEST_F(ApplicationsTest, TellsWhoIsLoggedIn) {
  const std::string session = auth::make_application_cookie(sid_, kHost, api_.crypto);
  const ApiAnswer response =
      check({{"X-Forwarded-Host", kHost},
             {"Cookie", "theme=dark; " + std::string(auth::kApplicationCookie) + "=" + session},
             {"Authorization", "Basic eA=="}});
  EXPECT_EQ(response.status, 200) << response.body;
  EXPECT_EQ(response.header("Remote-User"), "o");
  EXPECT_EQ(response.header("Remote-Email"), "o@example.org");
  EXPECT_EQ(response.header("Remote-Role"), "operator");
  EXPECT_EQ(response.header("Remote-Name"), "O");
  EXPECT_EQ(response.header("Cookie"), "theme=dark");
  EXPECT_EQ(response.header("Authorization"), "Basic eA==");
}

TEST_F(ApplicationsTest, RequiresARole) {
  EXPECT_EQ(check({}, "?role=operator").status, 200);
  EXPECT_EQ(check({}, "?role=admin").status, 403);
  EXPECT_EQ(check({}, "?role=boss").status, 400);
  api_.token.clear();
  EXPECT_EQ(check({}, "?role=admin").status, 401);
}

TEST_F(ApplicationsTest, TellsAndRequiresGroupsAlsoOfAMember) {
  UpdateUserOp demotion;
  demotion.id = "o";
  demotion.role = UserRole::kMember;
  api_.write(demotion);
  EXPECT_EQ(check({}).header("Remote-Role"), "member");
  EXPECT_EQ(check({}).head.find("Remote-Groups"), std::string::npos);
  EXPECT_EQ(check({}, "?role=viewer").status, 403);
  EXPECT_EQ(check({}, "?group=shop").status, 403);
  const std::string admin = "Authorization: Bearer " + api_.token_of("u", "s", "admin") + "\r\n";
  for (const std::string group : {"shop", "all"})
    ASSERT_EQ(api_.ask("PUT /api/v1/groups/" + group, R"({"users":["o"]})", admin).status, 201);
  EXPECT_EQ(check({}, "?role=member&group=shop").header("Remote-Groups"), "all,shop");
  EXPECT_EQ(api_.ask("GET /api/v1/auth/check?group=shop", "", admin).status, 403);
  for (const char* query : {"?group=", "?group=all,shop"}) EXPECT_EQ(check({}, query).status, 400) << query;
  EXPECT_EQ(exchange(new_code(), attempt_, "1").status, 302);
}

TEST_F(ApplicationsTest, RefusesHeadersThatPassForItsOwn) {
  for (const char* name : {"Remote_User", "Remote.User", "Remote-Groups"})
    EXPECT_EQ(check({{name, "root"}}).status, 403) << name;
  for (const char* name : {"Remote-User", "Remoteness", "X-Remote-User"})
    EXPECT_EQ(check({{name, "root"}}).status, 200) << name;
}

// The load balancer chooses the role by the path, so the application must not read the path as another one.
TEST_F(ApplicationsTest, RefusesAmbiguousPaths) {
  for (const char* uri : {"/x/../admin", "/x/..", "/.", "/%2e%2E/admin", "/x%2f..%2fadmin", "/x/..;a/admin",
                          "/;x/admin", "/x\\..\\admin", "//admin", "//x/admin", "/\\x/admin"})
    EXPECT_EQ(check({{"X-Forwarded-Uri", uri}}).status, 403) << uri;
  for (const char* uri : {"/", "*", "/a//b", "/a.b/...", "/.well-known/x", "/map;v=2/x", "/;jsessionid=1",
                          "/100%", "/x?to=/../admin"})
    EXPECT_EQ(check({{"X-Forwarded-Uri", uri}}).status, 200) << uri;
}

// A page of another application in the domain gets the user's cookie sent, too.
TEST_F(ApplicationsTest, RefusesRequestsOfOtherHostsPages) {
  const std::string cookie =
      std::string(auth::kApplicationCookie) + "=" + auth::make_application_cookie(sid_, kHost, api_.crypto);
  const auto status = [&](Headers headers) {
    headers.emplace_back("X-Forwarded-Host", kHost);
    return check(headers).status;
  };
  EXPECT_EQ(status({{"Origin", "https://evil.example.org"}}), 200) << "no browser sends a token by itself";
  api_.token.clear();
  EXPECT_EQ(status({{"Cookie", cookie}}), 200);
  EXPECT_EQ(status({{"Cookie", cookie}, {"Origin", "https://app.example.org"}}), 200);
  EXPECT_EQ(status({{"Cookie", cookie}, {"Origin", "null"}, {"Sec-Fetch-Site", "same-origin"}}), 200);
  EXPECT_EQ(status({{"Cookie", cookie}, {"Sec-Fetch-Site", "same-site"}}), 200) << "it follows a link";
  EXPECT_EQ(status({{"Cookie", cookie}, {"Origin", "https://evil.example.org"}}), 403);
  EXPECT_EQ(status({{"Cookie", cookie}, {"Origin", "https://x"}, {"Sec-Fetch-Site", "same-site"}}), 403);
}

TEST_F(ApplicationsTest, OnlyBrowsersBeginALogin) {
  api_.token.clear();
  const Headers page{{"x-forwarded-host", "App.Example.Org:443"},
                     {"x-forwarded-uri", "/a?b=c"},
                     {"accept", "text/html, */*"}};
  const ApiAnswer begun = check(page);
  EXPECT_EQ(begun.status, 401);
  EXPECT_TRUE(begun.header("Set-Cookie").starts_with(auth::kAttemptCookie));
  const std::string location = begun.header("Location");
  EXPECT_TRUE(location.starts_with("https://dashboard.example.org/#/return/")) << location;
  EXPECT_TRUE(location.ends_with("/https://app.example.org/a?b=c")) << location;

  Headers post = page;
  post.push_back({"x-forwarded-method", "POST"});
  EXPECT_TRUE(check(post).header("Location").ends_with("app.example.org/"));

  Headers script = page;
  script.back().second = "*/*";
  Headers twice = page;
  twice.push_back({"x-forwarded-host", "evil.example"});
  Headers elsewhere = page;
  elsewhere.front().second = "evil.example";
  for (const Headers& headers : {script, twice, elsewhere, Headers{}}) {
    const ApiAnswer response = check(headers);
    EXPECT_EQ(response.status, 401);
    EXPECT_EQ(response.header("Location"), "https://dashboard.example.org/");
    EXPECT_EQ(response.header("Set-Cookie"), "");
  }
}

TEST_F(ApplicationsTest, RedirectsOnlyToApplications) {
  const std::string challenge = auth::challenge_of(attempt_, api_.crypto);
  for (const char* url : {kUrl, "https://app.example.org/", "https://wiki.example.org:8443/x",
                          "https://app.example.org//evil.example"})
    EXPECT_EQ(make_code(url, challenge).status, 200) << url;
  for (const char* url :
       {"https://evil.example/", "http://app.example.org/", "https://app.example.org", "//app.example.org/",
        "https://app.example.org@evil.example/", "https://app.example.org.evil.example/",
        "https://app.example.org:8443/", "https://wiki.example.org/", "https://app.example.org/ x",
        "javascript:alert(1)//https://app.example.org/"})
    EXPECT_EQ(make_code(url, challenge).status, 422) << url;
  EXPECT_EQ(make_code(kUrl, "x").status, 422);
  // The browser's request would be too long to use up the code.
  EXPECT_EQ(make_code(kUrl + std::string(limits::kReturnPathBytesMax, '/'), challenge).status, 422);
}

TEST_F(ApplicationsTest, ACodeWorksOnce) {
  const std::string code = new_code();
  const ApiAnswer first = exchange(code, attempt_, "1");
  EXPECT_EQ(first.status, 302);
  EXPECT_EQ(first.header("Location"), kUrl);
  EXPECT_TRUE(first.header("Set-Cookie").starts_with(auth::kApplicationCookie));
  EXPECT_EQ(exchange(code, attempt_, "2").status, 403);
  EXPECT_EQ(exchange(code, attempt_, "1").status, 302) << "a load balancer repeats a request whose node died";
  const test::MutantGuard guard("kUseCodesTwice");
  EXPECT_EQ(exchange(code, attempt_, "2").status, 302);
}

// An attacker who began the login and sent its link to the user could find the code in a log.
TEST_F(ApplicationsTest, AnotherBrowserUsesUpACode) {
  for (const std::string& other : {"C" + std::string(21, 'A'), std::string()}) {
    const std::string code = new_code();
    const ApiAnswer refused = exchange(code, other, "1");
    EXPECT_EQ(refused.status, other.empty() ? 403 : 302) << "it may be a tab that another has overtaken";
    EXPECT_EQ(refused.header("Set-Cookie"), "");
    EXPECT_EQ(exchange(code, attempt_, "2").status, 403);
    EXPECT_EQ(exchange(code, attempt_, "1").status, 403) << "the attacker may know the request's id";
  }
  const std::string used = new_code();
  EXPECT_EQ(exchange(used, attempt_, "1").status, 302);
  EXPECT_EQ(exchange(used, "", "1").status, 403);
}

TEST_F(ApplicationsTest, ACodeIsForItsPageAndTime) {
  EXPECT_EQ(exchange(new_code(), attempt_, "1", "//evil.example").status, 403);
  EXPECT_EQ(exchange(new_code(), attempt_, "1", "@evil.example/").status, 403);
  const std::string late = new_code();
  // If the process pauses for longer, lease time advances by only one election timeout.
  for (Duration passed{}; passed <= limits::kLoginCodeLife; passed += std::chrono::milliseconds(400))
    api_.node.pass(std::chrono::milliseconds(400));
  EXPECT_EQ(exchange(late, attempt_, "1").status, 403);
  const std::string of_ended = new_code();
  api_.write(EndSessionsOp{"", sid_, ""});
  EXPECT_EQ(exchange(of_ended, attempt_, "1").status, 403);
}

}  // namespace
}  // namespace patronus::api::applications_test
