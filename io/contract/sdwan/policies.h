// Policies, and the paths between which they select.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/state/sdwan/limits.h"
#include "io/contract/route.h"
#include "io/contract/sdwan/limits.h"

namespace patronus::contract {

inline constexpr Schema kPreference = one_of("score latency loss cost");
inline constexpr Schema kPathStatus = one_of("up degraded down");
inline constexpr Schema kCompliance = one_of("within outside unmeasured");
inline constexpr Schema kEndState = one_of("no_agent silent not_routing applied differs");

// The node reads it with the reader of files (services/sdwan/policy_json.h).
struct WantedPolicy {
  std::string name = {};
  bool enabled = true;
  std::string source_site = {};
  std::string destination_site = {};
  std::string prefer = "score";
  std::optional<double> max_latency_ms = {};
  std::optional<double> max_jitter_ms = {};
  std::optional<double> max_packet_loss_pct = {};
  std::string source_tag = {};
  std::optional<std::vector<std::string>> networks = {};
  std::optional<uint64_t> priority = {};

  Object table() {
    return {"PolicyFields",
            {{"name", name, text(limits::kTableNameBytesMax)},
             {"enabled", enabled, kDefaulted},
             {"source_site", source_site, kDefaulted, "A site ID. Empty or omitted if source_tag is set."},
             {"destination_site", destination_site, "A site ID."},
             {"prefer", prefer, defaulted(kPreference)},
             {"max_latency_ms", max_latency_ms, kDefaulted},
             {"max_jitter_ms", max_jitter_ms, kDefaulted},
             {"max_packet_loss_pct", max_packet_loss_pct, kDefaulted},
             {"source_tag", source_tag, optional(text(limits::kSiteTagBytesMax)),
              "Alternative to source_site: selects every site with this tag except the destination. If both "
              "are omitted, the source is unchanged."},
             {"networks", networks, kOptional,
              "The destination networks that the policy routes, such as 10.2.0.0/16; empty means all. This "
              "field and priority are unchanged if omitted."},
             {"priority", priority, optional(integer(0, limits::kPolicyPriorityMax)),
              "Determines precedence among policies with overlapping networks; the lower number wins. 0 "
              "means no priority."}}};
  }
};

// The pairs of a policy from a tag, by their compliance.
struct PairCounts {
  uint64_t total = 0;
  uint64_t within = 0;
  uint64_t outside = 0;
  uint64_t unmeasured = 0;

  Object table() {
    return {{"total", total}, {"within", within}, {"outside", outside}, {"unmeasured", unmeasured}};
  }
};

struct PolicyView {
  std::string id = {};
  WantedPolicy fields = {};
  std::string selected_path = {};
  std::string compliance = {};
  Time created_at = {};
  Index create_revision = {};
  Index mod_revision = {};
  uint64_t version = 0;
  std::optional<PairCounts> pairs = {};

  Object table() {
    return {"Policy",
            {{"id", id},
             {"name", fields.name},
             {"enabled", fields.enabled},
             {"source_site", fields.source_site, "Empty for a tag-based policy."},
             {"source_tag", fields.source_tag, kOptional,
              "This field, networks and priority are present only if set."},
             {"networks", fields.networks, kOptional},
             {"priority", fields.priority, kOptional},
             {"destination_site", fields.destination_site},
             {"prefer", fields.prefer, kPreference},
             {"max_latency_ms", fields.max_latency_ms},
             {"max_jitter_ms", fields.max_jitter_ms},
             {"max_packet_loss_pct", fields.max_packet_loss_pct},
             {"selected_path", selected_path, kOrNull,
              "The path that traffic should take, or null if no path meets the limits or the policy is "
              "tag-based."},
             {"compliance", compliance, later(kCompliance),
              "Whether the policy has a usable path. unmeasured: the policy is disabled, or its paths have "
              "no results yet. A tag-based policy is outside if any pair is outside, and otherwise within if "
              "any pair is within."},
             {"pairs", pairs, kOptional, "Present only for a tag-based policy."},
             {"created_at", created_at},
             {"create_revision", create_revision},
             {"mod_revision", mod_revision},
             {"version", version}}};
  }
};

struct SwitchView {
  Time at = {};
  std::string from = {};
  std::string to = {};
  std::string reason = {};
  double value = 0;

  Object table() {
    return {{"at", at},
            {"from", from, kOrNull,
             "The ID of the previous path; to is the ID of the new path. null means no path."},
            {"to", to, kOrNull},
            {"reason", reason, one_of("usable down latency jitter loss better changed"),
             "usable: the policy previously had no path. down, latency, jitter, loss: the problem with the "
             "previous path. better: the new path was significantly better. changed: a user changed the "
             "policy or a site."},
            {"value", value, kOrNull,
             "The latency or jitter (in ms) or packet loss (in percent) that exceeded the limit."}};
  }
};

struct WithinLimits {
  std::optional<double> day = {};
  std::optional<double> week = {};
  std::optional<double> month = {};
  Object table() { return {{"day", day}, {"week", week}, {"month", month}}; }
};

struct Switches {
  std::vector<SwitchView> items = {};
  uint64_t total = 0;
  WithinLimits within_limits_pct = {};
  Time measured_since = {};

