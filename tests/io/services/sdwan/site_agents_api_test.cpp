// Agents join, wait for their plans and report. Each learns and changes only what concerns its site.
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "io/base/json/members.h"
#include "io/contract/codec.h"
#include "io/contract/sdwan/plan_copy.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::site_agents_api_test {
namespace {

using namespace std::chrono_literals;
using test::ApiAnswer;
using Texts = std::vector<std::string>;

// The policies pa and pb lead from the sites a and b to the hub. Three agents may wait at the node.
class SiteAgentsApi : public testing::Test {
 protected:
  SiteAgentsApi() {
    write(PutSiteOp{"hub", true, {"Hub", {{"hub:1", "fiber", 0}, {"hub:2", "lte", 0}}, 1}, {}});
    for (const std::string id : {"a", "b"}) {
      write(PutSiteOp{id, true, {"Shop " + id, {{id + ":1", "dsl", 0}}, 1}, {}});
      write(PutPolicyOp{
          "p" + id, true, {"from " + id, true, id, "hub", PathPreference::kScore, {}, {}, {}}, {}});
    }
    secret_ = invite(R"({"all":true})").text("secret");
  }
  static ClientLimits few_connections() {
    ClientLimits few;
    few.http.connections = 8;
    return few;
  }
  void write(TableOp op) { EXPECT_EQ(api_.node.write(std::move(op)).value().outcome, Outcome::kOk); }
  static PathKey path(const std::string& site, const std::string& line) {
    return {site, site + ":1", "hub", line};
  }
  void measure(const std::string& site, const std::string& line, PathStatus status) {
    write(VerdictsOp{{}, {{path(site, line), status, 1'000, 0, 0, 90}}});
  }
  // The administrator's token lasts a minute.
  void pass(Duration time) {
    api_.pass(time);
    api_.work();
    api_.token = api_.token_of("u", "s", "admin");
  }
  ApiAnswer finish(ConnId conn) {
    ApiAnswer response = api_.answer(conn);
    if (response.status != 0) api_.disconnect(conn);
    return response;
  }
  ApiAnswer ask(const std::string& line, const std::string& body = {}, const std::string& headers = {}) {
    return finish(api_.send(line, body, headers));
  }
  ApiAnswer invite(const std::string& body) { return ask("POST /api/v1/site-invitations", body); }
  static std::string credential(const std::string& machine) { return machine + std::string(32, '0'); }
  ApiAnswer join(const std::string& secret, const std::string& site, const std::string& machine) {
    return ask("POST /api/v1/site-agent/join",
               contract::to_json(contract::SiteClaim{site, credential(machine)}),
               "Authorization: Join " + secret + "\r\n");
  }
  void join(const std::string& site) {
    ASSERT_EQ(join(secret_, site, site).outcome(), "200");
    ASSERT_EQ(take(site, begin_poll(site, 0)), "200");
  }
  // A plan changes when a peer joins.
  void join_all(const Texts& sites) {
    for (const std::string& site : sites) join(site);
    for (const std::string& site : sites) ASSERT_EQ(take(site, begin_poll(site, 0)), "200");
  }
  static std::string as(const std::string& site, const std::string& machine) {
    return "Authorization: " + contract::agent_authorization(site, credential(machine)) + "\r\n";
  }
  ConnId begin_poll(const std::string& site, uint32_t wait_seconds = 10) {
    contract::PlanRequest request = copies_[site].request();
    request.wait_seconds = wait_seconds;
    request.status.routing = routing_;
    if (reaches_.contains(site)) request.reach = reaches_.at(site);
    return api_.send("POST /api/v1/site-agent/plan", contract::to_json(request), as(site, site));
  }
  // "0" while it waits.
  std::string take(const std::string& site, ConnId conn) {
    const ApiAnswer response = finish(conn);
    last_ = contract::from_json<contract::PlanChanges>(response.body);
    if (response.status == 200) copies_[site].take(last_);
    return response.outcome();
  }
  ApiAnswer report(const std::string& site, std::vector<contract::ReportedRoute> routes) {
    ApiAnswer response = ask("POST /api/v1/site-agent/report",
                             contract::to_json(contract::RouteReport{std::move(routes)}), as(site, site));
    pass(200ms);
    return response;
  }
  // Returns the outcome.
  std::string announce(const std::string& site, const AgentReach& reach) {
    reaches_[site] = {reach};
    std::string outcome = take(site, begin_poll(site, 0));
    pass(200ms);
    return outcome;
  }
  const contract::PlannedPair& planned(const std::string& site, const std::string& policy,
                                       const std::string& peer) {
    EXPECT_EQ(take(site, begin_poll(site, 0)), "200");
    return copies_[site].pairs().at({policy, peer});
  }
  uint64_t accepted(const std::string& site, const contract::RouteReport& report) {
    const ApiAnswer response =
        ask("POST /api/v1/site-agent/report", contract::to_json(report), as(site, site));
    pass(200ms);
    return contract::from_json<contract::RouteReceipt>(response.body).accepted;
  }
  Texts alarms() {
    Texts texts;
    const picojson::value page = ask("GET /api/v1/alarms").json();
    for (const picojson::value& item : json::array_of(page, "items"))
      texts.push_back(json::text_of(item, "code") + ": " + json::text_of(item.get("site"), "name"));
    return texts;
  }

  test::ApiNode api_{{}, true, protocol::kNewest, few_connections()};
  std::string secret_;
  std::map<std::string, contract::PlanCopy> copies_;
  std::map<std::string, contract::AgentReachView> reaches_;
  contract::PlanChanges last_;
  RoutingMode routing_ = RoutingMode::kOn;
};

TEST_F(SiteAgentsApi, AnInvitationEndsWithItsInviter) {
  api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kAdmin, "stored", false});
  api_.write(DeleteUserOp{"u", {}});
  EXPECT_EQ(join(secret_, "a", "a").outcome(), "401 invalid_invitation");
}

TEST_F(SiteAgentsApi, AMachineClaimsTheOnlyInvitedSiteThatHasOneOfItsAddresses) {
  write(PutSiteOp{"c", true, {"Shop c", {{"192.0.2.3:1", "dsl", 0}}, 1}, {}});
  write(PutSiteOp{"d", true, {"Shop d", {{"[2001:db8::4]:1", "dsl", 0}}, 1}, {}});
  const auto join_at = [&](const std::string& secret, const Texts& addresses) {
    const contract::SiteClaim claim{.credential = credential("x"), .addresses = addresses};
    return ask("POST /api/v1/site-agent/join", contract::to_json(claim),
               "Authorization: Join " + secret + "\r\n");
  };
  EXPECT_EQ(join_at(secret_, {"192.0.2.3"}).outcome(), "422 site_required");
  const std::string later = invite(R"({"all":true})").text("secret");
  EXPECT_EQ(join_at(later, {"192.0.2.3", "2001:db8::4"}).outcome(), "422 site_required");
  EXPECT_EQ(join_at(later, {"192.0.2.30", "2001:db8:0::4"}).text("name"), "Shop d");
}

TEST_F(SiteAgentsApi, AnInvitationOpensOnlyItsSitesAndEachOnce) {
  const std::string first = invite(R"({"sites":["Shop a"],"expires_in_seconds":60})").text("secret");
  EXPECT_EQ(join(first, "Hub", "x").outcome(), "403 site_not_invited");
  EXPECT_EQ(join(first, "Nowhere", "x").outcome(), "403 site_not_invited");
  EXPECT_EQ(join(secret_, "", "x").outcome(), "422 site_required");
  EXPECT_EQ(join(first, "", "a").text("name"), "Shop a");
  EXPECT_EQ(join(first, "", "a").outcome(), "200");
  EXPECT_EQ(join(first, "", "x").outcome(), "409 site_claimed");
  EXPECT_EQ(join(secret_, "Shop a", "x").outcome(), "409 site_claimed");
  EXPECT_EQ(invite(R"({"sites":["a"]})").outcome(), "409 site_has_agent");
  EXPECT_EQ(invite(R"({"all":true})").text("left_out"), "1");
  EXPECT_EQ(invite(R"({"tag":"none"})").outcome(), "422 no_such_site");
  EXPECT_EQ(invite(R"({"tag":"none","all":true})").status, 422);
  pass(61s);
  EXPECT_EQ(join(first, "", "a").outcome(), "401 invalid_invitation");
  EXPECT_EQ(join(invite(R"({"sites":["a"],"replace":true})").text("secret"), "", "x").outcome(), "200");
  EXPECT_EQ(take("a", begin_poll("a")), "401 unknown_agent");
}

TEST_F(SiteAgentsApi, AnAgentReadsAndReportsNothingOfAnotherSite) {
  for (const char* site : {"a", "b"}) join(site);
  const ApiAnswer plan = ask("POST /api/v1/site-agent/plan", "{}", as("a", "a"));
  EXPECT_NE(plan.body.find("hub:2"), std::string::npos);
  for (const std::string& foreign :
       {std::string("Shop b"), std::string("\"b:1"), copies_["b"].site().probe_key,
        copies_["b"].pairs().at({"pb", "hub"}).peer_key, ask("GET /api/v1/sites/hub/probe-key").text("key")})
    EXPECT_EQ(plan.body.find(foreign), std::string::npos) << foreign;
  for (const char* route : {"plan", "report"})
    EXPECT_EQ(ask(std::string("POST /api/v1/site-agent/") + route, "{}", as("b", "a")).outcome(),
              "401 unknown_agent");
  for (const char* route : {"sites", "sites/a", "sites/a/agent", "site-agents", "policies/pa"})
    EXPECT_EQ(ask(std::string("GET /api/v1/") + route, "", as("a", "a")).status, 401) << route;
  EXPECT_EQ(report("a", {{"pb", "hub"}, {"pb", "b"}, {"pb", "a"}, {"pa", "b"}, {"pa", "a"}}).text("accepted"),
            "0");
  EXPECT_EQ((*api_.node).store().tables().agents().routes.size(), 0U);
}

TEST_F(SiteAgentsApi, ARevokedAgentLearnsNothingMoreEvenIfItWasWaiting) {
  join("a");
  const ConnId waiting = begin_poll("a");
  EXPECT_EQ(take("a", waiting), "0");
  EXPECT_EQ(ask("DELETE /api/v1/sites/a/agent").outcome(), "204");
  EXPECT_EQ(take("a", waiting), "200");
  EXPECT_FALSE(last_.site);
  EXPECT_NE(ask("GET /api/v1/sites/a/probe-key").text("key"), copies_["a"].site().probe_key);
  EXPECT_EQ(take("a", begin_poll("a")), "401 agent_revoked");
  EXPECT_EQ(report("a", {{"pa", "hub"}}).outcome(), "401 agent_revoked");
  EXPECT_EQ(join(secret_, "a", "a").outcome(), "401 agent_revoked");
  EXPECT_EQ(join(secret_, "a", "x").outcome(), "409 site_claimed");
  EXPECT_EQ(ask("GET /api/v1/sites/a/agent").text("state"), "revoked");
}

TEST_F(SiteAgentsApi, ASwitchWakesBothEndsAndNobodyElse) {
  std::map<std::string, ConnId> polls;
  join_all({"a", "b", "hub"});
  for (const char* site : {"a", "b", "hub"}) polls[site] = begin_poll(site);
  api_.work();
  measure("a", "hub:2", PathStatus::kUp);
  EXPECT_EQ(take("a", polls["a"]), "200");
  EXPECT_EQ(take("hub", polls["hub"]), "200");
  const std::string id = path_id(path("a", "hub:2"));
  EXPECT_EQ(copies_["a"].pairs().at({"pa", "hub"}).paths.front(),
            (contract::PlannedPath{id, "a:1", "hub:2", 1, "", true}));
  EXPECT_EQ(copies_["hub"].pairs().at({"pa", "a"}).paths.front(),
            (contract::PlannedPath{id, "hub:2", "a:1"}));
  EXPECT_EQ(copies_["hub"].pairs().at({"pa", "a"}).selected_path, id);
  EXPECT_EQ(take("b", polls["b"]), "0");
  pass(10s);
  EXPECT_EQ(take("b", polls["b"]), "200");
  EXPECT_TRUE(last_.parts.empty());
}

TEST_F(SiteAgentsApi, WaitingAgentsHaveLimitedPlacesAndLeaveANodeThatDrains) {
  write(PutSiteOp{"c", true, {"c", {}, 1}, {}});
  secret_ = invite(R"({"all":true})").text("secret");
  join_all({"a", "b", "c", "hub"});
  const ConnId first = begin_poll("a");
  const ConnId second = begin_poll("a");
  EXPECT_EQ(take("a", first), "200") << "an agent has one place";
  for (const char* site : {"b", "c"}) EXPECT_EQ(take(site, begin_poll(site)), "0");
  EXPECT_EQ(take("hub", begin_poll("hub")), "200");
  EXPECT_GT(last_.pause_ms, 0U);
  api_.dispatcher().set_draining(true);
  EXPECT_EQ(take("a", second), "503 busy");
}

TEST_F(SiteAgentsApi, ARouteThatDiffersRaisesAnAlarmAfterAWhile) {
  measure("a", "hub:1", PathStatus::kUp);
  join("a");
  const contract::RouteView failed{RouteState::kFailed, "", "no gateway"};
  EXPECT_EQ(report("a", {{"pa", "hub", failed}}).text("accepted"), "1");
  EXPECT_EQ(take("a", begin_poll("a")), "200");
  EXPECT_EQ(copies_["a"].pairs().at({"pa", "hub"}).recorded, failed);
  EXPECT_EQ(alarms(), Texts{});
  pass(40s);
  EXPECT_EQ(alarms(), Texts{"route_differs: Shop a"});
  routing_ = RoutingMode::kDryRun;
  EXPECT_EQ(take("a", begin_poll("a", 0)), "200");
  pass(200ms);
  EXPECT_EQ(alarms(), Texts{});
}

TEST_F(SiteAgentsApi, AnAgentThatStopsAskingIsSilentUnlessItsSiteIsInMaintenance) {
  for (const char* site : {"a", "b"}) join(site);
  for (int i = 0; i < 9; ++i) {
    pass(10s);
    EXPECT_EQ(take("b", begin_poll("b", 0)), "200");
  }
  EXPECT_EQ(alarms(), Texts{"agent_silent: Shop a"});
  EXPECT_EQ(json::array_of(ask("GET /api/v1/site-agents?state=silent").json(), "items").size(), 1U);
  EXPECT_EQ(
      ask("PUT /api/v1/sites/a", R"({"name":"Shop a","endpoints":[],"maintenance":{"until":"2100-01-01"}})")
          .outcome(),
      "200");
  for (const std::string& alarm : alarms()) EXPECT_FALSE(alarm.starts_with("agent_silent")) << alarm;
  EXPECT_EQ(take("a", begin_poll("a", 0)), "200");
  pass(200ms);
  EXPECT_EQ(ask("GET /api/v1/sites/a/agent").text("state"), "online");
}

const std::string kTunnelKey = std::string(43, 'A') + "=";

TEST_F(SiteAgentsApi, PeersLearnKeysAndAddressesUntilTheSiteIsRevoked) {
  write(PutSiteOp{"a", false, {"Shop a", {{"auto@eth1", "lte", 0}}, 1}, {}});
  join("a");
  join("hub");
  EXPECT_EQ(announce("a", {"-" + kTunnelKey.substr(1)}).substr(0, 3), "422");
  EXPECT_EQ(announce("a", {kTunnelKey, {}, {"1.2.3.4 dev x"}}).substr(0, 3), "422");
  ASSERT_EQ(announce("a", {kTunnelKey, {}, {"198.51.100.9"}, {"b", "hub"}}), "200");
  const contract::PlannedPair pair = planned("hub", "pa", "a");
  EXPECT_EQ(pair.peer_agent.value().tunnel_key, kTunnelKey);
  EXPECT_EQ(pair.peer_agent.value().slot, 2U);
  EXPECT_EQ(pair.paths.at(0).peer_address, "198.51.100.9");
  EXPECT_TRUE(pair.paths.at(0).is_peer_metered);
  ASSERT_EQ(ask("DELETE /api/v1/sites/a/agent").status, 204);
  EXPECT_EQ(planned("hub", "pa", "a").peer_agent, std::nullopt);
}

TEST_F(SiteAgentsApi, AnAgentMeasuresOnlyItsOwnLinesAndPaths) {
  for (const char* site : {"a", "b", "hub"}) join(site);
  const auto up = [](const std::string& site, const std::string& peer) {
    return contract::ReportedPath{"p" + site, peer, path_id(path(site, "hub:1")), true, 1'000};
  };
  EXPECT_EQ(accepted("a", {{}, {{"a:1", true}}, {up("a", "hub")}}), 0U) << "the nodes measure this site";
  ASSERT_EQ(announce("a", {kTunnelKey}), "200");
  contract::ReportedPath foreign = up("b", "hub");
  foreign.policy = "pa";
  EXPECT_EQ(accepted("a", {{}, {{"b:1", true}, {"hub:1", false}}, {up("b", "hub"), foreign}}), 0U);
  EXPECT_EQ(accepted("hub", {{}, {}, {up("a", "a")}}), 0U);

  EXPECT_EQ(accepted("a", {{}, {{"a:1", true}}, {up("a", "hub")}}), 2U);
  EXPECT_EQ(planned("a", "pa", "hub").selected_path, path_id(path("a", "hub:1")));
  EXPECT_EQ(copies_["a"].site().lines.at(0).reachable, true);
  EXPECT_EQ(accepted("hub", {{}, {}, {{"pa", "a", path_id(path("a", "hub:1"))}}}), 1U);
  EXPECT_EQ(planned("a", "pa", "hub").verdicts.value().down, Texts{path_id(path("a", "hub:1"))});
}

TEST_F(SiteAgentsApi, AMissingCostThatDecidesRaisesAnAlarm) {
  write(PutSiteOp{
      "hub", false, {"Hub", {{"hub:1", "fiber", SiteEndpoint::kUnknownCost}, {"hub:2", "lte", 4}}, 1}, {}});
  write(PutPolicyOp{"pa", false, {"from a", true, "a", "hub", PathPreference::kCost, {}, {}, {}}, {}});
  measure("a", "hub:2", PathStatus::kUp);
  EXPECT_EQ(alarms(), Texts{});
  measure("a", "hub:1", PathStatus::kUp);
  EXPECT_EQ(alarms(), Texts{"cost_missing: Hub"});
  EXPECT_NE(ask("GET /api/v1/policies/pa/pairs?paths=1").body.find("(hub:1) has no cost"), std::string::npos);
}

}  // namespace
}  // namespace patronus::api::site_agents_api_test
