// Trials about the agents of sites, at nodes that lag or restart.
#include <memory>
#include <string>
#include <vector>

#include "core/node/message.h"
#include "io/base/json/members.h"
#include "io/contract/codec.h"
#include "io/contract/sdwan/plan_copy.h"
#include "sim/scenarios/procedures/apart.h"

namespace patronus::sim {
namespace {

class SiteAgentTrials final : public ApartTrials {
 public:
  using ApartTrials::ApartTrials;
  std::vector<Trial> all() override {
    Profile profile = calm_profile(3);
    profile.ceilings = {};
    return {{"agents of sites change nodes", true,
             [this, profile] { try_apart(profile, {}, &SiteAgentTrials::agents_change_nodes); }}};
  }

 private:
  void agents_change_nodes();
  void join_at_two_nodes();
  void report_until_recorded();

  static std::string site_body(const std::string& name) {
    return R"({"name":")" + name + R"(","endpoints":[{"address":"192.0.2.1:7700","interface_type":"dsl"}]})";
  }
  std::string create(const std::string& path, const std::string& body, const std::string& field) {
    return json::text_of(read(insist(ask_as_admin(leader()->id(), "POST", path, body), 201, path)), field);
  }
  Question as_agent(HostId node, const std::string& route, const std::string& body) const {
    return {node, "POST", "/api/v1/site-agent/" + route,
            "",   body,   "Authorization: " + contract::agent_authorization(site_, credential_) + "\r\n"};
  }
  Question poll(HostId node) const { return as_agent(node, "plan", contract::to_json(copy_.request())); }
  void take(const HttpAnswer& response) {
    expect(response, 200, "an agent's plan");
    copy_.take(contract::from_json<contract::PlanChanges>(response.body));
  }
  // A node that doesn't lead gets no entries until ask_lagging().
  HostId let_one_lag();
  HttpAnswer ask_lagging(const Question& request);

  std::string site_;
  std::string credential_;
  contract::PlanCopy copy_;
};

HostId SiteAgentTrials::let_one_lag() {
  expect_one_state();
  const HostId held = others(leader()->id())[tape_.choose(2)];
  const size_t entries = MessageBody(AppendRequest{}).index();
  network_.set_filter([=](HostId, HostId to, size_t kind) { return to != held || kind != entries; });
  return held;
}

HttpAnswer SiteAgentTrials::ask_lagging(const Question& request) {
  begin(1, request);
  pass(4 * profile_.latency_max + std::chrono::milliseconds(1));
  network_.set_filter({});
  return finish(1);
}

void SiteAgentTrials::join_at_two_nodes() {
  const std::string secret = create("/api/v1/site-invitations", R"({"sites":["shop"]})", "secret");
  std::vector<Question> joins;
  for (const HostId node : others(any())) {
    const contract::SiteClaim claim{"", std::string(40, static_cast<char>('a' + joins.size()))};
    joins.push_back({node, "POST", "/api/v1/site-agent/join", "", contract::to_json(claim),
                     "Authorization: Join " + secret + "\r\n"});
  }
  const std::vector<HttpAnswer> responses = ask_all(joins);
  const size_t winner = responses[0].status == 200 ? 0 : 1;
  expect(responses[winner], 200, "the first claim of a site");
  expect_problem(responses[1 - winner], 409, "site_claimed", "the second claim of a site");
  credential_ = std::string(40, static_cast<char>('a' + winner));
}

// A report is lost if its node restarts, so the agent repeats it.
void SiteAgentTrials::report_until_recorded() {
  const contract::PlanCopy::PairId id = copy_.pairs().begin()->first;
  const contract::RouteView applied{RouteState::kNotAllowed, "", "10.0.0.0/8"};
  const std::string report = contract::to_json(contract::RouteReport{{{id.first, id.second, applied}}});
  const HostId first = any();
  insist(as_agent(first, "report", report), 202, "a report");
  restart(host(first));
  for (int left = 20; copy_.pairs().at(id).recorded != applied; --left) {
    expect_that(left > 0, "what an agent reports is never recorded");
    insist(as_agent(any(), "report", report), 202, "a report");
    pass(std::chrono::milliseconds(500));
    take(insist(poll(any()), 200, "an agent's plan"));
  }
}

void SiteAgentTrials::agents_change_nodes() {
  site_ = create("/api/v1/sites", site_body("shop"), "id");
  const std::string hub = create("/api/v1/sites", site_body("hub"), "id");
  create("/api/v1/policies",
         R"({"name":"p","source_site":")" + site_ + R"(","destination_site":")" + hub + "\"}", "id");
  join_at_two_nodes();
  take(insist(poll(any()), 200, "an agent's plan"));
  expect_that(copy_.pairs().size() == 1, "an agent's plan lacks its pair");

  HostId lagging = let_one_lag();
  expect(ask(ask_as_admin(leader()->id(), "PUT", "/api/v1/sites/" + hub, site_body("centre"))), 200,
         "a new name");
  take(ask(poll(leader()->id())));
  take(ask_lagging(poll(lagging)));
  expect_that(copy_.pairs().begin()->second.peer_name == "centre", "a node that lags has sent an older plan");

  lagging = let_one_lag();
  const std::string agent = "/api/v1/sites/" + site_ + "/agent";
  expect(ask(ask_as_admin(leader()->id(), "DELETE", agent)), 204, "a revocation");
  expect_problem(ask_lagging(poll(lagging)), 401, "agent_revoked",
                 "a revoked agent's plan at a node that lags");

  const std::string secret = create("/api/v1/site-invitations", R"({"sites":["shop"]})", "secret");
  credential_ = std::string(40, 'c');
  insist({any(), "POST", "/api/v1/site-agent/join", "",
          contract::to_json(contract::SiteClaim{"", credential_}), "Authorization: Join " + secret + "\r\n"},
         200, "a claim after a revocation");
  report_until_recorded();
  expect_one_state();
}

}  // namespace

std::unique_ptr<Trials> site_agent_trials(Examination& shared) {
  return std::make_unique<SiteAgentTrials>(shared);
}

}  // namespace patronus::sim
