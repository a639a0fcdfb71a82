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
inline constexpr Schema kRouteState = one_of(
    "applied dry_run routing_off not_allowed left_dead_line failed nothing_to_route", RouteState::kApplied);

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

struct SiteClaim {
  std::string site = {};
  std::string credential = {};
  AgentStatusView status = {};
  std::vector<std::string> addresses = {};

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
         "endpoint."}};
  }
};

struct PlannedLine {
  std::string address = {};
  std::string interface_type = {};
  std::string gateway = {};
  std::string interface = {};

  Object table() {
    return {{"address", address},
            {"interface_type", interface_type},
            {"gateway", gateway, kOptional},
            {"interface", interface, kOptional}};
  }
  friend bool operator==(const PlannedLine&, const PlannedLine&) = default;
};

struct PlannedSite {
  std::string id = {};
  std::string name = {};
  std::string probe_key = {};
  std::vector<PlannedLine> lines = {};
  std::vector<std::string> networks = {};

  Object table() {
    return {"PlannedSite",
            {{"id", id},
             {"name", name},
             {"probe_key", probe_key, "In base64url."},
             {"lines", lines},
             {"networks", networks, "The site's own."}}};
  }
  friend bool operator==(const PlannedSite&, const PlannedSite&) = default;
};

// `line` is the address of the agent's own line, whichever end of the pair it is.
struct PlannedPath {
  std::string id = {};
  std::string line = {};
  std::string peer_line = {};

  Object table() { return {{"id", id}, {"line", line}, {"peer_line", peer_line}}; }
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

  Object table() {
    return {"PlannedPair",
            {{"policy", policy},
             {"policy_name", policy_name},
             {"peer", peer, "The id of the site at the other end."},
             {"peer_name", peer_name},
             {"peer_key", peer_key, "For probing the peer, in base64url."},
             {"is_source", is_source},
             {"priority", priority, kOptional, "The lower number wins; a pair without one comes last."},
             {"networks", networks, "Those that this end routes to the peer."},
             {"selected_path", selected_path, kOrNull, "null: none keeps the policy's limits."},
             {"paths", paths, "All of them, in the order in which to try them. The selected one is first."},
             {"recorded", recorded, kOptional, "What the cluster believes that this end has applied."}}};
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

  Object table() {
    return {{"site_digest", site_digest, optional(text(16, 16)), "From the last response."},
            {"digests", digests, optional(text(limits::kPlanDigestsBytesMax)),
             "Of the parts that the agent has, in base64url: two bytes of the number and eight of the digest "
             "for each, little-endian."},
            {"wait_seconds", wait_seconds, optional(integer(0, limits::kPlanWaitSecondsMax)),
             "How long to wait for a difference."},
            {"status", status, kDefaulted}};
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

// An agent reports the pairs whose `recorded` differs from what it has applied, and again after some seconds
// if it still differs. While its routing is off it need not report any.
struct RouteReport {
  std::vector<ReportedRoute> routes = {};
  Object table() { return {{"routes", routes, at_most(limits::kRoutesPerReportMax)}}; }
};

struct RouteReceipt {
  uint64_t accepted = 0;
  Object table() { return {{"accepted", accepted, "The other routes are of no pair of this site."}}; }
};

constexpr Route<PlannedSite, SiteClaim> kClaimSite{"/api/v1/site-agent/join", Method::kPost};
constexpr Route<PlanChanges, PlanRequest> kPollPlan{"/api/v1/site-agent/plan", Method::kPost};
constexpr Route<RouteReceipt, RouteReport> kReportRoutes{"/api/v1/site-agent/report", Method::kPost};

}  // namespace patronus::contract
