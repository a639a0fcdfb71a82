#include "io/services/sdwan/policy_json.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "core/base/limits.h"
#include "core/state/tables/path_selection.h"
#include "io/node/operations/tables.h"

namespace patronus::api {
namespace {

constexpr std::array<std::string_view, 4> kComplianceNames{"", "unmeasured", "within", "outside"};

ImportedPolicy::Limit read_threshold(json::Fields& in, const char* name, double factor, double most) {
  if (!in.has(name)) return std::nullopt;
  const std::optional<double> given = in.optional_number(name);
  const std::optional<uint64_t> value = scaled(given, factor, most);
  if (given && !value)
    in.error(name, "must be a number of 0 to " + std::to_string(static_cast<uint64_t>(most / factor)));
  return std::make_optional(value ? std::optional(static_cast<uint32_t>(*value)) : std::nullopt);
}

std::optional<double> threshold_in(std::optional<uint32_t> value, double factor) {
  return value ? std::optional(*value / factor) : std::nullopt;
}

}  // namespace

std::string_view preference_text(PathPreference prefer) {
  return kPreferenceNames.at(static_cast<size_t>(prefer));
}

std::optional<PathPreference> preference_of(std::string_view text) {
  const auto* const known = std::find(kPreferenceNames.begin() + 1, kPreferenceNames.end(), text);
  if (known == kPreferenceNames.end()) return std::nullopt;
  return static_cast<PathPreference>(known - kPreferenceNames.begin());
}

ImportedPolicy read_policy_fields(json::Fields& in, size_t site_bytes_max) {
  ImportedPolicy policy;
  policy.policy_name = in.required_string("name", {.bytes_max = limits::kTableNameBytesMax});
  policy.enabled = in.optional_bool("enabled");
  policy.source_site = in.required_string("source_site", {.bytes_max = site_bytes_max});
  policy.destination_site = in.required_string("destination_site", {.bytes_max = site_bytes_max});
  if (const std::optional<std::string> text = in.optional_string("prefer")) {
    policy.prefer = preference_of(*text);
    if (!policy.prefer) in.error("prefer", "must be score, latency, loss or cost");
  }
  policy.max_latency_us = read_threshold(in, "max_latency_ms", 1'000, limits::kThresholdUsMax);
  policy.max_jitter_us = read_threshold(in, "max_jitter_ms", 1'000, limits::kThresholdUsMax);
  policy.max_loss_ppm = read_threshold(in, "max_packet_loss_pct", 10'000, 1'000'000);
  return policy;
}

PolicyFields with_defaults(const ImportedPolicy& policy) {
  return {policy.policy_name,
          policy.enabled.value_or(true),
          policy.source_site,
          policy.destination_site,
          policy.prefer.value_or(PathPreference::kScore),
          policy.max_latency_us.value_or(std::nullopt),
          policy.max_jitter_us.value_or(std::nullopt),
          policy.max_loss_ppm.value_or(std::nullopt)};
}

contract::WantedPolicy policy_body(const PolicyFields& fields, std::string_view source,
                                   std::string_view destination) {
  return {fields.name,
          fields.enabled,
          std::string(source),
          std::string(destination),
          std::string(preference_text(fields.prefer)),
          threshold_in(fields.max_latency_us, 1e3),
          threshold_in(fields.max_jitter_us, 1e3),
          threshold_in(fields.max_loss_ppm, 1e4)};
}

contract::PolicyView view_of(const Tables& tables, const Policy& policy) {
  const PathKey* selected = selected_path(tables, policy);
  const auto compliance = static_cast<size_t>(survey_paths(tables, policy).compliance);
  return {.id = policy.id,
          .fields = policy_body(policy.fields, policy.fields.source_site, policy.fields.destination_site),
          .selected_path = selected == nullptr ? "" : path_id(*selected),
          .compliance = std::string(kComplianceNames.at(compliance)),
          .created_at = {policy.created_wall_ms},
          .create_revision = policy.create_revision,
          .mod_revision = policy.mod_revision,
          .version = policy.version};
}

}  // namespace patronus::api
