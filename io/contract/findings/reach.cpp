#include <algorithm>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/contract/findings/balancers.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

using contract::BalancerList;
using contract::BalancerView;
using contract::ReachState;

constexpr const char* kShowBalancers = "patronusctl balancer list";

std::string ports_of(const contract::Reach& reach) {
  return (reach.ports.size() == 1 ? "port " : "ports ") +
         join(reach.ports, ", ", [](uint64_t port) { return std::to_string(port); });
}

void add_about(const BalancerView& balancer, Finding finding, std::vector<Finding>& findings) {
  finding.subject = {contract::SubjectKind::kBalancer, balancer.name};
  findings.push_back(std::move(finding));
}

void look_at_reach_of(const BalancerView& balancer, std::vector<Finding>& findings) {
  const std::string who = "load balancer " + balancer.name + " (" + balancer.address + ")";
  const bool holds = balancer.holds_address == true;
  const Severity severity = holds ? Severity::kCritical : Severity::kWarning;
  if (balancer.reach.state == ReachState::kUnreachable) {
    add_about(balancer,
              finding_of(severity, "balancer_unreachable", "",
                         "the other load balancers can't connect to " + who + " on " +
                             ports_of(balancer.reach) + ", and no client has connected either" +
                             (holds ? "; it holds the virtual IP address" : ""),
                         {"allow TCP " + ports_of(balancer.reach) + " in the host's firewall"}),
              findings);
  } else if (balancer.reach.state == ReachState::kForeign) {
    add_about(balancer,
              finding_of(severity, "balancer_unreachable", "",
                         "another cluster or server is responding at the address of " + who,
                         {"check that no other host is using " + balancer.address}),
              findings);
  }
}

void look_at_reach_of_address(const BalancerList& list, std::vector<Finding>& findings) {
  const std::string address = "the virtual IP address " + list.virtual_address;
  const auto holder = std::ranges::find(list.items, std::optional(true), &BalancerView::holds_address);
  if (list.address_reach.state == ReachState::kForeign) {
    findings.push_back(finding_of(
        Severity::kCritical, "virtual_address_conflict", "",
        "another cluster or server is responding at " + address + ", so clients connect to the wrong server",
        {"assign a different address to one of them; for this cluster, use `patronusctl balancer set "
         "--virtual-address ADDRESS`"}));
  } else if (list.address_reach.state == ReachState::kUnreachable && holder != list.items.end() &&
             holder->reach.state != ReachState::kUnreachable) {
    findings.push_back(finding_of(
        Severity::kCritical, "virtual_address_unreachable", "",
        "load balancer " + holder->name + " holds " + address +
            ", but the other load balancers can't connect to it on " + ports_of(list.address_reach),
        {"check that no other host is using this address, and that the network and the firewall on " +
         holder->name + " allow traffic to it"}));
  }
}

// Reports the load balancer with the most blocked VRRP peers, because the firewall is probably there.
void look_at_vrrp(const BalancerList& list, std::vector<Finding>& findings) {
  const auto worst = std::ranges::max_element(
      list.items, {}, [](const BalancerView& balancer) { return balancer.without_vrrp.size(); });
  if (worst == list.items.end() || worst->without_vrrp.empty()) return;
  const std::string others = join(worst->without_vrrp);
  add_about(*worst,
            finding_of(Severity::kWarning, "vrrp_blocked", "",
                       "VRRP traffic is blocked between load balancer " + worst->name + " and " + others +
                           ", so two of them may claim the virtual IP address at the same time",
                       {"allow IP protocol 112 between their hosts in both directions"}),
            findings);
}

}  // namespace

void look_at_reach(const BalancerList& list, std::vector<Finding>& findings) {
  for (const BalancerView& balancer : list.items) look_at_reach_of(balancer, findings);
  look_at_reach_of_address(list, findings);
  look_at_vrrp(list, findings);
  const auto unverified = std::ranges::find(
      list.items, ReachState::kUnverified, [](const BalancerView& balancer) { return balancer.reach.state; });
  if (unverified == list.items.end()) return;
  findings.push_back(finding_of(Severity::kOk, "balancers_unverified", "",
                                "the load balancers can't probe each other on " +
                                    ports_of(unverified->reach) +
                                    ", probably because a firewall allows only client traffic",
                                {"allow these connections as well so that a blocked load balancer can be "
                                 "detected. To see their status, run",
                                 kShowBalancers}));
}

}  // namespace patronus::findings
