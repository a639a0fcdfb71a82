// What the nodes' views of the load balancers mean together.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/findings/balancers.h"

namespace patronus::findings::balancer_findings_test {
namespace {

using namespace std::chrono_literals;
using contract::BalancerList;
using contract::BalancerState;
using contract::BalancerView;

constexpr int64_t kDayMs = 86'400'000;

BalancerView silent(const std::string& name, BalancerState state = BalancerState::kDown) {
  return {name, "address of " + name, "", true, state};
}

BalancerView up(const std::string& name, bool holds_address = false, uint64_t silent_ms = 0) {
  return {name, "address of " + name, "", true, BalancerState::kUp, silent_ms, true, true, 3, holds_address};
}

BalancerList with_address(std::vector<BalancerView> items) {
  return {.items = std::move(items), .virtual_address = "10.0.0.100"};
}

// Such as "critical no_balancer, warning balancer_down a".
std::string found_in(const std::vector<BalancerList>& views) {
  std::vector<Examined> examined(views.size());
  for (size_t i = 0; i < views.size(); ++i) examined[i].report.balancers = views[i];
  std::vector<Finding> found;
  look_at_balancers(examined, found);
  std::string text;
  for (const Finding& finding : found) {
    text += text.empty() ? "" : ", ";
    text += finding.severity == Severity::kOk        ? "advice "
            : finding.severity == Severity::kWarning ? "warning "
                                                     : "critical ";
    text += finding.code + (finding.subject.id.empty() ? "" : " " + finding.subject.id);
  }
  return text;
}

TEST(BalancerFindings, OneThatAnyNodeHearsIsUp) {
  const BalancerList deaf{{silent("a"), up("b")}};
  EXPECT_EQ(found_in({deaf}), "warning balancer_down a");
  EXPECT_EQ(found_in({deaf, {{up("a"), silent("b")}}}), "");
}

TEST(BalancerFindings, ANodeThatHasJustStartedNeitherRaisesNorHidesOne) {
  const BalancerList started =
      with_address({silent("a", BalancerState::kUnknown), silent("b", BalancerState::kUnknown)});
  EXPECT_EQ(found_in({started}), "");
  EXPECT_EQ(found_in({started, with_address({silent("a"), up("b", true)})}), "warning balancer_down a");
}

TEST(BalancerFindings, TheLastReportOfADeadNodeKeepsNobodyUp) {
  BalancerList last{{up("a"), up("b")}};
  age_balancers(last, limits::kBalancerSilence + 1s);
  EXPECT_EQ(found_in({last, {{silent("a"), silent("b")}}}),
            "critical no_balancer, warning balancer_down a, warning balancer_down b");
}

TEST(BalancerFindings, TheNewestStateSaysWhoIsEnrolled) {
  EXPECT_EQ(found_in({{.items = {silent("a")}, .revision = Index{5}}, {.revision = Index{6}}}), "");
}

TEST(BalancerFindings, ALiveAgentWithoutHaproxyServesNobody) {
  BalancerView stopped = up("a");
  stopped.haproxy_runs = false;
  EXPECT_EQ(found_in({{{stopped, up("b")}}}), "warning balancer_without_haproxy a");
  EXPECT_EQ(found_in({{{stopped}}}), "critical no_balancer, warning balancer_without_haproxy a");
}

TEST(BalancerFindings, ExactlyOneMustHoldTheAddress) {
  EXPECT_EQ(found_in({with_address({up("a", true), up("b")})}), "");
  EXPECT_EQ(found_in({with_address({up("a"), up("b")})}), "critical virtual_address_unheld");
  EXPECT_EQ(found_in({with_address({up("a", true), up("b", true)})}), "warning virtual_address_split");
  EXPECT_EQ(found_in({with_address({up("a", true, 4'000), up("b", true)})}), "") << "a has just failed";
  BalancerList just_set = with_address({up("a"), up("b")});
  just_set.settling = true;
  EXPECT_EQ(found_in({just_set}), "");
  BalancerView without_agent = silent("a");
  without_agent.checks = true;
  EXPECT_EQ(found_in({with_address({without_agent, up("b")})}), "warning balancer_down a") << "a may hold it";
}

TEST(BalancerFindings, TwoWithoutAgentsThatDifferentNodesSeeGetNoAdvice) {
  const auto seen = [](const std::string& address) {
    return BalancerList{{{address, address, "", false, BalancerState::kUp, 0, true}}};
  };
  EXPECT_EQ(found_in({seen("10.0.0.1"), seen("10.0.0.1")}), "advice one_balancer");
  EXPECT_EQ(found_in({seen("10.0.0.1"), seen("10.0.0.2")}), "");
}

TEST(BalancerFindings, ACertificateEndsSoonOnlyOnceAcmeShouldHaveRenewedIt) {
  const auto found_at = [](int64_t day, int64_t days, bool has_acme) {
    BalancerList list{.certificate = contract::CertificateView{.not_after = {days * kDayMs}},
                      .at = {day * kDayMs}};
    if (has_acme) list.acme.emplace();
    return found_in({list});
  };
  EXPECT_EQ(found_at(68, 90, false), "");
  EXPECT_EQ(found_at(70, 90, false), "warning shared_certificate_expires");
  EXPECT_EQ(found_at(4, 6, true), "");
  EXPECT_EQ(found_at(5, 6, true), "warning shared_certificate_expires");
  EXPECT_EQ(found_at(6, 6, true), "critical shared_certificate_expired");
}

}  // namespace
}  // namespace patronus::findings::balancer_findings_test
