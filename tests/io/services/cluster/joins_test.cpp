// Join tokens: who may use one, how often and for how long, and what the machine receives.
#include "io/services/cluster/enrolment/joins.h"
#include "core/state/rights/exemptions.h"

#include <gtest/gtest.h>

#include "io/base/json/base64.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/limits.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/services/authority/stored_authority.h"
#include "io/services/cluster/records/join_records.h"
#include "tests/io/services/api_node.h"
#include "tests/io/services/cluster/fake_issuer.h"

namespace patronus::api::joins_test {
namespace {

using test::ApiAnswer;
using test::authority;

api::ServiceOptions options() {
  api::ServiceOptions options;
  options.joins = test::join_settings();
  return options;
}

class JoinsTest : public ::testing::Test {
 protected:
  std::optional<BatchOp> missing(JoinSettings& settings) {
    return missing_authority(settings, (*node_).store(), api_.crypto);
  }
  void install() {
    std::optional<BatchOp> op = missing(api_.services().cluster.joins);
    ASSERT_TRUE(op);
    ASSERT_EQ(node_.write(std::move(*op))->outcome, Outcome::kOk);
    ASSERT_FALSE(missing(api_.services().cluster.joins)) << "it is in the state now";
    api_.services().cluster.revocations_pem = "lists";
  }

  ApiAnswer make_token(const std::string& body = {}) {
    api_.token = api_.token_of("u", "s", "admin");  // the last one may have expired
    return api_.ask("POST /api/v1/cluster/join-tokens", body);
  }
  auth::JoinToken new_token(const std::string& body = {}) {
    const ApiAnswer made = make_token(body);
    EXPECT_EQ(made.status, 201) << made.body;
    return *auth::parse_join_token(made.text("token"));
  }

  struct Request {
    std::string body;
    std::string headers;
  };
  Request joining(const std::string& secret, const std::string& id, const std::string& request = "key 1") {
    return {R"({"id":")" + id + R"(","certificate_request":")" + request + R"("})",
            "Authorization: Join " + json::base64url_encode(secret) + "\r\n"};
  }
  ApiAnswer join(const Request& request) {
    return api_.ask("POST /api/v1/cluster/join", request.body, request.headers);
  }
  ConnId begin(const Request& request) {
    return api_.send("POST /api/v1/cluster/join", request.body, request.headers);
  }

  test::ApiNode api_{options()};
  test::LoneNode& node_{api_.node};
};

TEST_F(JoinsTest, AnInvitationEndsWithItsInviter) {
  install();
  const auth::JoinToken token = new_token();
  api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kAdmin, "stored", false});
  api_.write(DeleteUserOp{"u", {}});
  EXPECT_EQ(join(joining(token.secret, "b")).outcome(), "401 invalid_join_token");
}

TEST_F(JoinsTest, WithoutAnAuthorityNobodyJoins) {
  const ApiAnswer refused = make_token();
  EXPECT_EQ(refused.status, 409);
  EXPECT_NE(refused.body.find("PATRONUS_NODE_CA"), std::string::npos);
  EXPECT_EQ(api_.ask("GET /pki/ca.crt").status, 404);
}

TEST_F(JoinsTest, AMachineGetsEverythingThatItsNodeNeeds) {
  install();
  EXPECT_EQ(api_.ask("GET /pki/ca.crt").body, "roots\n");
  const auth::JoinToken token = new_token();
  EXPECT_EQ(token.pin, std::string(auth::kPinBytes, 'p'));
  ASSERT_EQ(token.endpoints.size(), 1U) << "the only member";
  const ApiAnswer joined = join(joining(token.secret, "b"));
  ASSERT_EQ(joined.status, 200) << joined.body;
  const picojson::value body = joined.json();
  EXPECT_EQ(body.get("certificate").get<std::string>(), "certificate of b by its key\nauthority\n");
  EXPECT_EQ(body.get("cluster_secret").get<std::string>(), "secret");
  EXPECT_EQ(body.get("revocations").get<std::string>(), "lists");
  EXPECT_EQ(body.get("peers").get<picojson::array>().size(), 1U);
}

