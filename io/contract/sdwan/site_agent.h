// The API for site agents. An agent polls for its plan: the pairs that it must route. A pair is a policy
// between two sites, a line is a site's uplink, and a path joins a line of each site. See also plan_copy.h.
//
// A join has "Authorization: Join SECRET", with the invitation's secret in base64url. The other requests have
// "Authorization: Site SITE_ID.CREDENTIAL". Status 401 means for them that the agent was revoked or replaced,
// or that its site was deleted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/sdwan/site_agent_ops.h"
#include "io/contract/cluster/authority_change.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"

namespace patronus::limits {

inline constexpr size_t kAgentCredentialBytesMin = 32;
inline constexpr size_t kAgentCredentialBytesMax = 128;
inline constexpr size_t kAgentAddressesMax = 64;
inline constexpr int64_t kPlanWaitSecondsMax = 10;  // HAProxy waits twelve seconds for a node
inline constexpr size_t kPlanParts = 512;
inline constexpr size_t kPlanDigestsBytesMax = 14 * kPlanParts;
inline constexpr size_t kRoutesPerReportMax = 512;

}  // namespace patronus::limits

namespace patronus::contract {

inline constexpr Schema kRoutingMode = one_of("off dry_run on", RoutingMode::kOff);
inline constexpr Schema kRouteState =
    one_of("applied dry_run routing_off not_allowed left_dead_line failed nothing_to_route unconfirmed",
           RouteState::kApplied);

[[nodiscard]] inline std::string agent_authorization(std::string_view site, std::string_view credential) {
  return "Site " + std::string(site) + "." + std::string(credential);
}

struct AgentStatusView : AgentStatus {
  BODY("SiteAgentStatus");
  ROW("host", host, defaulted(text(limits::kAgentHostBytesMax)), "The agent's host name.");
  ROW("version", version, defaulted(text(limits::kAgentVersionBytesMax)));
  ROW("routing", routing, defaulted(kRoutingMode), "The routing mode configured on the agent's host.");
  ROW("problem", problem, optional(text(limits::kAgentMessageBytesMax)));
};

// True for a WireGuard key: 32 bytes in base64. The two unused bits of the last digit must be zero, so that
// each key has only one spelling.
[[nodiscard]] inline bool is_tunnel_key(std::string_view key) {
  return key.size() == AgentReach::kKeyBytes && is_alphanumeric(key.substr(0, 42), "+/") &&
         std::string_view("AEIMQUYcgkosw048").contains(key[42]) && key[43] == '=';
}

struct AgentReachView : AgentReach {
  BODY("SiteAgentReach");
  ROW("tunnel_key", tunnel_key, optional(text(kKeyBytes, kKeyBytes)),
      "The agent's base64-encoded WireGuard public key.");
  ROW("inside", inside, optional(list_of(text(1, limits::kGatewayBytesMax), 2)),
      "The host's addresses in the site's networks, on which the agent responds to probes.");
  ROW("learned", learned, optional(list_of(text(limits::kGatewayBytesMax), limits::kSiteEndpointsMax)),
      "The public address discovered for each of the site's uplinks, or an empty string if there is "
      "none.");
  ROW("apart", apart, optional(list_of(text(1, limits::kTableIdBytesMax), kApartMax)),
      "The peers for which the agent uses dedicated tunnel interfaces.");
};

struct SiteClaim {
  BODY();
  std::string FIELD(site, optional(text(limits::kTableNameBytesMax)),
                    "The site name or ID. Optional if the invitation covers a single site.");
  std::string FIELD(credential, text(limits::kAgentCredentialBytesMin, limits::kAgentCredentialBytesMax),
                    "A random string generated and stored by the agent, such as 32 base64url-encoded bytes.");
  AgentStatusView FIELD(status, kDefaulted);
  std::vector<std::string> FIELD(
      addresses, optional(list_of(text(1, limits::kEndpointAddressBytesMax), limits::kAgentAddressesMax)),
      "The host's IP addresses. If `site` is omitted, they are matched against the uplinks of the invited "
      "sites to select the site.");
  std::optional<AgentReachView> FIELD(reach, kOptional);
};

struct PlannedLine {
  BODY();
  std::string FIELD(address);
  std::string FIELD(interface_type);
  std::string FIELD(gateway, kOptional);
  std::string FIELD(interface, kOptional);
  std::optional<bool> FIELD(reachable, kOptional,
                            "The reachability recorded by the cluster, if the agent measures this uplink.");
  friend bool operator==(const PlannedLine&, const PlannedLine&) = default;
};

struct PlannedSite {
  BODY("PlannedSite");
  std::string FIELD(id);
  std::string FIELD(name);
  std::string FIELD(probe_key, "Base64url-encoded.");
  std::vector<PlannedLine> FIELD(lines);
  std::vector<std::string> FIELD(networks, "The site's own networks.");
  bool FIELD(takes_reach, kOptional,
             "Whether the cluster accepts `reach`, uplink and path reports, and the `unconfirmed` state.");
  std::optional<AuthorityChange> FIELD(authority_change, kOptional,
                                       "The latest replacement of the cluster's CA.");
  friend bool operator==(const PlannedSite&, const PlannedSite&) = default;
};

// `line` is the address of the agent's own uplink, whether the agent is the pair's source or its destination.
struct PlannedPath {
  BODY();
  std::string FIELD(id);
  std::string FIELD(line);
  std::string FIELD(peer_line);
  uint32_t FIELD(peer_line_number, kOptional, "Zero-based index in the peer's list of uplinks.");
  std::string FIELD(peer_address, kOptional,
                    "The address that the peer's agent discovered for an automatic uplink.");
  bool FIELD(is_peer_metered, kOptional);
  friend bool operator==(const PlannedPath&, const PlannedPath&) = default;
};

struct RouteView {
  BODY("AppliedRoute");
  RouteState FIELD_OR(state, RouteState::kApplied, kRouteState);
  std::string FIELD(path, optional(text(16, 16)), "The ID of the path in use.");
  std::string FIELD(message, optional(text(limits::kAgentMessageBytesMax)));
  friend bool operator==(const RouteView&, const RouteView&) = default;
};

// How to reach the agent at the other end of a pair.
struct PlannedPeer {
  BODY();
  std::string FIELD(tunnel_key, kOptional);
  Index FIELD(key_revision, kOptional,
              "If two peers have the same key, the one with the lower revision owns it.");
  uint32_t FIELD(slot, kOptional, "The set of tunnel interfaces that the peer uses for this site.");
  std::vector<std::string> FIELD(
      inside, kOptional,
      "The addresses on which the peer responds to probes sent along the same route as the pair's "
      "traffic.");
  friend bool operator==(const PlannedPeer&, const PlannedPeer&) = default;
};

// The paths of a pair that the cluster has recorded as up or down, if agents measure them.
struct PlannedVerdicts {
  BODY();
  bool FIELD(is_own, "Whether this end measures the paths. The other end can only report paths as down.");
  std::vector<std::string> FIELD(up);
  std::vector<std::string> FIELD(down);
  friend bool operator==(const PlannedVerdicts&, const PlannedVerdicts&) = default;
};

// A pair of an enabled policy, as one of its ends sees it. `policy` and `peer` identify it.
struct PlannedPair {
  BODY("PlannedPair");
  std::string FIELD(policy);
  std::string FIELD(policy_name);
  std::string FIELD(peer, "The ID of the site at the other end.");
  std::string FIELD(peer_name);
  std::string FIELD(peer_key, "The base64url-encoded key used to probe the peer.");
  bool FIELD(is_source);
  uint32_t FIELD(priority, kOptional, "The lower number wins; pairs without a priority come last.");
  std::vector<std::string> FIELD(networks, "The networks that this end routes to the peer.");
  std::string FIELD(selected_path, kOrNull, "The path to use, or null if no path is working.");
  std::vector<PlannedPath> FIELD(
      paths, "All paths in the order they should be tried, starting with the selected path.");
  std::optional<RouteView> FIELD(recorded, kOptional,
                                 "The route that the cluster has recorded as applied at this end.");
  bool FIELD(is_second_choice, kOptional, "True if the selected path exceeds the policy's limits.");
  std::optional<PlannedPeer> FIELD(peer_agent, kOptional, "Omitted if the peer has no agent.");
  std::optional<PlannedVerdicts> FIELD(verdicts, kOptional, "Omitted if the nodes measure the paths.");
  bool FIELD(needs_private_uplink, kOptional,
             "True if only one end uses WireGuard. The agent then blocks the pair's traffic on uplinks whose "
             "type lacks the word private.");
  friend bool operator==(const PlannedPair&, const PlannedPair&) = default;
};

// A plan's pairs are divided into parts by a hash, so that a change resends only one part.
struct PlanPart {
  BODY();
  uint32_t FIELD(number);
  std::string FIELD(digest, kOrNull, "null if the part has no pairs.");
  std::vector<PlannedPair> FIELD(pairs);
};

struct PlanRequest {
  BODY();
  std::string FIELD(site_digest, optional(text(16, 16)), "The value from the previous response.");
  std::string FIELD(
      digests, optional(text(limits::kPlanDigestsBytesMax)),
      "Base64url-encoded digests of the parts that the agent has: a two-byte part number and an "
      "eight-byte digest for each, little-endian.");
  uint32_t FIELD(wait_seconds, optional(integer(0, limits::kPlanWaitSecondsMax)),
                 "How long to wait for a change.");
  AgentStatusView FIELD(status, kDefaulted);
  std::optional<AgentReachView> FIELD(reach, kOptional);
  std::optional<Index> FIELD(authority_step, kOptional,
                             "The revision of the authority_change that the agent has applied.");
};

struct PlanChanges {
  BODY();
  std::optional<PlannedSite> FIELD(site, kOptional, "Present if the site has changed.");
  std::string FIELD(site_digest);
  std::vector<PlanPart> FIELD(parts,
                              "The changed parts. Each replaces the agent's part with the same number.");
  bool FIELD(more, "Whether more changed parts remain.");
  uint32_t FIELD(
      pause_ms, kOptional,
      "Set if the node has no capacity for another waiting agent. The agent waits this long before "
      "retrying.");
};

struct ReportedRoute {
  BODY();
  std::string FIELD(policy, text(1, limits::kTableIdBytesMax));
  std::string FIELD(peer, text(1, limits::kTableIdBytesMax));
  RouteView FIELD(applied);
};

struct ReportedLine {
  BODY();
  std::string FIELD(address, text(1, limits::kEndpointAddressBytesMax));
  bool FIELD(reachable);
};

struct ReportedPath {
  BODY();
  std::string FIELD(policy, text(1, limits::kTableIdBytesMax));
  std::string FIELD(peer, text(1, limits::kTableIdBytesMax));
  std::string FIELD(path, text(16, 16));
  bool FIELD(is_up);
  uint32_t FIELD(latency_us, integer(0, limits::kThresholdUsMax));
  uint32_t FIELD(jitter_us, integer(0, limits::kThresholdUsMax));
  uint32_t FIELD(loss_ppm, integer(0, 1'000'000));
};

// An agent reports each pair whose `recorded` route differs from the route that it has applied, and repeats
// the report after some seconds if they still differ. While routing is off, it need not report routes. It
// reports the uplinks and paths that it measures in the same way.
struct RouteReport {
  BODY();
  std::vector<ReportedRoute> FIELD(routes, at_most(limits::kRoutesPerReportMax));
  std::vector<ReportedLine> FIELD(lines, optional(at_most(limits::kSiteEndpointsMax)));
  std::vector<ReportedPath> FIELD(paths, optional(at_most(limits::kRoutesPerReportMax)));

  [[nodiscard]] bool is_empty() const { return routes.empty() && lines.empty() && paths.empty(); }
};

struct RouteReceipt {
  BODY();
  uint64_t FIELD(
      accepted,
      "Number of accepted entries. Routes, uplinks and paths that this site is not responsible for "
      "reporting are ignored.");
};

constexpr Route<PlannedSite, SiteClaim> kClaimSite{"/api/v1/site-agent/join", Method::kPost};
constexpr Route<PlanChanges, PlanRequest> kPollPlan{"/api/v1/site-agent/plan", Method::kPost};
constexpr Route<RouteReceipt, RouteReport> kReportRoutes{"/api/v1/site-agent/report", Method::kPost};

}  // namespace patronus::contract
