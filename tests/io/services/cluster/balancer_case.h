// A node with an authority, to which the tests speak as an administrator and as the agents of load balancers.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "io/base/json/base64.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/codec.h"
#include "io/contract/findings/findings.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/services/cluster/enrolment/balancers.h"
#include "tests/io/services/api_node.h"
#include "tests/io/services/cluster/fake_issuer.h"

namespace patronus::test {

class BalancerCase : public ::testing::Test {
 protected:
  explicit BalancerCase(protocol::Version version = protocol::kNewest)
      : api_({.self = "", .version = "", .joins = join_settings()}, true, version) {
    api_.node.write(api::missing_authority(cluster().joins, state(), api_.crypto).value());
    cluster().revocations_pem = "lists";
    api_.write(OpenSessionOp{"long", "u", 1, kLongMs, kLongMs, "", ""});
  }

  api::ClusterService& cluster() { return api_.services().cluster; }
  const Store& state() const { return (*api_.node).store(); }
  const LiveSettings& settings() { return api_.services().settings.values(); }

  // Afterwards it does what the driver does after each event.
  ApiAnswer ask(const std::string& line, const std::string& body = {}, const std::string& headers = {}) {
    api_.token = api_.token_of("u", "long", "admin");
    ApiAnswer response = api_.ask(line, body, headers);
    (void)api::follow_balancers(cluster(), api_.services().settings, api_.node.now());
    return response;
  }

  static std::string credential_of(const std::string& machine) { return std::string(40, 'c') + machine; }
  static contract::BalancerEnrolment enrolment(const std::string& name, int number) {
    return {name, "10.0.0." + std::to_string(number), "", credential_of(name), "key of " + name};
  }
  // With the cluster secret, unless there is an invitation's header.
  ApiAnswer enrol(const contract::BalancerEnrolment& request, const std::string& invitation = {}) {
    const std::string body = contract::to_json(request);
    const std::string proof = "Authorization: Renewal " + auth::renewal_token(body, api_.crypto) + "\r\n";
    return ask("POST /api/v1/balancer/enrolment", body, invitation.empty() ? proof : invitation);
  }
  void enrol_two() {
    ASSERT_EQ(enrol(enrolment("one", 1)).outcome(), "200");
    ASSERT_EQ(enrol(enrolment("two", 2)).outcome(), "200");
  }
  // Returns the header with its secret.
  std::string invite(const std::string& body = {}) {
    const ApiAnswer made = ask("POST /api/v1/cluster/join-tokens", body);
    EXPECT_EQ(made.status, 201) << made.body;
    const auto token = *auth::parse_join_token(made.text("token"));
    return "Authorization: Join " + json::base64url_encode(token.secret) + "\r\n";
  }
  ApiAnswer as_agent(const std::string& machine, const std::string& route, const std::string& body = {}) {
    return ask("POST /api/v1/balancer/" + route, body,
               "Authorization: Balancer " + credential_of(machine) + "\r\n");
  }
  contract::BalancerConfiguration report(const std::string& machine,
                                         const contract::BalancerReport& said = {.haproxy_runs = true}) {
    const ApiAnswer response = as_agent(machine, "report", contract::to_json(said));
    EXPECT_EQ(response.status, 200) << response.body;
    return contract::from_json<contract::BalancerConfiguration>(response.body);
  }
  ApiAnswer set(const std::string& body) { return ask("PATCH /api/v1/cluster/balancers", body); }
  contract::BalancerList list() {
    return contract::from_json<contract::BalancerList>(ask("GET /api/v1/cluster/balancers").body);
  }
  // The codes of the findings, without those that a lone node always has.
  std::string findings() {
    std::string codes;
    for (const auto& finding :
         contract::from_json<findings::FindingList>(ask("GET /api/v1/cluster/findings").body).findings) {
      if (finding.text.contains("balancer") || finding.code == "acme_fails")
        codes += (codes.empty() ? "" : " ") + finding.code;
    }
    return codes;
  }

  static constexpr int64_t kLongMs = int64_t{300} * 24 * ApiNode::kHourMs;
  ApiNode api_;
};

}  // namespace patronus::test
