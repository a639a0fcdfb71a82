// The requests of a site's agent. io/contract/sdwan/plan_copy.h follows a plan with them.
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
  Object table() {
    return {
        "SiteAgentStatus",
        {{"host", host, defaulted(text(limits::kAgentHostBytesMax)), "The agent's host name."},
         {"version", version, defaulted(text(limits::kAgentVersionBytesMax))},
         {"routing", routing, defaulted(kRoutingMode), "The routing mode configured on the agent's host."},
         {"problem", problem, optional(text(limits::kAgentMessageBytesMax))}}};
  }
};

// Of 32 bytes in base64, the last digit has two bits to spare. They are zero, so a key has one spelling.
[[nodiscard]] inline bool is_tunnel_key(std::string_view key) {
  return key.size() == AgentReach::kKeyBytes && is_alphanumeric(key.substr(0, 42), "+/") &&
         std::string_view("AEIMQUYcgkosw048").contains(key[42]) && key[43] == '=';
}

struct AgentReachView : AgentReach {
  Object table() {
    return {
        "SiteAgentReach",
        {{"tunnel_key", tunnel_key, optional(text(kKeyBytes, kKeyBytes)),
          "The agent's base64-encoded WireGuard public key."},
         {"inside", inside, optional(list_of(text(1, limits::kGatewayBytesMax), 2)),
          "The host's addresses in the site's networks, on which the agent responds to probes."},
         {"learned", learned, optional(list_of(text(limits::kGatewayBytesMax), limits::kSiteEndpointsMax)),
          "The public address discovered for each of the site's uplinks, or an empty string if there is "
          "none."},
         {"apart", apart, optional(list_of(text(1, limits::kTableIdBytesMax), kApartMax)),
          "The peers for which the agent uses dedicated tunnel interfaces."}}};
  }
};

struct SiteClaim {
  std::string site = {};
  std::string credential = {};
  AgentStatusView status = {};
  std::vector<std::string> addresses = {};
  std::optional<AgentReachView> reach = {};

  Object table() {
    return {
        {"site", site, optional(text(limits::kTableNameBytesMax)),
         "The site name or ID. Optional if the invitation covers a single site."},
        {"credential", credential, text(limits::kAgentCredentialBytesMin, limits::kAgentCredentialBytesMax),
         "A random string generated and stored by the agent, such as 32 base64url-encoded bytes."},
        {"status", status, kDefaulted},
        {"addresses", addresses,
         optional(list_of(text(1, limits::kEndpointAddressBytesMax), limits::kAgentAddressesMax)),
         "The host's IP addresses. If `site` is omitted, they are matched against the uplinks of the invited "
         "sites to select the site."},
        {"reach", reach, kOptional}};
  }
};

struct PlannedLine {
  std::string address = {};
  std::string interface_type = {};
  std::string gateway = {};
  std::string interface = {};
  std::optional<bool> reachable = {};

  Object table() {
    return {{"address", address},
            {"interface_type", interface_type},
            {"gateway", gateway, kOptional},
            {"interface", interface, kOptional},
            {"reachable", reachable, kOptional,
             "The reachability recorded by the cluster, if the agent measures this uplink."}};
  }
  friend bool operator==(const PlannedLine&, const PlannedLine&) = default;
};

struct PlannedSite {
  std::string id = {};
  std::string name = {};
  std::string probe_key = {};
  std::vector<PlannedLine> lines = {};
  std::vector<std::string> networks = {};
  bool takes_reach = false;
  std::optional<AuthorityChange> authority_change = {};

  Object table() {
    return {
        "PlannedSite",
        {{"id", id},
         {"name", name},
         {"probe_key", probe_key, "Base64url-encoded."},
         {"lines", lines},
         {"networks", networks, "The site's own networks."},
         {"takes_reach", takes_reach, kOptional,
          "Whether the cluster accepts `reach`, uplink and path reports, and the `unconfirmed` state."},
         {"authority_change", authority_change, kOptional, "The latest replacement of the cluster's CA."}}};
  }
  friend bool operator==(const PlannedSite&, const PlannedSite&) = default;
};

// `line` is the address of the agent's own line, whichever end of the pair it is.
struct PlannedPath {
  std::string id = {};
  std::string line = {};
  std::string peer_line = {};
  uint32_t peer_line_number = 0;
  std::string peer_address = {};
  bool is_peer_metered = false;

