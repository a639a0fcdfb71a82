// Policies, and the paths between which they select.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/contract/route.h"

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
             {"source_site", source_site, kDefaulted, "A site's id. Empty or missing with source_tag."},
             {"destination_site", destination_site, "A site's id."},
             {"prefer", prefer, defaulted(kPreference)},
             {"max_latency_ms", max_latency_ms, kDefaulted},
             {"max_jitter_ms", max_jitter_ms, kDefaulted},
             {"max_packet_loss_pct", max_packet_loss_pct, kDefaulted},
             {"source_tag", source_tag, optional(text(limits::kSiteTagBytesMax)),
              "Instead of source_site: every site with this tag, except the destination. Without either, "
              "it stays as it is."},
             {"networks", networks, kOptional,
              "The destination's networks that it routes, such as 10.2.0.0/16; empty: all. If it is missing, "
              "it stays as it is, like the next."},
             {"priority", priority, optional(integer(0, limits::kPolicyPriorityMax)),
              "Decides between policies whose networks overlap: the lower number wins. 0: none."}}};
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
             {"source_site", fields.source_site, "Empty for a policy from a tag."},
             {"source_tag", fields.source_tag, kOptional, "Present only if it is set, like the next two."},
             {"networks", fields.networks, kOptional},
             {"priority", fields.priority, kOptional},
             {"destination_site", fields.destination_site},
             {"prefer", fields.prefer, kPreference},
             {"max_latency_ms", fields.max_latency_ms},
             {"max_jitter_ms", fields.max_jitter_ms},
             {"max_packet_loss_pct", fields.max_packet_loss_pct},
             {"selected_path", selected_path, kOrNull,
              "The path that traffic should take; null: none keeps the limits, or the policy is from a tag."},
             {"compliance", compliance, later(kCompliance),
              "Whether it has a usable path. unmeasured: it is disabled, or paths have no result yet. From a "
              "tag: outside if any pair is, else within if any pair is."},
             {"pairs", pairs, kOptional, "Only of a policy from a tag."},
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
            {"from", from, kOrNull, "A path's id, like the next; null: none."},
            {"to", to, kOrNull},
            {"reason", reason, one_of("usable down latency jitter loss better changed"),
             "usable: it had no path. down, latency, jitter, loss: what was wrong with the former path. "
             "better: the new one was clearly better. changed: a user changed the policy or a site."},
            {"value", value, kOrNull,
             "The latency or jitter in ms, or the loss in percent, that broke the limit."}};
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
    return {{"items", items, at_most(limits::kPathSwitchesKept), "The latest first."},
            {"total", total, "Including those that are no longer kept."},
            {"within_limits_pct", within_limits_pct, "Of the measured time; null: there was none."},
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
             {"status", status, or_null(kPathStatus), "null: not probed yet, like the rest."},
             {"latency_ms", latency_ms},
             {"jitter_ms", jitter_ms},
             {"packet_loss_pct", packet_loss_pct},
             {"score", score},
             {"since", since, kOrNull},
             {"reason", reason, kOrNull, "Why it is degraded or down, as text for people."}}};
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
    return {{"path", path},
            {"source_type", source_type, "The interface_type of the line, like the next."},
            {"destination_type", destination_type},
            {"use", use, one_of("selected standby unusable unmeasured disabled"),
             "standby: usable, but not selected. unusable: down, or beyond a limit of this policy."},
            {"why", why, "Why it has this use, as text for people."}};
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
    return {
        {"site", site},
        {"name", name, "Of the site."},
        {"state", state, kEndState,
         "not_routing: its agent routes nothing for this pair. applied: it routes over the selected path."},
        {"applied_path", applied_path, kOrNull, "The id of the path that the agent last reported."},
        {"text", text, "The same for people, with the cause if it is known."}};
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
            {{"policy", policy, "Its id."},
             {"policy_name", policy_name},
             {"source", source},
             {"destination", destination},
             {"selected_path", selected_path, kOrNull, "null: none keeps the limits."},
             {"source_endpoint", source_endpoint, kOrNull, "Of the selected path, like the next."},
             {"destination_endpoint", destination_endpoint, kOrNull},
             {"compliance", compliance, kCompliance},
             {"since", since, kOrNull, "Of the compliance."},
             {"why", why, kOptional, "Why it has no path, as text for people."},
             {"paths", paths, kOptional, "Only with ?paths=true."}}};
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
