// Enrolment, reports and removal of load balancers, and the settings that follow from them.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/io/services/cluster/balancer_case.h"

namespace patronus::api::balancer_agents_test {
namespace {

using namespace std::chrono_literals;
using contract::BalancerState;
using test::ApiAnswer;
using Names = std::vector<std::string>;

class Balancers : public test::BalancerCase {
 protected:
  void check_from(const std::string& address, const std::string& headers = "X-Patronus-Balancer: front\r\n") {
    const std::string before = std::exchange(api_.remote.ip, address);
    (void)ask("GET /health/ready", "", headers);
    api_.remote.ip = before;
  }
  bool trusts(const std::string& address) { return settings().trusted_proxies.contains(*parse_ip(address)); }
};

TEST_F(Balancers, AnInvitationEnrolsAsManyAsItsCountAndGivesNoSecret) {
  const std::string invitation = invite(R"({"kind":"balancer","count":2})");
  const ApiAnswer first = enrol(enrolment("one", 1), invitation);
  ASSERT_EQ(first.outcome(), "200");
  EXPECT_EQ(first.body.find("secret"), std::string::npos);
  EXPECT_EQ(enrol(enrolment("one", 1), invitation).outcome(), "200") << "a repeat takes no use";
  EXPECT_EQ(enrol(enrolment("two", 2), invitation).outcome(), "200");
  EXPECT_EQ(enrol(enrolment("three", 3), invitation).outcome(), "401 invalid_join_token");
  EXPECT_EQ(report("one").balancers.size(), 2U);
}

TEST_F(Balancers, AUsedInvitationChangesNothingAndOnlyTheFirstSetsTheHost) {
  const std::string invitation = invite(R"({"kind":"balancer","count":2})");
  ASSERT_EQ(enrol(enrolment("one", 1), invitation).outcome(), "200");
  ASSERT_EQ(enrol(enrolment("one", 1), invitation).outcome(), "200");
  contract::BalancerEnrolment second = enrolment("two", 2);
  second.host = "elsewhere.example.org";
  ASSERT_EQ(enrol(second, invitation).outcome(), "200");
  EXPECT_EQ(list().host, "");
  EXPECT_EQ(enrol(enrolment("one", 9), invitation).outcome(), "401 invalid_join_token");
  EXPECT_FALSE(trusts("10.0.0.9"));
  Names enrolled;
  for (const auto& [index, record] : state().audit()) {
    if (record.action == "balancer.add") enrolled.push_back(record.object);
  }
  EXPECT_EQ(enrolled, (Names{"one", "two"}));
}

TEST_F(Balancers, AllThatEnrolAtOnceAreEnrolledUpToTheLimit) {
  const std::string invitation = invite(R"({"kind":"balancer","count":32})");
  std::vector<ConnId> asking;
  for (int i = 1; i <= static_cast<int>(limits::kBalancersMax) + 1; ++i) {
    asking.push_back(api_.send("POST /api/v1/balancer/enrolment",
                               contract::to_json(enrolment("b" + std::to_string(i), i)), invitation));
  }
  Names outcomes;
  for (const ConnId conn : asking) outcomes.push_back(api_.answer(conn).outcome());
  EXPECT_EQ(std::ranges::count(outcomes, "200"), limits::kBalancersMax);
  EXPECT_EQ(std::ranges::count(outcomes, "409 too_many_balancers"), 1);
}

TEST_F(Balancers, ARefusedEnrolmentDoesNotUseTheInvitationUp) {
  const std::string invitation = invite();
  contract::BalancerEnrolment request = enrolment("one", 1);
  request.certificate_request = "bad";
  EXPECT_EQ(enrol(request, invitation).outcome(), "422 invalid_certificate_request");
  request = enrolment("one", 1);
  request.address = "front.example.org";
  EXPECT_EQ(enrol(request, invitation).outcome(), "422 invalid_fields");
  api_.remote.secure = false;
  EXPECT_EQ(enrol(enrolment("one", 1), invitation).outcome(), "403 https_required");
  api_.remote.secure = true;
  EXPECT_EQ(enrol(enrolment("two", 2), invitation).outcome(), "200");
}

TEST_F(Balancers, ABalancersInvitationYieldsNoCertificateForANode) {
  const std::string invitation = invite(R"({"kind":"balancer"})");
  for (const std::string name : {"A", "localhost", "0:0::1"}) {
    contract::BalancerEnrolment request = enrolment("one", 1);
    request.names = {name};
    EXPECT_EQ(enrol(request, invitation).outcome(), "403 name_of_node") << name;
    const contract::JoinRequest unenrolled{.balancer = name, .certificate_request = "key"};
    EXPECT_EQ(ask("POST /api/v1/cluster/join", contract::to_json(unenrolled), invitation).outcome(),
              "403 name_of_node")
        << name;
  }
  contract::BalancerEnrolment beside = enrolment("one", 1);
  beside.address = "127.0.0.1";
  EXPECT_EQ(enrol(beside, invitation).outcome(), "403 name_of_node");
  EXPECT_EQ(enrol(beside).outcome(), "200") << "it has the cluster secret";
}

TEST_F(Balancers, TheFirstEnrolmentSetsWhatAllShareAndLaterOnesCannotChangeIt) {
  contract::BalancerEnrolment request = enrolment("one", 1);
  request.host = "Dashboard.example.org";
  request.virtual_address = "10.0.0.100/24";
  ASSERT_EQ(enrol(request).outcome(), "200");
  request = enrolment("two", 2);
  request.host = "other.example.org";
  request.virtual_address = "10.0.0.101";
  EXPECT_EQ(enrol(request).outcome(), "409 other_virtual_address");
  request.virtual_address = "10.0.0.100";
  ASSERT_EQ(enrol(request).outcome(), "200");
  const contract::BalancerConfiguration told = report("two");
  EXPECT_EQ(told.virtual_address, "10.0.0.100/24");
  EXPECT_EQ(told.certificate_names,
            (Names{"dashboard.example.org", "other.example.org", "10.0.0.100", "10.0.0.2"}));
}

TEST_F(Balancers, NewNamesReachTheCertificateOfTheEnrolledKeyOnly) {
  enrol_two();
  ASSERT_EQ(
      set(R"({"host":" https://WWW.example.org./ ","names":["*.Apps.example.org","[FD00::01]"]})").outcome(),
      "200");
  EXPECT_EQ(as_agent("one", "renewal", R"({"certificate_request":"key of two"})").status, 422);
  ASSERT_EQ(as_agent("one", "renewal", R"({"certificate_request":"key of one"})").status, 200);
  EXPECT_EQ(dynamic_cast<test::FakeIssuer&>(*cluster().joins.issuer).last_names,
            (Names{"www.example.org", "*.apps.example.org", "fd00::1", "10.0.0.1"}));
}

TEST_F(Balancers, SettingsThatCannotWorkAreRefused) {
  enrol_two();
  for (const char* host : {"a b", "a.example.org:8443", "http://a.example.org", "*.example.org", "10.0.0",
                           "-a.org", "a..org", "a\\n.org"})
    EXPECT_EQ(set(R"({"host":")" + std::string(host) + "\"}").status, 422) << host;
  for (const char* address : {"www.example.org", "0.0.0.0", "127.0.0.2", "224.0.0.18", "10.0.0.0/24",
                              "10.0.0.255/24", "10.0.0.9/33", "10.0.0.9/"})
    EXPECT_EQ(set(R"({"virtual_address":")" + std::string(address) + "\"}").status, 422) << address;
  EXPECT_EQ(set(R"({"virtual_address":"10.0.0.2/24"})").outcome(), "409 address_in_use");
}

TEST_F(Balancers, ProxiesAndThePublicUrlFollowUnlessAnOperatorSetsThem) {
  enrol_two();
  EXPECT_TRUE(trusts("10.0.0.1") && trusts("127.0.0.1") && !trusts("10.0.0.3"));
  ASSERT_EQ(set(R"({"virtual_address":"fd00::100/64"})").status, 200);
  EXPECT_EQ(settings().public_url, "https://[fd00::100]");
  ASSERT_EQ(set(R"({"host":"www.example.org"})").status, 200);
  const ApiAnswer invited =
      ask("POST /api/v1/users/invitations", R"({"email":"i@example.org","name":"I","role":"viewer"})");
  EXPECT_TRUE(invited.text("url").starts_with("https://www.example.org/")) << invited.body;
  ASSERT_EQ(ask("PATCH /api/v1/cluster/config",
                R"({"public_url":"https://own.example.org","trusted_proxies":"10.9.0.0/16"})")
                .status,
            200);
  EXPECT_EQ(settings().public_url, "https://own.example.org");
  EXPECT_TRUE(trusts("10.0.0.1") && trusts("10.9.1.1"));
  ASSERT_EQ(ask("DELETE /api/v1/cluster/balancers/one").status, 204);
  EXPECT_TRUE(!trusts("10.0.0.1") && trusts("10.0.0.2"));
}

TEST_F(Balancers, ARemovedOneIsRefusedEverywhere) {
  enrol_two();
  const std::string renewal = R"({"certificate":"present","certificate_request":"key of one"})";
  const auto renew_without_agent = [&] {
    api_.token.clear();
    return api_.ask("POST /api/v1/cluster/join", renewal).outcome();
  };
  EXPECT_EQ(renew_without_agent(), "200");
  ASSERT_EQ(ask("DELETE /api/v1/cluster/balancers/one").status, 204);
  for (const char* route : {"report", "renewal", "shared-certificate", "acme-lock", "acme-result"})
    EXPECT_EQ(as_agent("one", route).outcome(), "401 balancer_removed") << route;
  EXPECT_EQ(as_agent("nobody", "report").outcome(), "401 unknown_balancer");
  EXPECT_EQ(renew_without_agent(), "401 invalid_renewal");
  EXPECT_EQ(enrol(enrolment("one", 1)).outcome(), "401 balancer_removed");
  EXPECT_EQ(report("two").balancers.size(), 1U);
  const std::string audit = ask("GET /api/v1/audit").body;
  EXPECT_NE(audit.find("balancer.remove"), std::string::npos) << audit;
}

TEST_F(Balancers, AnotherMachineTakesANameOnlyIfItsOwnerIsDown) {
  enrol_two();
  report("one");
  contract::BalancerEnrolment request = enrolment("successor", 3);
  request.name = "one";
  const std::string invitation = invite();
  EXPECT_EQ(enrol(request, invitation).outcome(), "409 balancer_is_up");
  api_.pass(limits::kBalancerSilence + 1s);
  EXPECT_EQ(enrol(request, invitation).outcome(), "200");
  EXPECT_EQ(as_agent("one", "report").outcome(), "401 balancer_removed");
  EXPECT_EQ(list().items.at(0).state, BalancerState::kUnknown) << "its agent has yet to start";
}

TEST_F(Balancers, AMachineThatEnrolsUnderAnotherNameLosesTheFirst) {
  enrol_two();
  contract::BalancerEnrolment request = enrolment("one", 1);
  request.name = "uno";
  ASSERT_EQ(enrol(request).outcome(), "200");
  const contract::BalancerConfiguration told = report("one");
  ASSERT_EQ(told.balancers.size(), 2U);
  EXPECT_EQ(told.balancers.back().name, "uno");
}

TEST_F(Balancers, SilenceIsUnknownAtFirstAndThenAFindingUntilTheRemoval) {
  enrol_two();
  EXPECT_EQ(list().items.at(0).state, BalancerState::kUnknown);
  EXPECT_EQ(findings(), "");
  api_.pass(limits::kBalancerGrace + 1s);
  EXPECT_EQ(findings(), "no_balancer balancer_down balancer_down");
  const Index before = state().applied();
  report("two");
  EXPECT_EQ(findings(), "balancer_down");
  EXPECT_EQ(state().applied(), before) << "a report writes nothing";
  const std::string metrics = ask("GET /metrics").body;
  EXPECT_NE(
      metrics.find("patronus_balancer_up{balancer=\"one\"} 0\npatronus_balancer_up{balancer=\"two\"} 1\n"),
      std::string::npos);
  ASSERT_EQ(ask("DELETE /api/v1/cluster/balancers/one").status, 204);
  EXPECT_EQ(findings(), "one_balancer");
}

TEST_F(Balancers, AnAgentsTextStaysOneShortLine) {
  enrol_two();
  report("one", {.haproxy_runs = true, .error = "first\n\x1b[2Jsecond" + std::string(2'000, 'x')});
  const std::string error = list().items.at(0).error;
  EXPECT_TRUE(error.starts_with("first  [2Jsecond")) << error;
  EXPECT_EQ(error.size(), limits::kBalancerErrorBytesMax);
}

TEST_F(Balancers, OneWithoutAnAgentIsListedWhileItChecks) {
  check_from("10.0.0.7", "");
  check_from("10.0.0.7", "X-Patronus-Balancer: client\r\nX-Forwarded-For: 192.0.2.1\r\n");
  EXPECT_TRUE(list().items.empty()) << "these are clients";
  EXPECT_EQ(findings(), "");
  check_from("10.0.0.7");
  ASSERT_EQ(list().items.size(), 1U);
  EXPECT_FALSE(list().items.at(0).enrolled);
  EXPECT_EQ(findings(), "one_balancer");
  for (int i = 0; i < 100; ++i) check_from("10.0.1." + std::to_string(i));
  EXPECT_EQ(list().items.size(), limits::kBalancersMax);
  api_.pass(limits::kBalancerSilence + 1s);
  check_from("127.0.0.1");
  EXPECT_EQ(list().items.size(), 1U);
  EXPECT_EQ(findings(), "") << "it shares the machine with the nodes";
}

TEST_F(Balancers, HealthChecksShowThatHaproxyOutlivesItsAgent) {
  enrol_two();
  api_.pass(limits::kBalancerGrace + 1s);
  check_from("10.0.0.1");
  check_from("10.5.5.5", "X-Patronus-Balancer: two\r\n");
  ASSERT_EQ(list().items.size(), 2U);
  EXPECT_TRUE(list().items.at(0).checks && list().items.at(1).checks);
  EXPECT_EQ(findings(), "balancer_down balancer_down");
}

TEST_F(Balancers, RedisClientsGetTheSharedHost) {
  enrol_two();
  ASSERT_EQ(set(R"({"host":"www.example.org"})").status, 200);
  ASSERT_EQ(ask("PATCH /api/v1/cluster/config", R"({"redis_listener":"on"})").status, 200);
  api_.node.write(BatchOp{std::string(kRedisAddressNamespace),
                          {},
                          {{StepKind::kPut, "a", Blob(std::string("10.0.0.1:16379")), ""}},
                          std::nullopt});
  const auto url = [&] { return ask("GET /api/v1/access-points").json().get("redis").get("url").to_str(); };
  EXPECT_EQ(url(), "rediss://www.example.org:6379");
  report("two", {.haproxy_runs = true, .redis_port = 6400});
  EXPECT_EQ(url(), "rediss://www.example.org:6400");
}

}  // namespace
}  // namespace patronus::api::balancer_agents_test