// A machine that lost the answer may repeat its request, also at another node. Anyone who copied the token is
// refused.
TEST_F(JoinsTest, ATokenIsForOneMachine) {
  install();
  const auth::JoinToken token = new_token();
  EXPECT_EQ(join(joining(token.secret, "b")).status, 200);
  EXPECT_EQ(join(joining(token.secret, "b")).status, 200) << "the same request, repeated";
  EXPECT_EQ(join(joining(token.secret, "b", "key 2")).status, 401);
  EXPECT_EQ(join(joining(token.secret, "c")).status, 401);
  EXPECT_EQ(join(joining(std::string(auth::kJoinSecretBytes, 'x'), "c")).status, 401);
}

// Two nodes have both seen the token unused, but only one write can be first in the log.
TEST_F(JoinsTest, OfTwoMachinesAtOnceOneJoins) {
  install();
  const auth::JoinToken token = new_token();
  const ConnId one = begin(joining(token.secret, "b", "key 1"));
  const ConnId other = begin(joining(token.secret, "c", "key 2"));
  EXPECT_EQ(api_.answer(one).status, 200);
  EXPECT_EQ(api_.answer(other).status, 401);
}

// The machine got no answer from one node and asks another one, so both writes are in the log.
TEST_F(JoinsTest, OneMachineAtTwoNodesAtOnceIsAnsweredByBoth) {
  install();
  const auth::JoinToken token = new_token();
  const ConnId one = begin(joining(token.secret, "b"));
  const ConnId other = begin(joining(token.secret, "b"));
  EXPECT_EQ(api_.answer(one).status, 200);
  EXPECT_EQ(api_.answer(other).status, 200);
}

TEST_F(JoinsTest, ATokenLastsAnHour) {
  install();
  const auth::JoinToken token = new_token();
  node_.pass(limits::kJoinTokenLife - std::chrono::seconds(5));
  EXPECT_EQ(join(joining(token.secret, "b")).status, 200);
  const auth::JoinToken late = new_token();
  node_.pass(limits::kJoinTokenLife + std::chrono::seconds(5));
  EXPECT_EQ(join(joining(late.secret, "b")).status, 401);
  (void)new_token();
  EXPECT_EQ(stored_tokens((*node_).store()).size(), 1U) << "old ones go when another is made";
}

TEST_F(JoinsTest, OfManyMachinesAtOnceAsManyJoinAsTheTokenAdmits) {
  install();
  const auth::JoinToken token = new_token(R"({"count":32})");
  std::vector<ConnId> asking;
  for (size_t i = 0; i < limits::kJoinCountMax + 3; ++i)
    asking.push_back(begin(joining(token.secret, "n" + std::to_string(i))));
  std::vector<int> statuses;
  for (const ConnId conn : asking) statuses.push_back(api_.answer(conn).status);
  EXPECT_EQ(std::ranges::count(statuses, 200), limits::kJoinCountMax);
  EXPECT_EQ(std::ranges::count(statuses, 401), 3);
  EXPECT_EQ(join(joining(token.secret, "n0")).status, 200) << "the first one, repeated";
}

TEST_F(JoinsTest, ABalancersTokenAdmitsNoNode) {
  install();
  Request request = joining(new_token(R"({"kind":"balancer"})").secret, "b");
  EXPECT_EQ(join(request).outcome(), "403 invitation_for_balancer");
  request.body = R"({"balancer":"www.example.org","certificate_request":"key 1"})";
  EXPECT_EQ(join(request).status, 200);
}

