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
#include "core/state/tables/site_agent_ops.h"
#include "io/contract/route.h"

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
    return {"SiteAgentStatus",
            {{"host", host, defaulted(text(limits::kAgentHostBytesMax)), "The name of its machine."},
             {"version", version, defaulted(text(limits::kAgentVersionBytesMax))},
             {"routing", routing, defaulted(kRoutingMode), "As it is set on that machine."},
             {"problem", problem, optional(text(limits::kAgentMessageBytesMax))}}};
  }
};

// Of 32 bytes in base64, the last digit has two bits to spare. They are zero, so a key has one spelling.
[[nodiscard]] inline bool is_tunnel_key(std::string_view key) {
  return key.size() == AgentReach::kKeyBytes && is_alphanumeric(key.substr(0, 42), "+/") &&
         std::string_view("AEIMQUYcgkosw048").find(key[42]) != std::string_view::npos && key[43] == '=';
}

struct AgentReachView : AgentReach {
  Object table() {
    return {
        "SiteAgentReach",
        {{"tunnel_key", tunnel_key, optional(text(kKeyBytes, kKeyBytes)),
          "Its public WireGuard key, in base64."},
         {"inside", inside, optional(list_of(text(1, limits::kGatewayBytesMax), 2)),
          "Its machine's addresses in the site's networks, at which it answers probes."},
         {"learned", learned, optional(list_of(text(limits::kGatewayBytesMax), limits::kSiteEndpointsMax)),
          "For each line of the site, the public address that it has got, or an empty text."},
         {"apart", apart, optional(list_of(text(1, limits::kTableIdBytesMax), kApartMax)),
          "The peers for which it has tunnel devices of their own."}}};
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
         "Its name or id. It may be missing if the invitation names one site."},
        {"credential", credential, text(limits::kAgentCredentialBytesMin, limits::kAgentCredentialBytesMax),
         "A random text that the agent has created and stored, such as 32 bytes in base64url."},
        {"status", status, kDefaulted},
        {"addresses", addresses,
         optional(list_of(text(1, limits::kEndpointAddressBytesMax), limits::kAgentAddressesMax)),
         "The machine's IP addresses. Without `site`, they choose the invited site that has one as an "
         "endpoint."},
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
    return {
        {"address", address},
        {"interface_type", interface_type},
        {"gateway", gateway, kOptional},
        {"interface", interface, kOptional},
        {"reachable", reachable, kOptional, "What the cluster believes, if the agent measures the line."}};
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

  Object table() {
    return {"PlannedSite",
            {{"id", id},
             {"name", name},
             {"probe_key", probe_key, "In base64url."},
             {"lines", lines},
             {"networks", networks, "The site's own."},
             {"takes_reach", takes_reach, kOptional,
              "The cluster takes `reach`, reports on lines and paths, and the state `unconfirmed`."}}};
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
        {"peer_line_number", peer_line_number, kOptional, "Its position among the peer's lines, from 0."},
        {"peer_address", peer_address, kOptional, "What the peer's agent has learned for an automatic line."},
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
             {"path", path, optional(text(16, 16)), "The id of the path in use."},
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
    return {
        {"tunnel_key", tunnel_key, kOptional},
        {"key_revision", key_revision, kOptional,
         "Of two peers with one key, that with the lower number owns it."},
        {"slot", slot, kOptional, "Which set of its tunnel devices it uses for this site."},
        {"inside", inside, kOptional, "Where it answers probes that take the route of the pair's traffic."}};
  }
  friend bool operator==(const PlannedPeer&, const PlannedPeer&) = default;
};

// What the cluster believes about the paths of a pair that agents measure.
struct PlannedVerdicts {
  bool is_own = false;
  std::vector<std::string> up = {};
  std::vector<std::string> down = {};

  Object table() {
    return {{"is_own", is_own, "This end measures. The other one may only report that paths are down."},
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

  Object table() {
    return {
        "PlannedPair",
        {{"policy", policy},
         {"policy_name", policy_name},
         {"peer", peer, "The id of the site at the other end."},
         {"peer_name", peer_name},
         {"peer_key", peer_key, "For probing the peer, in base64url."},
         {"is_source", is_source},
         {"priority", priority, kOptional, "The lower number wins; a pair without one comes last."},
         {"networks", networks, "Those that this end routes to the peer."},
         {"selected_path", selected_path, kOrNull, "The path to use; null: none works."},
         {"paths", paths, "All of them, in the order in which to try them. The selected one is first."},
         {"recorded", recorded, kOptional, "What the cluster believes that this end has applied."},
         {"is_second_choice", is_second_choice, kOptional, "The path to use is beyond the policy's limits."},
         {"peer_agent", peer_agent, kOptional, "Missing if the peer has no agent."},
         {"verdicts", verdicts, kOptional, "Missing if the nodes measure the paths."}}};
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
        {"number", number}, {"digest", digest, kOrNull, "null: the part has no pairs."}, {"pairs", pairs}};
  }
};

struct PlanRequest {
  std::string site_digest = {};
  std::string digests = {};
  uint32_t wait_seconds = 0;
  AgentStatusView status = {};
  std::optional<AgentReachView> reach = {};

  Object table() {
    return {{"site_digest", site_digest, optional(text(16, 16)), "From the last response."},
            {"digests", digests, optional(text(limits::kPlanDigestsBytesMax)),
             "Of the parts that the agent has, in base64url: two bytes of the number and eight of the digest "
             "for each, little-endian."},
            {"wait_seconds", wait_seconds, optional(integer(0, limits::kPlanWaitSecondsMax)),
             "How long to wait for a difference."},
            {"status", status, kDefaulted},
            {"reach", reach, kOptional}};
  }
};

struct PlanChanges {
  std::optional<PlannedSite> site = {};
  std::string site_digest = {};
  std::vector<PlanPart> parts = {};
  bool more = false;
  uint32_t pause_ms = 0;

  Object table() {
    return {
        {"site", site, kOptional, "If it differs."},
        {"site_digest", site_digest},
        {"parts", parts, "Those that differ. Each replaces the agent's part with that number."},
        {"more", more, "Further parts differ."},
        {"pause_ms", pause_ms, kOptional,
         "The node has no place for another waiting agent. The agent waits so long before it asks again."}};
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
    return {{"accepted", accepted, "The other routes, lines and paths are not this site's to report."}};
  }
};

constexpr Route<PlannedSite, SiteClaim> kClaimSite{"/api/v1/site-agent/join", Method::kPost};
constexpr Route<PlanChanges, PlanRequest> kPollPlan{"/api/v1/site-agent/plan", Method::kPost};
constexpr Route<RouteReceipt, RouteReport> kReportRoutes{"/api/v1/site-agent/report", Method::kPost};

}  // namespace patronus::contract
