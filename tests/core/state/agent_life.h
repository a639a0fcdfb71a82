// Random operations on the agents of sites. Most of them name what the state has, so they succeed.
#pragma once

#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "core/state/store.h"

namespace patronus::test {

// `pick(n)` returns a random number below n.
inline SiteAgentOp random_agent_op(const Tables& tables, const auto& pick) {
  const auto any_key = [&](const auto& rows) {
    if (rows.empty()) return std::string("none");
    return std::next(rows.begin(), static_cast<ptrdiff_t>(pick(rows.size())))->first;
  };
  const auto claim_of = [&](const std::string& site) {
    const SiteAgent* agent = tables.agents().agents.find(site);
    return agent == nullptr ? Index{1} : agent->revision;
  };
  const uint64_t kind = pick(16);
  if (kind == 0) return WithdrawInvitationOp{any_key(tables.agents().invitations.rows())};
  if (kind == 1) return RevokeAgentOp{any_key(tables.sites())};
  if (kind < 4) {
    InviteSitesOp op{"i" + std::to_string(pick(1'000)), "hash", {}, static_cast<int64_t>(pick(300'000))};
    for (const auto& site : tables.sites()) {
      if (pick(3) > 0) op.sites.push_back(site.first);
    }
    return op;
  }
  if (kind < 9) {
    return ClaimSiteOp{any_key(tables.agents().invitations.rows()), any_key(tables.sites()),
                       "c" + std::to_string(pick(4))};
  }
  AgentReportsOp op;
  const std::string site = any_key(tables.sites());
  op.heartbeats.push_back({site, claim_of(site), {"host", "1", static_cast<RoutingMode>(1 + pick(3))}});
  for (const PolicyPair& pair : tables.pairs()) {
    const bool is_source = pick(2) == 0;
    const std::string& own = (is_source ? pair.source : pair.destination)->id;
    const std::string& peer = (is_source ? pair.destination : pair.source)->id;
    if (pick(2) == 0)
      op.routes.push_back(
          {own, claim_of(own), pair.policy->id, peer, {static_cast<RouteState>(1 + pick(7)), pick(3)}});
  }
  return op;
}

}  // namespace patronus::test
