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

  Object table() {
    return {"PolicyFields",
            {{"name", name, text(limits::kTableNameBytesMax)},
             {"enabled", enabled, kDefaulted},
             {"source_site", source_site, "A site's id."},
             {"destination_site", destination_site, "A site's id."},
             {"prefer", prefer, defaulted(kPreference)},
             {"max_latency_ms", max_latency_ms, kDefaulted},
             {"max_jitter_ms", max_jitter_ms, kDefaulted},
             {"max_packet_loss_pct", max_packet_loss_pct, kDefaulted}}};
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

  Object table() {
    return {"Policy",
            {{"id", id},
             {"name", fields.name},
             {"enabled", fields.enabled},
             {"source_site", fields.source_site},
             {"destination_site", fields.destination_site},
             {"prefer", fields.prefer, kPreference},
             {"max_latency_ms", fields.max_latency_ms},
             {"max_jitter_ms", fields.max_jitter_ms},
             {"max_packet_loss_pct", fields.max_packet_loss_pct},
             {"selected_path", selected_path, kOrNull,
              "The path that traffic should take; null: none keeps the limits."},
             {"compliance", compliance, one_of("within outside unmeasured"),
              "Whether it has a usable path. unmeasured: it is disabled, or paths have no result yet."},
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
             {"since", since, kOrNull}}};
  }
};

constexpr Route<Page<PolicyView>> kListPolicies{"/api/v1/policies"};
constexpr Route<PolicyView, WantedPolicy> kCreatePolicy{kListPolicies.path, Method::kPost};
constexpr Route<PolicyView> kGetPolicy{"/api/v1/policies/{id}"};
constexpr Route<PolicyView, WantedPolicy> kPutPolicy{kGetPolicy.path, Method::kPut};
constexpr Route<> kDeletePolicy{kGetPolicy.path, Method::kDelete};
constexpr Route<Switches> kGetSwitches{"/api/v1/policies/{id}/switches"};
constexpr Route<Page<PathView>> kListPaths{"/api/v1/paths"};
constexpr Route<PathView> kGetPath{"/api/v1/paths/{id}"};

}  // namespace patronus::contract