  Object table() {
    return {{"items", items, at_most(limits::kPathSwitchesKept), "Newest first."},
            {"total", total, "Total number of path changes, including those no longer retained."},
            {"within_limits_pct", within_limits_pct,
             "Percentage of the measured time within the limits, or null if nothing was measured."},
            {"measured_since", measured_since, kOrNull}};
  }
};

struct PathView {
  std::string id = {};
  std::string source_site = {};
  std::string destination_site = {};
  std::string source_endpoint = {};
  std::string destination_endpoint = {};
  std::string status = {};
  std::optional<double> latency_ms = {};
  std::optional<double> jitter_ms = {};
  std::optional<double> packet_loss_pct = {};
  std::optional<uint64_t> score = {};
  Time since = {};
  std::string reason = {};

  Object table() {
    return {"Path",
            {{"id", id},
             {"source_site", source_site},
             {"destination_site", destination_site},
             {"source_endpoint", source_endpoint},
             {"destination_endpoint", destination_endpoint},
             {"status", status, or_null(kPathStatus),
              "This field and the following ones are null until the path has been probed."},
             {"latency_ms", latency_ms},
             {"jitter_ms", jitter_ms},
             {"packet_loss_pct", packet_loss_pct},
             {"score", score},
             {"since", since, kOrNull},
             {"reason", reason, kOrNull, "Human-readable reason that the path is degraded or down."}}};
  }
};

// A path as one policy sees it.
struct PathChoice {
  PathView path = {};
  std::string source_type = {};
  std::string destination_type = {};
  std::string use = {};
  std::string why = {};

  Object table() {
    return {
        {"path", path},
        {"source_type", source_type,
         "The interface_type of the source uplink; destination_type is the equivalent for the destination."},
        {"destination_type", destination_type},
        {"use", use, one_of("selected standby unusable unmeasured disabled"),
         "standby: usable but not selected. unusable: down, or exceeds a limit of this policy."},
        {"why", why, "Human-readable explanation of the use value."}};
  }
};

// What the agent at one end of a pair has done with the selected path.
struct PairEndView {
  std::string site = {};
  std::string name = {};
  std::string state = {};
  std::string applied_path = {};
  std::string text = {};

  Object table() {
    return {{"site", site},
            {"name", name, "The site name."},
            {"state", state, kEndState,
             "not_routing: the agent routes no traffic for this pair. applied: the agent routes traffic over "
             "the selected path."},
            {"applied_path", applied_path, kOrNull, "The ID of the path that the agent last reported."},
            {"text", text, "Human-readable state, including the cause if known."}};
  }
};

// A policy with one of its source sites.
struct PairView {
  std::string policy = {};
  std::string policy_name = {};
  PairEndView source = {};
  PairEndView destination = {};
  std::string selected_path = {};
  std::string source_endpoint = {};
  std::string destination_endpoint = {};
  std::string compliance = {};
  Time since = {};
  std::string why = {};
  std::vector<PathChoice> paths = {};

  Object table() {
    return {"Pair",
            {{"policy", policy, "The policy ID."},
             {"policy_name", policy_name},
             {"source", source},
             {"destination", destination},
             {"selected_path", selected_path, kOrNull, "null if no path meets the limits."},
             {"source_endpoint", source_endpoint, kOrNull,
              "The source uplink of the selected path; destination_endpoint is its destination uplink."},
             {"destination_endpoint", destination_endpoint, kOrNull},
             {"compliance", compliance, kCompliance},
             {"since", since, kOrNull, "When the compliance status last changed."},
             {"why", why, kOptional, "Human-readable reason that the pair has no path."},
             {"paths", paths, kOptional, "Included only with ?paths=true."}}};
  }
};

constexpr Route<Page<PolicyView>> kListPolicies{"/api/v1/policies"};
constexpr Route<PolicyView, WantedPolicy> kCreatePolicy{kListPolicies.path, Method::kPost};
constexpr Route<PolicyView> kGetPolicy{"/api/v1/policies/{id}"};
constexpr Route<PolicyView, WantedPolicy> kPutPolicy{kGetPolicy.path, Method::kPut};
constexpr Route<> kDeletePolicy{kGetPolicy.path, Method::kDelete};
// ?site=ID names the source site; a policy from a tag needs it.
constexpr Route<Switches> kGetSwitches{"/api/v1/policies/{id}/switches"};
// Both take ?site=ID (at either end), ?compliance=, ?state= (of either end) and ?paths=true.
constexpr Route<Page<PairView>> kListPolicyPairs{"/api/v1/policies/{id}/pairs"};
constexpr Route<Page<PairView>> kListPairs{"/api/v1/pairs"};
constexpr Route<Page<PathView>> kListPaths{"/api/v1/paths"};
constexpr Route<PathView> kGetPath{"/api/v1/paths/{id}"};

}  // namespace patronus::contract
