#include "io/contract/findings/balancers.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/base/values/address.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

using contract::BalancerList;
using contract::BalancerState;
using contract::BalancerView;

constexpr int64_t kSharedDayMs = 86'400'000;
constexpr int64_t kSharedExpiryMs = 21 * kSharedDayMs;  // as for the nodes' certificates
constexpr const char* kAgentLog = "`journalctl -u patronus-agent`";

uint64_t silence_of(const BalancerView& balancer) { return balancer.silent_ms.value_or(UINT64_MAX); }
bool is_silent_for(const BalancerView& balancer, Duration time) {
  return silence_of(balancer) > static_cast<uint64_t>(in_ms(time));
}

// Keeps the better of two nodes' views of a load balancer: up before down before unknown, then the more
// recent one.
void merge_balancer(BalancerView& into, const BalancerView& other) {
  const auto rank = [](const BalancerView& balancer) {
    return std::pair(balancer.state == BalancerState::kUp     ? 0
                     : balancer.state == BalancerState::kDown ? 1
                                                              : 2,
                     silence_of(balancer));
  };
  const bool checks = into.checks || other.checks;
  if (rank(other) < rank(into)) into = other;
  into.checks = checks;
}

// True if the load balancer may be serving clients. HAProxy keeps working while its agent is down.
bool may_serve(const BalancerView& balancer) {
  return balancer.state == BalancerState::kUnknown || balancer.haproxy_runs.value_or(balancer.checks);
}

bool lacks_host(const BalancerList& list) {
  return !list.uncovered_names.empty() && list.uncovered_names.front() == list.host;
}

void look_at_balancer(const BalancerList& list, const BalancerView& balancer,
                      std::vector<Finding>& findings) {
  const auto add = [&](const char* code, const std::string& text, Help help) {
    findings.push_back(finding_of(Severity::kWarning, code, "", text, std::move(help)));
    findings.back().subject = {contract::SubjectKind::kBalancer, balancer.name};
  };
  const std::string who = "load balancer " + balancer.name + " (" + balancer.address + ")";
  if (!balancer.enrolled) return;
  if (balancer.state == BalancerState::kDown && balancer.checks) {
    add("balancer_down",
        "the agent on " + who + " is not reporting, so HAProxy receives no configuration updates",
        {"on the load balancer's host, run", "systemctl restart patronus-agent"});
  } else if (balancer.state == BalancerState::kDown) {
    add("balancer_down", who + " is down or can't reach any node",
        {"start the host and its patronus-agent service. Remove the load balancer only if it is permanently "
         "gone",
         "patronusctl balancer remove " + balancer.name, true});
  } else if (balancer.haproxy_runs == false) {
    add("balancer_without_haproxy",
        "HAProxy is not running on " + who + (balancer.error.empty() ? "" : ": " + balancer.error),
        {"check `journalctl -u haproxy` on that host for the cause, then start HAProxy",
         "systemctl restart haproxy"});
  } else if (!balancer.error.empty()) {
    add("balancer_impaired", who + " reported an error: " + balancer.error,
        {"check " + std::string(kAgentLog) + " on that host for details; the agent retries automatically"});
  }
  // If the shared certificate doesn't cover the host, HAProxy is right to serve the load balancer's own
  // certificate.
  if (balancer.certificate_overdue && balancer.certificate_current == false && !lacks_host(list)) {
    add("balancer_certificate_outdated", who + " is serving an outdated certificate",
        {"check " + std::string(kAgentLog) +
             " on that host for the cause. If it shows no errors, reload HAProxy there",
         "systemctl reload haproxy"});
  }
}

