// Rules by method, network and second factor, and the safeguards for an application's settings.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/applications/wiki.h"

namespace patronus::api::rule_conditions_test {
namespace {

using test::ApiAnswer;
using RuleConditions = test::HostRulesTest;

std::string by(const std::string& method) { return "X-Forwarded-Method: " + method + "\r\n"; }

TEST_F(RuleConditions, EverybodyMayReadAndOnlyAGroupMayWrite) {
  set_rules(R"({"path":"/","public":true,"methods":["get"]},{"path":"/","groups":["staff"]})");
  EXPECT_EQ(open("/a", by("GET")).status, 200);
  EXPECT_EQ(open("/a", by("HEAD")).status, 200);
  for (const std::string& headers :
       {by("POST"), std::string(), by("GET") + by("GET"), by("GET") + "X-HTTP-Method-Override: DELETE\r\n"}) {
    EXPECT_EQ(open("/a", headers).status, 401) << headers;
    EXPECT_EQ(open("/a", headers + cookie()).outcome(), "403 forbidden") << headers;
  }
  join("staff");
  EXPECT_EQ(open("/a", by("POST") + cookie()).status, 200);
}

TEST_F(RuleConditions, AMethodThatNoRuleOfThePathHasIsRefused) {
  set_rules(R"({"path":"/"},{"path":"/archive","methods":["GET"]})");
  EXPECT_EQ(open("/archive/1", by("GET") + cookie()).status, 200);
  for (const char* path : {"/archive/1", "/ARCHIVE/1"})
    EXPECT_EQ(open(path, by("PUT") + cookie()).text("detail"), "this path only allows GET") << path;
}

TEST_F(RuleConditions, OnlyTheLoadBalancerNamesTheClientsNetwork) {
  set_rules(R"({"path":"/admin","networks":["10.0.0.0/8","fd00::/8"]})");
  for (const char* client : {"10.1.2.3", "::ffff:10.1.2.3", "fd00::1"})
    EXPECT_EQ(open("/admin", cookie(), std::string("?client=") + client).status, 200) << client;
  const std::string claimed = cookie() + "X-Real-IP: 10.0.0.1\r\nX-Forwarded-For: 10.0.0.1\r\n";
  for (const char* query : {"", "?client=11.0.0.1", "?client=nonsense"})
    EXPECT_EQ(open("/admin", claimed, query).outcome(), "403 network_not_permitted") << query;
  EXPECT_EQ(open("/admin", claimed, "?client=x-real-ip").status, 200);
  EXPECT_EQ(open("/admin", claimed + "X-Real-IP: 11.0.0.1\r\n", "?client=x-real-ip").status, 403);
  EXPECT_EQ(open("/other", cookie()).status, 200);
}

TEST_F(RuleConditions, APersonalTokenHasASecondFactorOnlyIfItsLoginHadOne) {
  set_rules(R"({"path":"/pay","second_factor":true})");
  const std::string early = bearer(personal_token().text("token"));
  const std::string program =
      bearer(as_admin("POST /api/v1/tokens", R"({"name":"t","role":"admin","hosts":["wiki.example.org"]})")
                 .text("token"));
  EXPECT_EQ(open("/pay", cookie()).outcome(), "403 second_factor_required");
  add_factor();
  EXPECT_EQ(open("/pay", cookie()).status, 200);
  EXPECT_EQ(open("/pay", bearer(personal_token().text("token"))).status, 200);
  for (const std::string& headers : {early, program}) {
    EXPECT_EQ(open("/pay", headers).outcome(), "403 second_factor_required");
    EXPECT_EQ(open("/", headers).status, 200);
  }
}

TEST_F(RuleConditions, AClientThatKnowsNoConditionsKeepsThem) {
  set_rules(R"({"path":"/pay","second_factor":true})");
  const auto change = [&](const std::string& fields) {
    return as_admin("PUT /api/v1/applications/wiki",
                    R"({"hosts":[{"host":"wiki.example.org","rules":[{"path":"/pay",)" + fields + "}]}]}")
        .outcome();
  };
  EXPECT_EQ(change(R"("role":"viewer")"), "200");
  EXPECT_EQ(open("/pay", cookie()).status, 403);
  EXPECT_EQ(change(R"("second_factor":false)"), "409 rule_widens");
  EXPECT_EQ(change(R"("second_factor":false,"widen":true)"), "200");
  EXPECT_EQ(open("/pay", cookie()).status, 200);
}

TEST_F(RuleConditions, ASecondHostCopiesTheRulesOrGetsAWarning) {
  const auto with_second_host = [&](const std::string& rest) {
    return as_admin(
        "PUT /api/v1/applications/wiki",
        R"({"hosts":[{"host":"wiki.example.org","rules_from":"wiki.example.org"},{"host":"w.example.org")" +
            rest + "}]}");
  };
  EXPECT_FALSE(with_second_host("").json().contains("warnings"));
  EXPECT_NE(with_second_host(R"(,"rules":[])")
                .body.find("wiki.example.org restricts /, but w.example.org does not"),
            std::string::npos);
  const picojson::value copied = with_second_host(R"(,"rules_from":"wiki.example.org")").json();
  EXPECT_FALSE(copied.contains("warnings"));
  EXPECT_EQ(copied.get("hosts").get(1).get("rules"), copied.get("hosts").get(0).get("rules"));
  EXPECT_EQ(open("/admin", cookie()).status, 403);
}

TEST_F(RuleConditions, TakingOverAnOpenNamespaceGetsAWarning) {
  ASSERT_EQ(as_admin("PUT /api/v1/namespaces/shop", R"({"quota_bytes":100000})").status, 201);
  const ApiAnswer added = as_admin("POST /api/v1/applications", R"({"name":"shop","take_over":true})");
  EXPECT_NE(added.text("warnings"), "");
  EXPECT_NE(added.body.find("shop has its own settings and is not private"), std::string::npos) << added.body;
}

TEST_F(RuleConditions, LocksEndWithTheirApplication) {
  constexpr const char* kLife = R"({"ttl_seconds":600})";
  for (const std::string lock : {"wiki/nightly", "wikis/nightly"})
    ASSERT_EQ(as_admin("POST /api/v1/locks/" + lock, kLife).status, 200);
  ASSERT_EQ(as_admin("DELETE /api/v1/applications/wiki").status, 200);
  EXPECT_EQ(as_admin("GET /api/v1/locks/wiki").json().get("items").serialize(), "[]");
  EXPECT_EQ(as_admin("POST /api/v1/locks/wiki/nightly", kLife).status, 200);
  EXPECT_EQ(as_admin("POST /api/v1/locks/wikis/nightly", kLife).status, 409);
}

}  // namespace
}  // namespace patronus::api::rule_conditions_test
