// Access ends with what it derives from, programs' namespaces are private, and the upgrade to these rules
// stops nothing that runs.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "io/services/applications/decision.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::closed_access_test {
namespace {

using test::ApiAnswer;
using test::ApiNode;

// "u" and "b" are administrators, and "v" is a viewer.
class ClosedAccess : public ::testing::Test {
 protected:
  explicit ClosedAccess(std::vector<Entry> entries = {})
      : api_({}, true, protocol::kNewest, {}, std::move(entries)) {
    for (const std::string id : {"b", "v"}) {
      api_.write(CreateUserOp{id, id + "@example.org", "N", id == "b" ? UserRole::kAdmin : UserRole::kViewer,
                              "p", false});
      api_.write(OpenSessionOp{id, id, 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
    }
  }

  ApiAnswer as(const std::string& secret, const std::string& line, const std::string& body = {}) {
    return api_.ask(line, body, "Authorization: Bearer " + secret + "\r\n");
  }
  std::string user(const std::string& id) { return api_.token_of(id, id, "admin"); }
  // Returns its secret, and keeps its id.
  std::string token(const std::string& creator, const std::string& fields) {
    const ApiAnswer created = as(creator, "POST /api/v1/tokens", R"({"name":"t",)" + fields + "}");
    EXPECT_EQ(created.status, 201) << created.body;
    id_ = created.text("id");
    return created.text("token");
  }
  void change(const std::string& line, const std::string& body = {}) {
    const ApiAnswer answer = api_.ask(line, body);
    EXPECT_EQ(answer.status / 100, 2) << line << answer.body;
  }
  int reads(const std::string& secret, const std::string& ns) {
    return as(secret, "GET /api/v1/state/" + ns).status;
  }
  int manages(const std::string& secret) { return as(secret, "GET /api/v1/users").status; }
  bool finds(const std::string& code) {
    return api_.ask("GET /api/v1/cluster/findings").body.contains('"' + code + '"');
  }
  std::string check(const std::string& secret, const std::string& host, const std::string& query = {}) {
    return api_
        .ask("GET /api/v1/auth/check" + query, "",
             "Authorization: Bearer " + secret + "\r\nX-Forwarded-Uri: /\r\nX-Forwarded-Host: " + host +
                 "\r\n")
        .outcome();
  }
  void add_application(const std::string& name) {
    change("POST /api/v1/applications",
           R"({"name":")" + name + R"(","hosts":[{"host":")" + name + R"(.example"}]})");
  }

  ApiNode api_;
  std::string id_;
};

TEST_F(ClosedAccess, TokensAndTheirTokensAreCappedWhileADemotionLasts) {
  const std::string first = token(user("b"), R"("role":"admin")");
  const std::string second = token(first, R"("role":"admin")");
  for (const std::string& secret : {first, second}) {
    change("PUT /api/v1/users/b", R"({"role":"viewer"})");
    EXPECT_EQ(manages(secret), 403);
    EXPECT_EQ(reads(secret, "open"), 200);
    change("PUT /api/v1/users/b", R"({"role":"admin","disabled":true})");
    EXPECT_EQ(reads(secret, "open"), 401);
    change("PUT /api/v1/users/b", R"({"disabled":false})");
    EXPECT_EQ(manages(secret), 200);
  }
}

TEST_F(ClosedAccess, AGrantGivesATokenNoMoreThanItsCreatorHas) {
  const std::string secret = token(user("b"), R"("role":"member")");
  const std::string grant = R"({"private":true,"grants":[{"token":")" + id_ + R"(","access":"write"})";
  change("PUT /api/v1/namespaces/shop", grant + "]}");
  change("PUT /api/v1/users/b", R"({"role":"operator"})");
  EXPECT_EQ(reads(secret, "shop"), 403);
  change("PUT /api/v1/namespaces/shop", grant + R"(,{"user":"b","access":"read"}]})");
  EXPECT_EQ(reads(secret, "shop"), 200);
  EXPECT_EQ(as(secret, "PUT /api/v1/state/shop/k", "1").status, 403);
}

TEST_F(ClosedAccess, OnlyAProgramsTokenOutlivesItsCreatorAndIsAFindingUntilItIsConfirmed) {
  const std::string first = token(user("b"), R"("role":"admin")");
  const std::string first_id = id_;
  const std::string second = token(first, R"("role":"admin")");
  const std::string program = token(first, R"("role":"operator","redis_namespace":"web")");
  change("DELETE /api/v1/tokens/" + first_id);
  EXPECT_FALSE(finds("token_unconfirmed"));
  change("DELETE /api/v1/users/b");
  EXPECT_EQ(manages(second), 401);
  EXPECT_EQ(reads(program, "web"), 200);
  EXPECT_TRUE(finds("token_unconfirmed"));
  change("POST /api/v1/tokens/" + id_ + "/confirm");
  EXPECT_FALSE(finds("token_unconfirmed"));
}

TEST_F(ClosedAccess, KeptTokensBelongToTheActingAdministrator) {
  const std::string secret = token(user("b"), R"("role":"admin")");
  EXPECT_EQ(as(secret, "DELETE /api/v1/users/b?keep_tokens=1").outcome(), "409 no_heir");
  change("DELETE /api/v1/users/b?keep_tokens=1");
  EXPECT_EQ(as(secret, "GET /api/v1/auth/me").json().get("token").get("created_by").to_str(), "u");
  EXPECT_EQ(manages(secret), 200);
  EXPECT_TRUE(finds("token_unconfirmed"));
  EXPECT_EQ(as(secret, "POST /api/v1/tokens/" + id_ + "/confirm").status, 403);
}

TEST_F(ClosedAccess, ProgramsNamespacesArePrivateUntilTheyAreOpened) {
  const std::string unrestricted = token(user("b"), R"("role":"operator")");
  change("PUT /api/v1/state/used/k", "1");
  token(user("b"),
        R"("role":"operator","redis_namespace":"web","etcd_namespace":"kv","namespaces":["new","used"])");
  change("DELETE /api/v1/tokens/" + id_);
  for (const char* ns : {"web", "web-15", "kv", "new", "redis", "redis-3", "etcd"}) {
    for (const std::string& secret : {user("v"), unrestricted}) EXPECT_EQ(reads(secret, ns), 403) << ns;
  }
  for (const char* ns : {"used", "web-16", "kv-1"}) EXPECT_EQ(reads(user("v"), ns), 200) << ns;
  change("PUT /api/v1/namespaces/web", R"({"private":false})");
  token(user("b"), R"("role":"operator","redis_namespace":"web")");
  EXPECT_EQ(reads(user("v"), "web"), 200);
}

TEST_F(ClosedAccess, APrivateNamespaceStaysSo) {
  change("PUT /api/v1/namespaces/shop", R"({"private":true})");
  change("PUT /api/v1/namespaces/shop", R"({"quota_bytes":100000})");
  EXPECT_EQ(reads(user("v"), "shop"), 403);
  change("DELETE /api/v1/namespaces/shop");
  EXPECT_EQ(reads(user("v"), "shop"), 403);
  change("POST /api/v1/applications", R"({"name":"blog","redis":true})");
  change("DELETE /api/v1/applications/blog");
  EXPECT_EQ(reads(user("v"), "blog-2"), 403);
}

TEST_F(ClosedAccess, GrantsEndWithTheirGroup) {
  const std::string grant = R"({"private":true,"grants":[{"group":"staff","access":"read"}]})";
  EXPECT_EQ(api_.ask("PUT /api/v1/namespaces/shop", grant).outcome(), "422 invalid_fields");
  change("PUT /api/v1/groups/staff", R"({"users":["v"]})");
  change("PUT /api/v1/namespaces/shop", grant);
  EXPECT_EQ(reads(user("v"), "shop"), 200);
  change("DELETE /api/v1/groups/staff");
  change("PUT /api/v1/groups/staff", R"({"users":["v"]})");
  EXPECT_EQ(reads(user("v"), "shop"), 403);
}

TEST_F(ClosedAccess, OutdatedProxiesAndUnknownHostsAreRefused) {
  add_application("wiki");
  const std::string secret = token(user("b"), R"("role":"viewer")");
  EXPECT_EQ(check(secret, "wiki.example"), "403 outdated_proxy");
  EXPECT_EQ(check(secret, "wiki.example", "?client=192.0.2.1"), "200");
  EXPECT_EQ(check(secret, "other.example", "?client=192.0.2.1"), "403 unknown_host");
}

TEST_F(ClosedAccess, ThePublicPortHasNoMetrics) {
  api_.remote.is_at_public_port = true;
  EXPECT_EQ(api_.ask("GET /metrics").outcome(), "403 metrics_not_public");
  EXPECT_EQ(api_.ask("GET /health/live").status, 200);
}

TEST_F(ClosedAccess, ASiteThatIsCreatedDuringASwitchOfTheSecretKeepsItsKey) {
  api_.crypto.replace(sim::sim_secrets({"secret", "next"}, 2), (*api_.node).store());
  const std::string line = "POST /api/v1/cluster/secret/switch";
  const std::string body = R"({"to":")" + api_.crypto.fingerprints().back() + "\"}";
  // The node holds back the write of the switch.
  api_.fixed_result = refused(Outcome::kRefused);
  EXPECT_EQ(api_.ask(line, body).outcome(), "409 sites_changed");
  const WriteOp held = std::get<ClientWrite>(api_.last_request.value()).op;
  api_.fixed_result.reset();
  api_.node.write(TableOp{PutSiteOp{"site0", true, {"Oslo", {{"192.0.2.1:7700", "lte", 0}}, 1}, {}}});
  EXPECT_EQ(api_.node.write(held).value().outcome, Outcome::kRefused);
  const std::string key = api_.ask("GET /api/v1/sites/site0/probe-key").text("key");
  EXPECT_EQ(api_.ask(line, body).status, 200);
  EXPECT_EQ(api_.ask("GET /api/v1/sites/site0/probe-key").text("key"), key);
}

class UpgradeToClosedAccess : public ClosedAccess {
 protected:
  UpgradeToClosedAccess() : ClosedAccess(test::LoneNode::held_at_previous()) {}
  void upgrade() {
    ASSERT_EQ((*api_.node).store().version(), protocol::kPrevious);
    api_.node.write(hold_version(false));
    api_.pass(std::chrono::seconds(2));
    ASSERT_EQ((*api_.node).store().version(), protocol::kNewest);
  }
};

TEST_F(UpgradeToClosedAccess, TokensKeepTheirAccessUntilTheirCreatorsRightsChange) {
  const std::string earlier = token(user("b"), R"("role":"operator")");
  token(user("b"), R"("role":"operator","redis_namespace":"web")");
  change("PUT /api/v1/namespaces/web-1", R"({"quota_bytes":100000})");
  change("PUT /api/v1/namespaces/web-2", R"({"private":false})");
  upgrade();
  const std::string later = token(user("b"), R"("role":"operator")");
  for (const char* ns : {"redis", "etcd", "web", "web-1"}) {
    EXPECT_EQ(reads(earlier, ns), 200) << ns;
    for (const std::string& secret : {user("v"), later}) EXPECT_EQ(reads(secret, ns), 403) << ns;
  }
  EXPECT_EQ(reads(user("v"), "web-2"), 200);
  change("PUT /api/v1/namespaces/etcd", R"({"quota_bytes":100000})");
  change("PUT /api/v1/namespaces/web", R"({"private":true})");
  EXPECT_EQ(reads(earlier, "etcd"), 200);
  EXPECT_EQ(reads(earlier, "web"), 403);
  change("PUT /api/v1/users/b", R"({"role":"operator"})");
  EXPECT_EQ(reads(earlier, "redis"), 403);
}

TEST_F(UpgradeToClosedAccess, ATokenWhoseCreatorHasLeftIsAFinding) {
  const std::string secret = token(user("b"), R"("role":"admin")");
  change("DELETE /api/v1/users/b");
  upgrade();
  EXPECT_EQ(manages(secret), 200);
  EXPECT_TRUE(finds("token_unconfirmed"));
}

TEST_F(UpgradeToClosedAccess, EarlierApplicationsKeepTheirProxiesAndMemberTokens) {
  add_application("wiki");
  const std::string secret = token(user("b"), R"("role":"viewer")");
  upgrade();
  add_application("blog");
  EXPECT_EQ(check(secret, "wiki.example"), "200");
  EXPECT_TRUE(finds("proxy_outdated"));
  EXPECT_EQ(check(secret, "blog.example"), "403 outdated_proxy");
  const ApiToken of_any_host{"old", UserRole::kMember, {}, 0, 0, "u"};
  EXPECT_TRUE(is_for_host((*api_.node).store(), of_any_host, "wiki.example"));
  EXPECT_FALSE(is_for_host((*api_.node).store(), of_any_host, "blog.example"));
}

TEST_F(UpgradeToClosedAccess, AnInvitationWithoutACreatorEndsWithAnyEarlierAdministrator) {
  const std::string secret = token(user("b"), R"("role":"admin")");
  api_.write(CreateUserOp{"c", "c@example.org", "N", UserRole::kAdmin, "p", false});
  change("DELETE /api/v1/users/b");
  const std::string link =
      as(secret, "POST /api/v1/users/invitations", R"({"email":"a@example.org","name":"A","role":"admin"})")
          .text("token");
  upgrade();
  const auto look = [&] {
    return api_.ask("POST /api/v1/auth/invitation", R"({"token":")" + link + "\"}").status;
  };
  EXPECT_EQ(look(), 200);
  change("DELETE /api/v1/users/c");
  EXPECT_EQ(look(), 401);
}

}  // namespace
}  // namespace patronus::api::closed_access_test