void look_at_virtual_address(const BalancerList& list, std::vector<Finding>& findings) {
  if (list.virtual_address.empty() || list.settling) return;
  std::vector<std::string> holders;
  bool may_be_held = false;
  for (const BalancerView& balancer : list.items) {
    // Ignore old reports: the last report of a load balancer that has just failed still claims the address.
    if (balancer.holds_address == true && !is_silent_for(balancer, 2 * limits::kBalancerReportInterval))
      holders.push_back(balancer.name);
    may_be_held = may_be_held || (balancer.enrolled && balancer.holds_address.value_or(may_serve(balancer)));
  }
  const std::string address = "the virtual IP address " + list.virtual_address;
  if (!may_be_held) {
    findings.push_back(
        finding_of(Severity::kCritical, "virtual_address_unheld", "",
                   "no load balancer holds " + address + ", so clients can't connect to it",
                   {"keepalived must be installed and running on the load balancers; check " +
                        std::string(kAgentLog) + " on each for details. To see their status, run",
                    "patronusctl balancer list"}));
  } else if (holders.size() > 1) {
    findings.push_back(finding_of(Severity::kWarning, "virtual_address_split", "",
                                  "load balancers " + join(holders) + " each hold " + address +
                                      ", so clients may lose their connections",
                                  {"allow VRRP (IP protocol 112) between their hosts. If the network doesn't "
                                   "support it, use multiple DNS records instead",
                                   "patronusctl balancer unset --virtual-address", true}));
  }
}

void look_at_shared_certificate(const BalancerList& list, std::vector<Finding>& findings) {
  const Help again{"the load balancers retry automatically. To retry now, run",
                   "patronusctl balancer certificate acme --renew"};
  if (list.acme && !list.acme->error.empty()) {
    const std::string check = list.acme->dns_provider.empty()
                                  ? "check that the load balancers are reachable on port 80 under each name"
                                  : "check that the DNS provider credentials are correct and that the "
                                    "provider hosts the zone for each name";
    findings.push_back(finding_of(
        Severity::kWarning, "acme_fails", "",
        (list.acme->due ? "failed to obtain a certificate via ACME: "
                        : "the ACME certificate is missing a name: ") +
            list.acme->error,
        {check + ". Remove unneeded names with patronusctl balancer unset --name NAME. Otherwise, " +
             again.advice,
         again.command}));
  }
  if (!list.certificate) return;
  const Help replace = list.acme ? again
                                 : Help{"install a new certificate",
                                        "patronusctl balancer certificate set fullchain.pem privkey.pem"};
  const int64_t end_ms = list.certificate->not_after.unix_ms;
  const int64_t left_ms = end_ms - list.at.unix_ms;
  // ACME renews when a third of the time is left, and some of its certificates last only for days.
  const int64_t soon_ms = list.acme
                              ? std::min(kSharedExpiryMs, (end_ms - list.certificate->not_before.unix_ms) / 6)
                              : kSharedExpiryMs;
  if (left_ms <= 0) {
    findings.push_back(finding_of(Severity::kCritical, "shared_certificate_expired", "",
                                  "the load balancer certificate has expired, so clients reject it",
                                  replace));
  } else if (left_ms <= soon_ms) {
    const auto days = static_cast<uint64_t>(left_ms / kSharedDayMs);
    findings.push_back(finding_of(
        Severity::kWarning, "shared_certificate_expires", "",
        "the load balancer certificate expires " + (days == 0 ? "within a day" : "in " + plural(days, "day")),
        replace));
  }
  if (!list.uncovered_names.empty() && !list.acme) {
    findings.push_back(
        finding_of(lacks_host(list) ? Severity::kWarning : Severity::kOk, "shared_certificate_lacks_name", "",
                   "the load balancer certificate does not cover " + join(list.uncovered_names), replace));
  }
}

void look_at_balancer_count(const BalancerList& list, std::vector<Finding>& findings) {
  if (list.items.empty()) return;
  // A load balancer without an agent may have been retired on purpose, so this is only a warning.
  if (std::ranges::none_of(list.items, [](const BalancerView& balancer) {
        return balancer.enrolled || may_serve(balancer);
      })) {
    const BalancerView& last = *std::ranges::min_element(list.items, {}, silence_of);
    findings.push_back(
        finding_of(Severity::kWarning, "no_balancer", "",
                   "load balancer " + last.name +
                       " has stopped sending health checks, so its clients probably can't connect",
                   {"start HAProxy on that host. Remove the load balancer only if it is permanently gone",
                    "patronusctl balancer remove " + last.name, true}));
    return;
  }
  if (std::ranges::none_of(list.items, may_serve)) {
    findings.push_back(finding_of(
        Severity::kCritical, "no_balancer", "", "all load balancers are down, so clients can't connect",
        {"start at least one load balancer. To see their status, run", "patronusctl balancer list"}));
    return;
  }
  const BalancerView& first = list.items.front();
  // If the health checks come over loopback, all nodes are on the load balancer's machine, as with `make
  // run`.
  if (list.items.size() > 1 || (!first.enrolled && Address{first.address, 0}.is_loopback())) return;
  findings.push_back(finding_of(
      Severity::kOk, "one_balancer", "",
      "there is only one known load balancer (" + first.name + "); if it fails, clients can't connect",
      {"add a second load balancer with `patronusctl balancer setup` on a node's host, or on a dedicated "
       "host with a token from `patronusctl node invite --kind balancer`"}));
}

}  // namespace