TEST_F(JoinsTest, ATokenIsListedUntilItExpiresOrIsRevoked) {
  install();
  const auth::JoinToken brief = new_token(R"({"expires_in_seconds":10})");
  const auth::JoinToken token = new_token(R"({"count":2})");
  ASSERT_EQ(join(joining(token.secret, "b")).status, 200);
  node_.pass(std::chrono::seconds(11));
  EXPECT_EQ(join(joining(brief.secret, "c")).status, 401);
  const picojson::array items =
      api_.ask("GET /api/v1/cluster/join-tokens").json().get("items").get<picojson::array>();
  ASSERT_EQ(items.size(), 1U);
  EXPECT_EQ(items[0].get("used_by").serialize(), R"(["b"])");
  const std::string revocation = "DELETE /api/v1/cluster/join-tokens/" + items[0].get("id").to_str();
  EXPECT_EQ(api_.ask(revocation).status, 204);
  EXPECT_EQ(api_.ask(revocation).status, 404);
  EXPECT_EQ(join(joining(token.secret, "c")).status, 401);
  for (const char* body :
       {R"({"count":0})", R"({"count":33})", R"({"expires_in_seconds":604801})", R"({"kind":"site"})"})
    EXPECT_EQ(make_token(body).status / 100, 4) << body;
}