  Object table() {
    return {
        {"id", id},
        {"line", line},
        {"peer_line", peer_line},
        {"peer_line_number", peer_line_number, kOptional, "Zero-based index in the peer's list of uplinks."},
        {"peer_address", peer_address, kOptional,
         "The address that the peer's agent discovered for an automatic uplink."},
        {"is_peer_metered", is_peer_metered, kOptional}};
  }
  friend bool operator==(const PlannedPath&, const PlannedPath&) = default;
};

struct RouteView {
  RouteState state = RouteState::kApplied;
  std::string path = {};
  std::string message = {};

  Object table() {
    return {"AppliedRoute",
            {{"state", state, kRouteState},
             {"path", path, optional(text(16, 16)), "The ID of the path in use."},
             {"message", message, optional(text(limits::kAgentMessageBytesMax))}}};
  }
  friend bool operator==(const RouteView&, const RouteView&) = default;
};

// How to reach the agent at the other end of a pair.
struct PlannedPeer {
  std::string tunnel_key = {};
  Index key_revision = {};
  uint32_t slot = 0;
  std::vector<std::string> inside = {};

  Object table() {
    return {{"tunnel_key", tunnel_key, kOptional},
            {"key_revision", key_revision, kOptional,
             "If two peers have the same key, the one with the lower revision owns it."},
            {"slot", slot, kOptional, "The set of tunnel interfaces that the peer uses for this site."},
            {"inside", inside, kOptional,
             "The addresses on which the peer responds to probes sent along the same route as the pair's "
             "traffic."}};
  }
  friend bool operator==(const PlannedPeer&, const PlannedPeer&) = default;
};

// What the cluster believes about the paths of a pair that agents measure.
struct PlannedVerdicts {
  bool is_own = false;
  std::vector<std::string> up = {};
  std::vector<std::string> down = {};

  Object table() {
    return {{"is_own", is_own,
             "Whether this end measures the paths. The other end can only report paths as down."},
            {"up", up},
            {"down", down}};
  }
  friend bool operator==(const PlannedVerdicts&, const PlannedVerdicts&) = default;
};

// A pair of an enabled policy, as one of its ends sees it. `policy` and `peer` identify it.
struct PlannedPair {
  std::string policy = {};
  std::string policy_name = {};
  std::string peer = {};
  std::string peer_name = {};
  std::string peer_key = {};
  bool is_source = false;
  uint32_t priority = 0;
  std::vector<std::string> networks = {};
  std::string selected_path = {};
  std::vector<PlannedPath> paths = {};
  std::optional<RouteView> recorded = {};
  bool is_second_choice = false;
  std::optional<PlannedPeer> peer_agent = {};
  std::optional<PlannedVerdicts> verdicts = {};
  bool needs_private_uplink = false;

  Object table() {
    return {
        "PlannedPair",
        {{"policy", policy},
         {"policy_name", policy_name},
         {"peer", peer, "The ID of the site at the other end."},
         {"peer_name", peer_name},
         {"peer_key", peer_key, "The base64url-encoded key used to probe the peer."},
         {"is_source", is_source},
         {"priority", priority, kOptional, "The lower number wins; pairs without a priority come last."},
         {"networks", networks, "The networks that this end routes to the peer."},
         {"selected_path", selected_path, kOrNull, "The path to use, or null if no path is working."},
         {"paths", paths, "All paths in the order they should be tried, starting with the selected path."},
         {"recorded", recorded, kOptional, "The route that the cluster has recorded as applied at this end."},
         {"is_second_choice", is_second_choice, kOptional,
          "True if the selected path exceeds the policy's limits."},
         {"peer_agent", peer_agent, kOptional, "Omitted if the peer has no agent."},
         {"verdicts", verdicts, kOptional, "Omitted if the nodes measure the paths."},
         {"needs_private_uplink", needs_private_uplink, kOptional,
          "True if only one end uses WireGuard. The agent then blocks the pair's traffic on uplinks whose "
          "type lacks the word private."}}};
  }
  friend bool operator==(const PlannedPair&, const PlannedPair&) = default;
};

// A plan's pairs are divided into parts by a hash, so that a change costs one part.
struct PlanPart {
  uint32_t number = 0;
  std::string digest = {};
  std::vector<PlannedPair> pairs = {};

