#include "io/services/sdwan/site_agent.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "core/base/hash.h"
#include "core/base/network.h"
#include "core/state/sdwan/site_agents.h"
#include "io/base/json/base64.h"
#include "io/base/values/address.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/node/operations/body.h"
#include "io/node/operations/inviters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/secret.h"
#include "io/services/authority/authority_change.h"
#include "io/services/handler_helpers.h"
#include "io/services/sdwan/agent_measurements.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

constexpr std::string_view kSiteSecretHashKey = "patronus site secret 1";
constexpr uint32_t kAgentPauseMs = 2'000;
constexpr size_t kInvitedNamesShown = 5;

// Replaces control characters with spaces. An agent's texts appear in the audit log, alarms and
// notifications, and must not break their lines.
std::string agent_text(std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  return text;
}

AgentStatus sanitized_agent_status(const AgentStatus& status) {
  return {agent_text(status.host), agent_text(status.version), status.routing, agent_text(status.problem)};
}

Problem invalid_site_invitation() {
  return Problem::unauthenticated(
      "invalid_invitation",
      "the invitation is unknown, withdrawn or expired; create a new one with patronusctl site invite");
}

Problem site_agent_revoked() {
  return Problem::unauthenticated("agent_revoked",
                                  "this agent was revoked; to rejoin, it needs a new credential and a new "
                                  "invitation from patronusctl site invite");
}

// The error is the same for a site that doesn't exist, so that an invitation reveals no other sites' names.
Problem site_not_invited(const Tables& tables, const SiteInvitation& invitation,
                         const std::string& requested) {
  std::string names;
  size_t open = 0;
  for (const std::string& id : invitation.sites) {
    if (may_claim(tables, invitation, id) && ++open <= kInvitedNamesShown)
      names += (names.empty() ? "\"" : ", \"") + tables.site(id)->fields.name + "\"";
  }
  if (open > kInvitedNamesShown) names += " and " + std::to_string(open - kInvitedNamesShown) + " more";
  const std::string rest = open == 0 ? "; all of its sites have been claimed" : "; available sites: " + names;
  if (requested.empty())
    return Problem::invalid("site_required",
                            "the invitation covers several sites, so specify one with --site NAME" + rest);
  return Problem::forbidden("site_not_invited",
                            "the invitation does not cover site \"" + requested + "\"" + rest);
}

// Null unless exactly one of the invited sites has an endpoint at one of these IP addresses.
const Site* invited_site_at(const Tables& tables, const SiteInvitation& invitation,
                            const std::vector<std::string>& ips) {
  std::set<Network> machine;
  for (const std::string& ip : ips) {
    if (const std::optional<Network> address = Network::parse_address(ip)) machine.insert(*address);
  }
  const auto is_at_machine = [&](const SiteEndpoint& endpoint) {
    const auto address = Network::parse_address(parse_address(endpoint.address).value_or(Address{}).host);
    return address && machine.contains(*address);
  };
  const Site* found = nullptr;
  for (const std::string& id : invitation.sites) {
    const Site* site = tables.site(id);
    if (site == nullptr || std::ranges::none_of(site->fields.endpoints, is_at_machine)) continue;
    if (std::exchange(found, site) != nullptr) return nullptr;
  }
  return found;
}

const Site* invited_site(const Tables& tables, const SiteInvitation& invitation,
                         const contract::SiteClaim& claim) {
  const std::string& requested = claim.site;
  if (requested.empty() && invitation.sites.size() == 1) return tables.site(invitation.sites.front());
  if (requested.empty()) return invited_site_at(tables, invitation, claim.addresses);
  for (const Site* site : {tables.site(requested), tables.site_by_name(requested)}) {
    if (site != nullptr && invitation.names(site->id)) return site;
  }
  return nullptr;
}

Step claim_response(SdwanService& node, const std::string& id, const WriteResult& result) {
  const Site* site = node.state.tables().site(id);
  if (site == nullptr) return Problem::not_found("not_found", "the site has been deleted");
  switch (result.outcome) {
    case Outcome::kOk: {
      // This node may have applied a revocation since, and the key that follows it is not for this agent.
      const SiteAgent* agent = node.state.tables().agents().active(id);
      if (agent == nullptr || agent->revision > result.revision) return site_agent_revoked();
      return respond_with(planned_site(node.state.tables(), *site, node.crypto));
    }
    case Outcome::kNotFound:
      return invalid_site_invitation();
    case Outcome::kSuperseded:
      return site_agent_revoked();
    case Outcome::kExists:
      return Problem::conflict("site_claimed",
                               "site \"" + site->fields.name +
                                   "\" was claimed or revoked after this invitation was created; create a "
                                   "new one with patronusctl site invite --replace");
    default:
      return write_problem(result);
  }
}

