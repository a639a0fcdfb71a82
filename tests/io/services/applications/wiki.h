// A node with the web application "wiki", the administrator "u" and the operator "o".
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "io/protocols/auth/application_login.h"
#include "tests/io/services/api_node.h"

namespace patronus::test {

inline constexpr const char* kWiki = "wiki.example.org";
inline const std::string kAtWiki = "X-Forwarded-Host: wiki.example.org\r\n";
inline const std::string kAsksForUpstreams = "X-Patronus-Ask-Upstreams: 1\r\n";

inline api::ServiceOptions with_login_page() {
  api::ServiceOptions options;
  options.settings.values.public_url = "https://dashboard.example.org";
  return options;
}

class HostRulesTest : public ::testing::Test {
 protected:
  explicit HostRulesTest(api::ServiceOptions options = with_login_page()) : api_(std::move(options)) {
    api_.write(CreateUserOp{"o", "o@example.org", "Zoë Übermut", UserRole::kOperator, "stored", false});
    api_.write(OpenSessionOp{sid_, "o", 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
    admin_ = "Authorization: Bearer " + std::exchange(api_.token, "") + "\r\n";
    for (const std::string group : {"staff", "guests"})
      EXPECT_EQ(as_admin("PUT /api/v1/groups/" + group, R"({"users":[]})").status, 201);
    const ApiAnswer added = add("wiki", R"({"host":"wiki.example.org","upstreams":["10.0.0.7:3000","w2:3000"],
      "rules":[{"path":"/","groups":["staff","guests"]},{"path":"/admin","role":"admin","groups":[],"widen":true},
               {"path":"/help","groups":[],"widen":true},
               {"path":"/static","public":true}]})");
    EXPECT_EQ(added.status, 201) << added.body;
  }

  ApiAnswer add(const std::string& name, const std::string& hosts) {
    return api_.ask("POST /api/v1/applications", R"({"name":")" + name + R"(","hosts":[)" + hosts + "]}",
                    admin_);
  }
  void join(const std::string& group) {
    ASSERT_EQ(api_.ask("PUT /api/v1/groups/" + group, R"({"users":["o"]})", admin_).status / 100, 2);
  }
  std::string cookie() {
    return "Cookie: " + std::string(auth::kApplicationCookie) + "=" +
           auth::make_application_cookie(sid_, kWiki, api_.crypto) + "\r\n";
  }
  ApiAnswer open(const std::string& path, const std::string& headers = {}, const std::string& query = {}) {
    const std::string client = query.contains("client=") ? "" : query.empty() ? "?client=" : "&client=";
    return api_.ask("GET /api/v1/auth/check" + query + client, "",
                    kAtWiki + "X-Forwarded-Uri: " + path + "\r\n" + headers);
  }
  ApiAnswer log_out(const std::string& method, const std::string& headers) {
    return api_.ask(method + " /_patronus/logout?next=/", "", kAtWiki + cookie() + headers);
  }

  ApiAnswer as_admin(const std::string& line, const std::string& body = {}) {
    return api_.ask(line, body, admin_);
  }
  ApiAnswer as_user(const std::string& line, const std::string& body = {}) {
    return api_.ask(line, body, bearer(api_.token_of("o", sid_, "operator")));
  }
  static std::string bearer(const std::string& token) { return "Authorization: Bearer " + token + "\r\n"; }
  // They take nothing from the earlier rules.
  void set_rules(const std::string& rules) {
    for (const std::string& next : {std::string(), rules}) {
      const ApiAnswer set = as_admin("PUT /api/v1/applications/wiki",
                                     R"({"hosts":[{"host":"wiki.example.org","rules":[)" + next + "]}]}");
      ASSERT_EQ(set.status, 200) << set.body;
    }
  }
  ApiAnswer personal_token(const std::string& rest = {}) {
    return as_user("POST /api/v1/auth/personal-tokens",
                   R"({"name":"laptop","applications":["wiki"])" + rest + "}");
  }
  void add_factor() { api_.write(ChangeFactorsOp{"o", sid_, Totp{"seed", 1}, {}, {"c", ApiNode::kHourMs}}); }

  const std::string sid_ = std::string(22, 'A');
  ApiNode api_;
  std::string admin_;
};

}  // namespace patronus::test
