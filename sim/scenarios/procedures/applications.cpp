// Trials about logins at other applications, whose load balancers ask any node.
#include <algorithm>
#include <string>
#include <vector>

#include "io/base/json/members.h"
#include "sim/scenarios/procedures/people.h"

namespace patronus::sim {

namespace {

constexpr const char* kCheckPath = "/api/v1/auth/check?client=192.0.2.1";
const std::string kApplication = "https://" + std::string(kSimApplication);

class ApplicationTrials final : public PeopleTrials {
 public:
  using PeopleTrials::PeopleTrials;
  std::vector<Trial> all() override;

 private:
  void a_login_code_works_once();

  // What a load balancer sends with a request of a browser that has these cookies.
  static std::string from_browser(const std::string& cookies) {
    return "X-Forwarded-Host: " + std::string(kSimApplication) +
           "\r\nX-Forwarded-Uri: /page?x=1\r\nAccept: text/html\r\n" +
           (cookies.empty() ? "" : with_cookies(cookies));
  }
  // Uses a code at all nodes at the same time. Returns the application's cookie.
  std::string exchange_everywhere(const std::string& path, const std::string& attempt);
};

}  // namespace

std::vector<Trials::Trial> ApplicationTrials::all() {
  return {{"a login code works once", true, [this] { a_login_code_works_once(); }}};
}

std::unique_ptr<Trials> application_trials(Examination& shared) {
  return std::make_unique<ApplicationTrials>(shared);
}

std::string ApplicationTrials::exchange_everywhere(const std::string& path, const std::string& attempt) {
  const std::vector<HttpAnswer> answers = request_everywhere({0, "GET", path, "", "", from_browser(attempt)});
  std::string cookie;
  for (const HttpAnswer& answer : answers) {
    // A node may be busy.
    if (answer.status != 302 && answer.status != 403) throw GiveUp{};
    if (answer.status == 403) continue;
    if (!cookie.empty()) fail("two nodes accept the same login code");
    if (text_between(answer.headers, "Location: ", "\r\n") != kApplication + "/page?x=1")
      fail("a login leads to another page: " + answer.headers);
    cookie = "__Host-patronus_app=" + text_between(answer.headers, "__Host-patronus_app=", ";");
  }
  if (cookie.empty()) fail("no node accepts a new login code");
  return cookie;
}

// The application's cookie is valid on every node, until the session ends.
void ApplicationTrials::a_login_code_works_once() {
  const User user = make_user(any(), "viewer");
  const Visit one = visit(any(), user);
  const HttpAnswer begun = request({any(), "GET", kCheckPath, "", "", from_browser("")});
  expect(begun, 401, "a visitor of an application");
  const std::string attempt =
      "__Host-patronus_login=" + text_between(begun.headers, "__Host-patronus_login=", ";");
  const std::string challenge = text_between(begun.headers, "/#/return/", "/");
  const std::string page = R"({"url":")" + kApplication + R"(/page?x=1","challenge":")" + challenge + "\"}";
  const HttpAnswer made = request({any(), "POST", "/api/v1/auth/login-codes", one.token, page, ""});
  expect(made, 200, "making a login code");
  const std::string location = json::text_of(read(made), "location");
  if (!location.starts_with(kApplication + "/")) fail("a login code is sent to " + location);
  const std::string cookie = exchange_everywhere(location.substr(kApplication.size()), attempt);

  const Question check{0, "GET", kCheckPath, "", "", from_browser(cookie)};
  for (const HttpAnswer& answer : request_everywhere(check)) {
    expect(answer, 200, "a user who has logged in to an application");
    if (text_between(answer.headers, "Remote-User: ", "\r\n") != user.id)
      fail("an application takes " + user.id + " for another user: " + answer.headers);
  }
  expect(request({any(), "POST", "/api/v1/auth/logout", one.token, "", ""}), 204, "a logout");
  pass_until_known();
  for (const HttpAnswer& answer : request_everywhere(check))
    expect(answer, 401, "an application's cookie after the logout");
  delete_user(user.id);
}

}  // namespace patronus::sim