Step claim_site(SdwanService& node, Call& call, Now now) {
  const Tables& tables = node.state.tables();
  const std::string secret =
      json::base64url_decode(authorization_of(call.request, "join").value_or("")).value_or("");
  const std::string hash = site_secret_hash(secret, node.crypto);
  const std::string id = site_invitation_id(hash);
  const SiteInvitation* invitation = tables.agents().invitations.find(id);
  if (invitation == nullptr || !auth::equal_secret(invitation->secret_hash, hash) ||
      invitation->expires_wall_ms <= node.cluster_stamp(now).wall_ms ||
      !may_still_invite(node.state, invitation->inviter))
    return invalid_site_invitation();
  contract::SiteClaim claim;
  const auto check = [&](json::Fields& in) {
    if (!in.is_wrong("credential") && !is_alphanumeric(claim.credential, "-_"))
      in.error("credential", "may contain only letters, digits, - and _");
    check_reach(in, claim.reach);
  };
  if (auto wrong = read_into(claim, call, check)) return std::move(*wrong);
  const Site* site = invited_site(tables, *invitation, claim);
  if (site == nullptr || claim.site.empty())
    node.gateway.meter().add(invitation->sites.size() * limits::kCopiedRowWork);
  if (site == nullptr) return site_not_invited(tables, *invitation, claim.site);
  ClientWrite write = write_by_node(SiteAgentOp{
      ClaimSiteOp{id, site->id, site_secret_hash(claim.credential, node.crypto),
                  sanitized_agent_status(claim.status), claim.reach.value_or(contract::AgentReachView{})}});
  return Write{std::move(write), [&node, site_id = site->id](const WriteResult& result, Now) {
                 return claim_response(node, site_id, result);
               }};
}

struct AuthenticatedSiteAgent {
  std::string site;
  Index claim;
};

Checked<AuthenticatedSiteAgent> authenticate_site_agent(const View& node, const http::Request& request) {
  const std::string_view credentials = authorization_of(request, "site").value_or("");
  const size_t dot = std::min(credentials.find('.'), credentials.size());
  const std::string hash =
      site_secret_hash(credentials.substr(std::min(dot + 1, credentials.size())), node.crypto);
  const SiteAgent* agent = node.state.tables().agents().agents.find(credentials.substr(0, dot));
  if (agent == nullptr || !auth::equal_secret(agent->credential_hash, hash)) {
    return Problem::unauthenticated(
        "unknown_agent",
        "unknown agent credential: another machine has joined as this site, or the site was deleted");
  }
  if (agent->is_revoked) return site_agent_revoked();
  return AuthenticatedSiteAgent{std::string(credentials.substr(0, dot)), agent->revision};
}

struct PlanPoll {
  AuthenticatedSiteAgent agent;
  KnownPlan known;
  Instant until;
};

Step continue_plan_poll(SdwanService& node, const std::shared_ptr<const PlanPoll>& poll, uint32_t pause_ms,
                        Now now) {
  const Tables& tables = node.state.tables();
  const SiteAgent* agent = tables.agents().active(poll->agent.site);
  // The agent's next request learns the reason from a node that has caught up.
  if (agent == nullptr || agent->revision != poll->agent.claim) return respond_with(contract::PlanChanges{});
  contract::PlanChanges changes =
      node.plans.changes(node.state, node.crypto, *tables.site(poll->agent.site), poll->known);
  if (changes.site || !changes.parts.empty() || now.mono >= poll->until) return respond_with(changes);
  changes.pause_ms = pause_ms;
  if (pause_ms > 0) return respond_with(changes);
  return AwaitNews{poll->agent.site, poll->until, [&node, poll](AwaitNews::Reason reason, Now later) -> Step {
                     if (reason == AwaitNews::Reason::kDraining)
                       return Problem::unavailable("busy", "this node is draining; try another node");
                     if (reason == AwaitNews::Reason::kNoPlace)
                       return continue_plan_poll(node, poll, kAgentPauseMs, later);
                     if (!node.gateway.vouches(later))
                       return Problem::unavailable(
                           "no_leader", "this node has lost contact with the leader; try another node");
                     return continue_plan_poll(node, poll, 0, later);
                   }};
}

Step poll_plan(SdwanService& node, Call& call, Now now) {
  auto proven = TRY(authenticate_site_agent(node, call.request));
  contract::PlanRequest request;
  std::optional<contract::PartDigests> parts;
  const auto check = [&](json::Fields& in) {
    parts = contract::decode_digests(request.digests);
    if (!parts) in.error("digests", "must be a base64url-encoded list of part numbers and their digests");
    check_reach(in, request.reach);
  };
  if (auto wrong = read_into(request, call, check)) return std::move(*wrong);
  auto poll =
      std::make_shared<const PlanPoll>(PlanPoll{std::move(proven),
                                                {request.site_digest, std::move(parts.value())},
                                                now.mono + std::chrono::seconds(request.wait_seconds)});
  const SiteAgent& agent = *node.state.tables().agents().active(poll->agent.site);
  const AgentStatus status = sanitized_agent_status(request.status);
  const int64_t lease_ms = node.cluster_stamp(now).lease_ms;

  const AgentReach reach = request.reach ? static_cast<const AgentReach&>(*request.reach) : AgentReach{};
  const bool has_changed = agent.status != status || agent.reach != reach || agent.is_silent(lease_ms);
  if (has_changed || lease_ms - agent.heard_lease_ms >= limits::kAgentHeartbeatMs)
    node.agent_reports.add({poll->agent.site, poll->agent.claim, status, reach}, has_changed, now.mono);
  return after_recording(
      node.state, std::string(kSiteStepPrefix) + poll->agent.site, request.authority_step.value_or(Index{}),
      [&node, poll](Now later) { return continue_plan_poll(node, poll, 0, later); }, now);
}