  Object table() {
    return {
        {"number", number}, {"digest", digest, kOrNull, "null if the part has no pairs."}, {"pairs", pairs}};
  }
};

struct PlanRequest {
  std::string site_digest = {};
  std::string digests = {};
  uint32_t wait_seconds = 0;
  AgentStatusView status = {};
  std::optional<AgentReachView> reach = {};
  std::optional<Index> authority_step = {};

  Object table() {
    return {{"site_digest", site_digest, optional(text(16, 16)), "The value from the previous response."},
            {"digests", digests, optional(text(limits::kPlanDigestsBytesMax)),
             "Base64url-encoded digests of the parts that the agent has: a two-byte part number and an "
             "eight-byte digest for each, little-endian."},
            {"wait_seconds", wait_seconds, optional(integer(0, limits::kPlanWaitSecondsMax)),
             "How long to wait for a change."},
            {"status", status, kDefaulted},
            {"reach", reach, kOptional},
            {"authority_step", authority_step, kOptional,
             "The revision of the authority_change that the agent has applied."}};
  }
};

struct PlanChanges {
  std::optional<PlannedSite> site = {};
  std::string site_digest = {};
  std::vector<PlanPart> parts = {};
  bool more = false;
  uint32_t pause_ms = 0;

  Object table() {
    return {{"site", site, kOptional, "Present if the site has changed."},
            {"site_digest", site_digest},
            {"parts", parts, "The changed parts. Each replaces the agent's part with the same number."},
            {"more", more, "Whether more changed parts remain."},
            {"pause_ms", pause_ms, kOptional,
             "Set if the node has no capacity for another waiting agent. The agent waits this long before "
             "retrying."}};
  }
};

struct ReportedRoute {
  std::string policy = {};
  std::string peer = {};
  RouteView applied = {};

  Object table() {
    return {{"policy", policy, text(1, limits::kTableIdBytesMax)},
            {"peer", peer, text(1, limits::kTableIdBytesMax)},
            {"applied", applied}};
  }
};

struct ReportedLine {
  std::string address = {};
  bool reachable = false;
  Object table() {
    return {{"address", address, text(1, limits::kEndpointAddressBytesMax)}, {"reachable", reachable}};
  }
};

struct ReportedPath {
  std::string policy = {};
  std::string peer = {};
  std::string path = {};
  bool is_up = false;
  uint32_t latency_us = 0;
  uint32_t jitter_us = 0;
  uint32_t loss_ppm = 0;

  Object table() {
    return {{"policy", policy, text(1, limits::kTableIdBytesMax)},
            {"peer", peer, text(1, limits::kTableIdBytesMax)},
            {"path", path, text(16, 16)},
            {"is_up", is_up},
            {"latency_us", latency_us, integer(0, limits::kThresholdUsMax)},
            {"jitter_us", jitter_us, integer(0, limits::kThresholdUsMax)},
            {"loss_ppm", loss_ppm, integer(0, 1'000'000)}};
  }
};

// An agent reports the pairs whose `recorded` differs from what it has applied, and again after some seconds
// if it still differs. While its routing is off it need not report any. The same holds for the lines and
// paths that it measures.
struct RouteReport {
  std::vector<ReportedRoute> routes = {};
  std::vector<ReportedLine> lines = {};
  std::vector<ReportedPath> paths = {};

  [[nodiscard]] bool is_empty() const { return routes.empty() && lines.empty() && paths.empty(); }
  Object table() {
    return {{"routes", routes, at_most(limits::kRoutesPerReportMax)},
            {"lines", lines, optional(at_most(limits::kSiteEndpointsMax))},
            {"paths", paths, optional(at_most(limits::kRoutesPerReportMax))}};
  }
};

struct RouteReceipt {
  uint64_t accepted = 0;
  Object table() {
    return {{"accepted", accepted,
             "Number of accepted entries. Routes, uplinks and paths that this site is not responsible for "
             "reporting are ignored."}};
  }
};

constexpr Route<PlannedSite, SiteClaim> kClaimSite{"/api/v1/site-agent/join", Method::kPost};
constexpr Route<PlanChanges, PlanRequest> kPollPlan{"/api/v1/site-agent/plan", Method::kPost};
constexpr Route<RouteReceipt, RouteReport> kReportRoutes{"/api/v1/site-agent/report", Method::kPost};

}  // namespace patronus::contract
