// Applies the operations on the agents of sites, and reads their rows.
#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/state/sdwan/site_agents.h"
#include "core/state/sdwan/tables.h"

namespace patronus {
namespace {

constexpr uint32_t kLastKeyGeneration = 1'000'000'000;

bool are_ascending_ids(const std::vector<std::string>& ids) {
  return !ids.empty() && std::adjacent_find(ids.begin(), ids.end(), std::greater_equal<>()) == ids.end();
}

}  // namespace

WriteResult Tables::apply(const SiteAgentOp& op, Index at, const Stamp& stamp) {
  return std::visit([&](const auto& concrete) { return execute(concrete, at, stamp); }, op);
}

WriteResult Tables::execute(const InviteSitesOp& op, Index at, const Stamp& stamp) {
  if (!SiteTable::is_table_id(op.id) || op.secret_hash.empty() || !are_ascending_ids(op.sites))
    return refused(Outcome::kRefused);
  if (agents_.invitations.contains(op.id)) return refused(Outcome::kExists);
  spend((agents_.invitations.size() + op.sites.size()) * limits::kLookedKeyWork);
  const auto has_expired = [&](const auto& row) { return row.second.expires_wall_ms <= stamp.wall_ms; };
  size_t invitations = 1;
  size_t sites = op.sites.size();
  for (const auto& row : agents_.invitations.rows()) {
    if (has_expired(row)) continue;
    ++invitations;
    sites += row.second.sites.size();
  }
  if (invitations > limits::kSiteInvitationsMax || sites > limits::kInvitedSitesMax) {
    WriteResult full = refused(Outcome::kLimitReached);
    full.number = sites > limits::kInvitedSitesMax ? limits::kInvitedSitesMax : limits::kSiteInvitationsMax;
    return full;
  }
  agents_.invitations.erase_if(has_expired);
  agents_.invitations.put(op.id, {op.secret_hash, op.sites, at, stamp.wall_ms + op.life_ms, op.inviter});
  return done(op.id);
}

WriteResult Tables::execute(const WithdrawInvitationOp& op, Index, const Stamp&) {
  if (!agents_.invitations.contains(op.id)) return refused(Outcome::kNotFound);
  agents_.invitations.erase(op.id);
  return done(op.id);
}

WriteResult Tables::execute(const ClaimSiteOp& op, Index at, const Stamp& stamp) {
  if (op.credential_hash.empty()) return refused(Outcome::kRefused);
  const SiteInvitation* invitation = agents_.invitations.find(op.invitation);
  if (invitation == nullptr || invitation->expires_wall_ms <= stamp.wall_ms)
    return refused(Outcome::kNotFound);
  if (!invitation->names(op.site) || site(op.site) == nullptr) return refused(Outcome::kNoSuchSite);
  const SiteAgent* before = agents_.agents.find(op.site);
  if (before != nullptr && before->credential_hash == op.credential_hash)
    return before->is_revoked ? refused(Outcome::kSuperseded) : done(op.site);
  if (!may_claim(*this, *invitation, op.site)) return refused(Outcome::kExists);
  if (before != nullptr && !before->is_revoked) replace_probe_key(op.site, at, stamp);
  agents_.agents.put(
      op.site, {op.credential_hash, false, at, stamp.wall_ms, stamp.lease_ms, stamp.wall_ms, op.status});
  journal_.note({op.site, {}}, at);
  (void)take_reach(op.site, op.reach, at);
  note_links_of(op.site, at);
  WriteResult result = done(op.site);
  result.created = true;
  return result;
}

WriteResult Tables::execute(const RevokeAgentOp& op, Index at, const Stamp& stamp) {
  if (site(op.site) == nullptr) return refused(Outcome::kNoSuchSite);
  if (agents_.active(op.site) == nullptr) return refused(Outcome::kNotFound);
  replace_probe_key(op.site, at, stamp);
  agents_.agents.edit(op.site, [&](SiteAgent& agent) {
    agent.is_revoked = true;
    agent.revision = at;
    agent.since_wall_ms = stamp.wall_ms;
  });
  journal_.note({op.site, {}}, at);
  return done(op.site);
}

bool Tables::take_reach(const std::string& id, const AgentReach& reach, Index at) {
  if (agents_.agents.find(id)->reach == reach) return false;
  agents_.agents.edit(id, [&](SiteAgent& agent) {
    if (agent.reach.tunnel_key != reach.tunnel_key)
      agent.key_revision = reach.tunnel_key.empty() ? Index{} : at;
    agent.reach = reach;
  });
  return true;
}

void Tables::note_links_of(const std::string& id, Index at) {
  for (const SiteLink& link : index_.links_of(id)) {
    journal_.note(link, at);
    spend(limits::kCopiedRowWork);
  }
}

void Tables::replace_probe_key(const std::string& id, Index at, const Stamp& stamp) {
  SiteContent fields = site(id)->fields;
  fields.key_generation = fields.key_generation % kLastKeyGeneration + 1;
  ImportPlan<SiteContent> planned{Outcome::kOk, {{id, std::move(fields), site(id)}}};
  carry_out(planned, at, stamp);
}

WriteResult Tables::execute(const AgentReportsOp& op, Index at, const Stamp& stamp) {
  const auto is_current = [&](const auto& report) {
    const SiteAgent* agent = agents_.active(report.site);
    return agent != nullptr && agent->revision == report.claim;
  };
  spend((op.heartbeats.size() + op.routes.size()) * limits::kCopiedRowWork);
  WriteResult result;
  for (const AgentHeartbeat& heartbeat : op.heartbeats) {
    if (!is_current(heartbeat)) continue;
    agents_.agents.edit(heartbeat.site, [&](SiteAgent& agent) {
      agent.heard_lease_ms = stamp.lease_ms;
      agent.heard_wall_ms = stamp.wall_ms;
      agent.status = heartbeat.status;
    });
    if (take_reach(heartbeat.site, heartbeat.reach, at)) note_links_of(heartbeat.site, at);
    ++result.number;
  }
  for (const AgentRoute& route : op.routes) {
    const std::optional<PairSide> side = pair_between(*this, route.policy, route.site, route.peer);
    if (!side || !is_current(route)) continue;
    const RouteRecord* before = route_record(*this, side->pair, side->end);
    if (before != nullptr && before->applied == route.applied) continue;
    agents_.routes.edit({route.policy, side->pair.source->id}, [&](PairRoutes& both) {
      (side->end == PairEnd::kSource ? both.source : both.destination) = {route.claim, route.applied,
                                                                          stamp.wall_ms};
    });
    journal_.note({side->pair.source->id, side->pair.destination->id}, at);
    ++result.number;
  }
  return result;
}

// The key includes the source site only for a policy whose sources are given by a tag. Any other policy has
// few routes, so all of them are checked.
void Tables::drop_routes_of(const std::string& selection_key) {
  std::pair<std::string, std::string> key;
  read_name(selection_key, key);
  const Policy* found = policy(key.first);
  auto at = agents_.routes.rows().lower_bound(key);
  while (at != agents_.routes.rows().end() && at->first.first == key.first &&
         (key.second.empty() || at->first == key)) {
    const std::pair<std::string, std::string> row = (at++)->first;
    spend(limits::kCopiedRowWork);
    if (found == nullptr || !pair(*found, row.second)) agents_.routes.erase(row);
  }
}

void Tables::drop_orphaned_agents() {
  agents_.agents.erase_if([&](const auto& row) { return site(row.first) == nullptr; });
  agents_.routes.erase_if([&](const auto& row) {
    const Policy* found = policy(row.first.first);
    return found == nullptr || !pair(*found, row.first.second);
  });
}

void Tables::set_back_agents(int64_t wall_ms) {
  for (const auto& row : agents_.agents.rows()) {
    agents_.agents.edit(row.first, [&](SiteAgent& early) {
      early.since_wall_ms = std::min(early.since_wall_ms, wall_ms);
      early.heard_wall_ms = std::min(early.heard_wall_ms, wall_ms);
    });
  }
  for (const auto& row : agents_.routes.rows()) {
    agents_.routes.edit(row.first, [&](PairRoutes& early) {
      for (RouteRecord* end : {&early.source, &early.destination})
        end->since_wall_ms = std::min(end->since_wall_ms, wall_ms);
    });
  }
}

bool Tables::load(const std::string& site_id, SiteAgent agent, const Loading& how) {
  if (site(site_id) == nullptr || !agent.revision || agent.revision > how.applied) return false;
  agents_.agents.put(site_id, std::move(agent));
  return true;
}

bool Tables::load(const std::string& id, SiteInvitation invitation, const Loading& how) {
  if (!SiteTable::is_table_id(id) || !are_ascending_ids(invitation.sites) ||
      invitation.revision > how.applied)
    return false;
  agents_.invitations.put(id, std::move(invitation));
  return agents_.invitations.size() <= limits::kSiteInvitationsMax;
}

bool Tables::load(const std::pair<std::string, std::string>& key, PairRoutes routes, const Loading&) {
  const Policy* found = policy(key.first);
  if (found == nullptr || !pair(*found, key.second)) return false;
  agents_.routes.put(key, std::move(routes));
  return true;
}

}  // namespace patronus
