// Operations on the agents of sites, as they are in the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/types.h"
#include "core/state/sdwan/limits.h"

namespace patronus {

// Whether the local configuration lets a site's agent install routes for the selected paths.
enum class RoutingMode : uint8_t { kOff = 1, kDryRun = 2, kOn = 3 };

// What an agent says about itself.
struct AgentStatus {
  std::string host = {};
  std::string version = {};
  RoutingMode routing = RoutingMode::kOff;
  std::string problem = {};  // such as a line on which it can't listen

  void serialize(auto& ar) {
    ar(host, limits::kAgentHostBytesMax);
    ar(version, limits::kAgentVersionBytesMax);
    ar(routing, RoutingMode::kOn);
    ar(problem, limits::kAgentMessageBytesMax);
  }
  friend bool operator==(const AgentStatus&, const AgentStatus&) = default;
};

// What the agents of its peers need to reach an agent's site. Addresses are IP addresses as text.
struct AgentReach {
  static constexpr size_t kKeyBytes = 44;
  static constexpr size_t kApartMax = 3;
  std::string tunnel_key = {};  // its public WireGuard key in base64; empty: it creates no tunnels
  std::vector<std::string> inside =
      {};  // its machine's addresses in the site's networks, one for each family
  // The learned addresses of the site's uplinks, in their order; empty where there is none.
  std::vector<std::string> learned = {};
  std::vector<std::string> apart = {};  // ids of the peer sites that get a dedicated tunnel device

  void serialize(auto& ar) {
    ar(tunnel_key, kKeyBytes);
    ar(inside, size_t{2}, size_t{4}, limits::kGatewayBytesMax);
    ar(learned, limits::kSiteEndpointsMax, size_t{4}, limits::kGatewayBytesMax);
    ar(apart, kApartMax, size_t{4}, limits::kTableIdBytesMax);
  }
  friend bool operator==(const AgentReach&, const AgentReach&) = default;
};

enum class RouteState : uint8_t {
  kApplied = 1,
  kDryRun = 2,
  kRoutingOff = 3,
  kNotAllowed = 4,    // the site's machine doesn't let the agent route these networks
  kLeftDeadLine = 5,  // the selected path is unreachable for the agent, so it uses another path
  kFailed = 6,
  kNothingToRoute = 7,  // there are no networks, or policies with a higher priority take all of them
  kUnconfirmed = 8,     // the route is set, but the agent can't show that traffic passes
};

// The route that the agent at one end of a pair has applied.
struct AppliedRoute {
  RouteState state = RouteState::kApplied;
  uint64_t path = 0;  // path_number() of the path in use; 0: none
  std::string message = {};

  void serialize(auto& ar) {
    ar(state, ar.has(protocol::kUplinks) ? RouteState::kUnconfirmed : RouteState::kNothingToRoute);
    if (state == RouteState::kUnconfirmed) ar.needs(protocol::kUplinks);
    ar(path);
    ar(message, limits::kAgentMessageBytesMax);
  }
  friend bool operator==(const AppliedRoute&, const AppliedRoute&) = default;
};

// Creates an invitation with which agents can claim these sites. Also removes expired invitations.
struct InviteSitesOp {
  static constexpr uint8_t kTag = 0;
  std::string id;
  std::string secret_hash;
  std::vector<std::string> sites;  // ids, ascending
  int64_t life_ms = 0;
  std::string inviter = {};  // a user's id

  void serialize(auto& ar) {
    ar.needs(protocol::kSiteRouting);
    ar(id, limits::kTableIdBytesMax);
    ar(secret_hash, limits::kAgentSecretHashBytesMax);
    ar(sites, limits::kSitesMax, 4, limits::kTableIdBytesMax);
    ar.time(life_ms);
    ar.added(protocol::kWholeRemovals, inviter, limits::kAccountIdBytesMax);
  }
  friend bool operator==(const InviteSitesOp&, const InviteSitesOp&) = default;
};

struct WithdrawInvitationOp {
  static constexpr uint8_t kTag = 1;
  std::string id;

  void serialize(auto& ar) {
    ar.needs(protocol::kSiteRouting);
    ar(id, limits::kTableIdBytesMax);
  }
  friend bool operator==(const WithdrawInvitationOp&, const WithdrawInvitationOp&) = default;
};

// Registers an agent for a site. If it replaces another agent, the site gets a new probe key.
struct ClaimSiteOp {
  static constexpr uint8_t kTag = 2;
  std::string invitation;
  std::string site;
  std::string credential_hash;
  AgentStatus status = {};
  AgentReach reach = {};

  void serialize(auto& ar) {
    ar.needs(protocol::kSiteRouting);
    ar(invitation, limits::kTableIdBytesMax);
    ar(site, limits::kTableIdBytesMax);
    ar(credential_hash, limits::kAgentSecretHashBytesMax);
    ar(status);
    ar.added(protocol::kUplinks, reach);
  }
  friend bool operator==(const ClaimSiteOp&, const ClaimSiteOp&) = default;
};

// Revokes a site's agent, and gives the site a new probe key.
struct RevokeAgentOp {
  static constexpr uint8_t kTag = 3;
  std::string site;

  void serialize(auto& ar) {
    ar.needs(protocol::kSiteRouting);
    ar(site, limits::kTableIdBytesMax);
  }
  friend bool operator==(const RevokeAgentOp&, const RevokeAgentOp&) = default;
};

// In AgentHeartbeat and AgentRoute, `claim` is the revision at which the reporting agent claimed the site.
struct AgentHeartbeat {
  std::string site;
  Index claim;
  AgentStatus status = {};
  AgentReach reach = {};

  void serialize(auto& ar) {
    ar(site, limits::kTableIdBytesMax);
    ar(claim);
    ar(status);
    ar.added(protocol::kUplinks, reach);
  }
  friend bool operator==(const AgentHeartbeat&, const AgentHeartbeat&) = default;
};
struct AgentRoute {
  std::string site;
  Index claim;
  std::string policy;
  std::string peer;  // the site at the pair's other end
  AppliedRoute applied = {};

  void serialize(auto& ar) {
    ar(site, limits::kTableIdBytesMax);
    ar(claim);
    ar(policy, limits::kTableIdBytesMax);
    ar(peer, limits::kTableIdBytesMax);
    ar(applied);
  }
  friend bool operator==(const AgentRoute&, const AgentRoute&) = default;
};
// What a node has heard from agents. Reports of former agents, and on pairs that don't exist, are ignored.
struct AgentReportsOp {
  static constexpr uint8_t kTag = 4;
  std::vector<AgentHeartbeat> heartbeats;
  std::vector<AgentRoute> routes;

  void serialize(auto& ar) {
    ar.needs(protocol::kSiteRouting);
    ar(heartbeats, limits::kAgentReportsPerEntryMax, 25);
    ar(routes, limits::kAgentReportsPerEntryMax, 33);
  }
  friend bool operator==(const AgentReportsOp&, const AgentReportsOp&) = default;
};

using SiteAgentOp =
    std::variant<InviteSitesOp, WithdrawInvitationOp, ClaimSiteOp, RevokeAgentOp, AgentReportsOp>;
template <>
inline constexpr uint8_t kTagOf<SiteAgentOp> = 19;

}  // namespace patronus