void age_balancers(BalancerList& view, Duration elapsed) {
  for (BalancerView& balancer : view.items) {
    if (balancer.silent_ms) *balancer.silent_ms += static_cast<uint64_t>(in_ms(elapsed));
    if (elapsed > limits::kBalancerCheckValid) balancer.checks = false;
    // The reporting node may have heard from the load balancer since its report, so the state is unknown.
    if (balancer.state == BalancerState::kUp && is_silent_for(balancer, limits::kBalancerSilence))
      balancer = {balancer.name,           balancer.address,   balancer.node,  balancer.enrolled,
                  BalancerState::kUnknown, balancer.silent_ms, balancer.checks};
  }
  std::erase_if(view.items, [](const BalancerView& balancer) {
    return !balancer.enrolled && balancer.state == BalancerState::kUnknown;
  });
}

BalancerList merged_balancers(BalancerList base, const std::vector<const BalancerList*>& others) {
  std::vector<BalancerView> all = std::exchange(base.items, {});
  std::ranges::copy_if(all, std::back_inserter(base.items), &BalancerView::enrolled);
  const size_t enrolled = base.items.size();
  for (const BalancerList* other : others) {
    all.insert(all.end(), other->items.begin(), other->items.end());
    if (base.address_reach.state == contract::ReachState::kUnknown) base.address_reach = other->address_reach;
    base.settling = base.settling && other->settling;
    base.at.unix_ms = std::max(base.at.unix_ms, other->at.unix_ms);
  }
  for (const BalancerView& balancer : all) {
    const auto known = std::ranges::find_if(base.items, [&](const BalancerView& item) {
      const bool has_name = item.name == balancer.name;
      const bool has_address = item.address == balancer.address;
      return item.enrolled == balancer.enrolled ? has_name && has_address
                                                : item.enrolled && (has_name || has_address);
    });
    if (known == base.items.end()) {
      if (!balancer.enrolled && base.items.size() < enrolled + limits::kBalancersMax)
        base.items.push_back(balancer);
    } else if (known->enrolled == balancer.enrolled) {
      merge_balancer(*known, balancer);
    }
  }
  // Drop load balancers that are down and have no agent, unless no other is known: containers change their
  // addresses.
  const auto is_gone = [](const BalancerView& balancer) {
    return !balancer.enrolled && balancer.state == BalancerState::kDown;
  };
  if (!std::ranges::all_of(base.items, is_gone)) std::erase_if(base.items, is_gone);
  // Another node's view may be from before the shared certificate was set.
  for (BalancerView& balancer : base.items) {
    if (balancer.certificate && base.certificate)
      balancer.certificate_current = balancer.certificate->fingerprint == base.certificate->fingerprint;
  }
  return base;
}

void look_at_balancers(const std::vector<Examined>& examined, std::vector<Finding>& findings) {
  std::vector<const BalancerList*> views;
  for (const Examined& member : examined) {
    if (member.report.balancers) views.push_back(&*member.report.balancers);
  }
  if (views.empty()) return;
  const BalancerList list =
      merged_balancers(**std::ranges::max_element(views, {}, &BalancerList::revision), views);
  look_at_balancer_count(list, findings);
  look_at_reach(list, findings);
  for (const BalancerView& balancer : list.items) look_at_balancer(list, balancer, findings);
  const auto serves = [](const BalancerView& balancer) { return balancer.enrolled && may_serve(balancer); };
  if (std::ranges::any_of(list.items, serves)) look_at_virtual_address(list, findings);
  look_at_shared_certificate(list, findings);
}

}  // namespace patronus::findings