Step take_route_report(SdwanService& node, Call& call, Now now) {
  const AuthenticatedSiteAgent agent = TRY(authenticate_site_agent(node, call.request));
  contract::RouteReport report;
  const auto check = [&](json::Fields& in) {
    const auto is_wrong = [](const contract::ReportedRoute& route) {
      return !route.applied.path.empty() && !contract::parse_hex_id(route.applied.path);
    };
    if (std::ranges::any_of(report.routes, is_wrong)) in.error("routes", "contains an invalid path ID");
  };
  if (auto wrong =
          read_into(report, call, check, {limits::kHttpBodyBytesMax, 18 * limits::kRoutesPerReportMax}))
    return std::move(*wrong);
  node.gateway.meter().add((report.routes.size() + report.lines.size() + report.paths.size()) *
                           limits::kChangedRowWork);
  contract::RouteReceipt receipt;
  for (contract::ReportedRoute& route : report.routes) {
    if (!pair_between(node.state.tables(), route.policy, agent.site, route.peer)) continue;
    AppliedRoute applied{route.applied.state, contract::parse_hex_id(route.applied.path).value_or(0),
                         agent_text(std::move(route.applied.message))};
    node.agent_reports.add({agent.site, agent.claim, route.policy, route.peer, std::move(applied)}, now.mono);
    ++receipt.accepted;
  }
  const auto take = [&](auto verdict) {
    if (!verdict) return;
    node.agent_reports.add(std::move(*verdict), now.mono);
    ++receipt.accepted;
  };
  const Tables& tables = node.state.tables();
  const Site& site = *tables.site(agent.site);
  for (const auto& line : report.lines)
    take(verdict_from(tables, site, line, node.cluster_stamp(now).wall_ms));
  for (const auto& path : report.paths) take(verdict_from(tables, site, path));
  return respond_with(receipt, 202);
}

// All these operations first catch up with the leader. So a lagging node neither refuses a new agent, nor
// serves a revoked one, nor sends an older plan than the agent has.
const Operation kSiteAgentOperations[] = {
    {.route = contract::kClaimSite,
     .id = "claimSite",
     .summary = "Register the caller as a site's agent",
     .description = "Requires Authorization: Join SECRET, where SECRET is the invitation's secret. The "
                    "request is safe to retry.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The site."}},
     .errors = {401, 403, 404, 409},
     .handler = claim_site},
    {.route = contract::kPollPlan,
     .id = "pollPlan",
     .summary = "Get the changes to an agent's copy of its plan, optionally waiting for a change",
     .description =
         "Requires Authorization: Site SITE_ID.CREDENTIAL. The request also serves as the agent's heartbeat.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .results = {{200, "The changes, if any."}},
     .errors = {401},
     .handler = poll_plan},
    {.route = contract::kReportRoutes,
     .id = "reportRoutes",
     .summary = "Report an agent's applied routes and measurements",
     .description = "Requires Authorization: Site SITE_ID.CREDENTIAL. The plan reflects the report once it "
                    "has been recorded.",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = false,
     .body = {.schema = object<contract::RouteReport>(), .is_large = true},
     .results = {{202, "The report was accepted and will be written to the log."}},
     .errors = {401},
     .handler = take_route_report},
};

}  // namespace

std::string site_secret_hash(std::string_view secret, auth::Crypto& crypto) {
  return json::base64url_encode(crypto.keyed_mac(kSiteSecretHashKey, secret));
}

std::string site_invitation_id(std::string_view secret_hash) { return to_hex(hash64(secret_hash)); }

// Wakes the agents whose plans may have changed, and writes their reports.
void SdwanService::feed(LongPolls& polls, Now now) {
  plans.follow(state);
  const std::optional<std::set<std::string>> changed_sites = plans.take_news();
  // A node that is cut off would let its agents wait while the others switch paths.
  const bool is_cut_off = polls.size() > 0 && !gateway.vouches(now);
  if (!changed_sites || is_cut_off) {
    polls.wake_all(now.mono);
  } else {
    for (const std::string& site : *changed_sites) polls.wake(site, now.mono);
  }
  agent_reports.write(gateway, now);
}

std::span<const Operation> site_agent_operations() { return kSiteAgentOperations; }

}  // namespace patronus::api