TEST_F(JoinsTest, ATokenOfTheEarlierReleaseStillWorks) {
  install();
  const std::string secret(auth::kJoinSecretBytes, 's');
  std::string record;
  Writer out(record);
  out.u8(1);
  out.i64((*node_).cluster_stamp(node_.now()).wall_ms + 60'000);
  out.bytes("");
  const std::string key = "token." + auth::join_token_id(secret, api_.crypto);
  node_.write(
      BatchOp{std::string(kJoinNamespace), {}, {{StepKind::kPut, key, Blob(record), ""}}, std::nullopt});
  const Blob as_by_upgrade(serialized(Exemptions{{}, {"u"}}));
  node_.write(BatchOp{std::string(kUpgradeNamespace),
                      {},
                      {{StepKind::kPut, std::string(kExemptionsKey), as_by_upgrade, ""}},
                      {}});
  EXPECT_EQ(join(joining(secret, "b")).status, 200);
  EXPECT_EQ(join(joining(secret, "b")).status, 200);
  EXPECT_EQ(join(joining(secret, "c")).status, 401);
}

TEST_F(JoinsTest, NothingSecretGoesOverPlainHttp) {
  install();
  const Request request = joining(new_token().secret, "b");
  api_.remote.secure = false;
  EXPECT_EQ(join(request).status, 403);
}

TEST_F(JoinsTest, TheIdOfARunningNodeIsRefused) {
  install();
  const ApiAnswer refused = join(joining(new_token().secret, "a"));
  EXPECT_EQ(refused.status, 409);
  EXPECT_NE(refused.body.find("node_is_up"), std::string::npos);
  EXPECT_NE(refused.header("Retry-After"), "") << "it may have just lost power";
}

TEST_F(JoinsTest, ABadRequestDoesNotUseTheTokenUp) {
  install();
  const auth::JoinToken token = new_token();
  EXPECT_EQ(join(joining(token.secret, "b", "bad")).status, 422);
  EXPECT_EQ(join(joining(token.secret, "b")).status, 200);
}

// Also while the node is up: that is when it renews its certificate.
TEST_F(JoinsTest, ANodeRenewsItsCertificateWithTheClusterSecret) {
  install();
  Request request = joining(std::string(auth::kJoinSecretBytes, 'x'), "a");
  request.headers = "Authorization: Renewal " + auth::renewal_token(request.body, api_.crypto) + "\r\n";
  const ApiAnswer renewed = join(request);
  EXPECT_EQ(renewed.status, 200);
  EXPECT_EQ(renewed.body.find("cluster_secret"), std::string::npos) << "the node has it";
  request.body.insert(1, " ");
  EXPECT_EQ(join(request).status, 401) << "the code is of one request";
  request.body = joining("", "removed").body;
  request.headers = "Authorization: Renewal " + auth::renewal_token(request.body, api_.crypto) + "\r\n";
  EXPECT_EQ(join(request).status, 401) << "a removed node still has the secret";
  request.body = joining("", "a").body;
  sim::SimCrypto other("another secret", 1);
  request.headers = "Authorization: Renewal " + auth::renewal_token(request.body, other) + "\r\n";
  EXPECT_EQ(join(request).status, 401);
}

TEST_F(JoinsTest, ALoadBalancerGetsNoSecret) {
  install();
  const auth::JoinToken token = new_token();
  Request request = joining(token.secret, "");
  request.body = R"({"balancer":"www.example.org","certificate_request":"key 1"})";
  const ApiAnswer joined = join(request);
  ASSERT_EQ(joined.status, 200) << joined.body;
  const picojson::value body = joined.json();
  EXPECT_EQ(body.get("certificate").get<std::string>(),
            "certificate of www.example.org by its key\nauthority\n");
  EXPECT_EQ(body.get("nodes").get<picojson::array>().size(), 1U);
  EXPECT_EQ(joined.body.find("cluster_secret"), std::string::npos);
  EXPECT_EQ(join(joining(token.secret, "b")).status, 401) << "the token is used up";
  request.body = R"({"id":"www.example.org","certificate_request":"key 1"})";
  EXPECT_EQ(join(request).status, 401) << "the same name, as a node";
}

TEST_F(JoinsTest, ALoadBalancerRenewsItsCertificateWithIt) {
  install();
  Request request = joining("", "");
  request.headers.clear();
  api_.token.clear();
  request.body = R"({"certificate":"present","certificate_request":"key 1"})";
  const ApiAnswer renewed = join(request);
  EXPECT_EQ(renewed.status, 200) << renewed.body;
  EXPECT_EQ(renewed.body.find("cluster_secret"), std::string::npos);
  request.body = R"({"certificate":"another","certificate_request":"key 1"})";
  EXPECT_EQ(join(request).status, 401);
  request.body = R"({"id":"b","certificate_request":"key 1"})";
  EXPECT_EQ(join(request).status, 401) << "a node needs a token";
}

TEST_F(JoinsTest, OnlyALoadBalancerWithItsCertificateReportsItsRedisPort) {
  install();
  const auto renew = [&](const std::string& fields) {
    api_.token.clear();
    return join({R"({"certificate_request":"key 1",)" + fields + "}", ""});
  };
  const std::string present = R"("certificate":"present")";
  EXPECT_EQ(renew(present).body.find("redis_"), std::string::npos) << "an upgrade opens no port";
  api_.token = api_.token_of("u", "s", "admin");
  ASSERT_EQ(api_.ask("PATCH /api/v1/cluster/config", R"({"redis_listener":"Yes"})").status, 200);
  EXPECT_EQ(renew(R"("certificate":"another","served_redis_port":6379)").status, 401);
  const picojson::value before = renew(present).json();
  EXPECT_EQ(before.get("redis_port").to_str(), "6379");
  EXPECT_FALSE(before.contains("served_redis_port") || before.contains("etcd_port"));
  EXPECT_EQ(renew(present + R"(,"served_redis_port":6379)").status, 200);
  EXPECT_EQ(renew(present).json().get("served_redis_port").to_str(), "6379");
  EXPECT_EQ(renew(present + R"(,"served_redis_port":0)").status, 200);
  EXPECT_FALSE(renew(present).json().contains("served_redis_port"));
}

TEST_F(JoinsTest, AnAuthorityThatLastsLongerReplacesTheOneBefore) {
  install();
  JoinSettings shorter{authority(4'000'000'000), nullptr};
  EXPECT_FALSE(missing(shorter));
  JoinSettings longer{authority(6'000'000'000), nullptr};
  std::optional<BatchOp> op = missing(longer);
  ASSERT_TRUE(op);
  EXPECT_EQ(node_.write(*op)->outcome, Outcome::kOk);
  EXPECT_EQ(node_.write(*op)->outcome, Outcome::kCompareFailed) << "another node has done it";
  EXPECT_EQ(stored_authority((*node_).store())->not_after, 6'000'000'000);
}

}  // namespace
}  // namespace patronus::api::joins_test
