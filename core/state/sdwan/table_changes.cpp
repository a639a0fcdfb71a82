#include "core/state/sdwan/table_changes.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <string_view>
#include <variant>

namespace patronus {
namespace {

constexpr size_t kLosingPoliciesNamed = 5;

void append_part(std::string& text, std::string_view separator, const std::string& part) {
  if (!part.empty()) text.append(text.empty() ? "" : separator).append(part);
}

void append_difference(std::string& text, const std::string& what, const std::string& before,
                       const std::string& after) {
  if (before != after) append_part(text, "; ", what + " from " + before + " to " + after);
}

std::string in_units(int64_t number, int64_t unit) {
  std::string fraction = std::to_string(unit + std::abs(number % unit)).substr(1);
  fraction.erase(fraction.find_last_not_of('0') + 1);
  return (number < 0 ? "-" : "") + std::to_string(std::abs(number / unit)) +
         (fraction.empty() ? "" : "." + fraction);
}

std::string kind_of_line(const SiteEndpoint& line) {
  return "(" + line.interface_type + ", cost " +
         (line.has_cost() ? in_units(static_cast<int64_t>(line.cost_per_gb_micros), 1'000'000) : "unknown") +
         ")";
}

std::string tags_of_site(const SiteContent& site) {
  std::string text;
  for (const std::string& tag : site.details.tags) append_part(text, ", ", tag);
  return text.empty() ? "none" : text;
}

std::string coordinates_of_site(const SiteContent& site) {
  const std::optional<Coordinates>& at = site.details.coordinates;
  return at ? in_units(at->latitude, 1'000'000) + " " + in_units(at->longitude, 1'000'000) : "none";
}

std::string text_or_none(const std::string& text) { return text.empty() ? "none" : text; }

std::string losing_policies(const Tables& tables, const Site& site) {
  std::map<std::string_view, const Policy*> losing;
  for (const PolicyPair& pair : tables.pairs_of(site)) losing.emplace(pair.policy->id, pair.policy);
  std::string names;
  size_t count = 0;
  for (const auto& [id, policy] : losing) {
    if (++count <= kLosingPoliciesNamed) append_part(names, ", ", policy->fields.name);
  }
  if (count > kLosingPoliciesNamed) names += " and " + std::to_string(count - kLosingPoliciesNamed) + " more";
  return count == 0 ? "" : "policies that lose a path: " + names;
}

std::string describe_import(const Tables& tables, const auto& op) {
  std::string text;
  for (const auto& step : tables.plan(op).steps) {
    if (step.before != nullptr && text.size() < limits::kAuditDetailBytesMax)
      append_part(text, ". ", step.fields.name + ": " + describe_change(tables, *step.before, step.fields));
  }
  return text;
}

}  // namespace

std::string describe_change(const Tables& tables, const Site& before, const SiteContent& after) {
  const SiteContent& old = before.fields;
  std::string text;
  for (const SiteEndpoint& line : old.endpoints) {
    if (std::ranges::count(after.endpoints, line.address, &SiteEndpoint::address) == 0)
      append_part(text, "; ", "removes the line " + line.address + " " + kind_of_line(line));
  }
  if (!text.empty()) append_part(text, "; ", losing_policies(tables, before));
  for (const SiteEndpoint& line : after.endpoints) {
    const auto same = std::ranges::find(old.endpoints, line.address, &SiteEndpoint::address);
    if (same == old.endpoints.end()) {
      append_part(text, "; ", "adds the line " + line.address + " " + kind_of_line(line));
    } else {
      append_difference(text, "the line " + line.address, kind_of_line(*same), kind_of_line(line));
    }
  }
  if (text.empty() && old.endpoints != after.endpoints) text = "changes the order of the lines";
  for (const SiteEndpoint& line : after.endpoints) {
    const LineExit& was = old.details.exit_of(line.address);
    const LineExit& is = after.details.exit_of(line.address);
    append_difference(text, "the gateway of " + line.address, text_or_none(was.gateway),
                      text_or_none(is.gateway));
    append_difference(text, "the interface of " + line.address, text_or_none(was.interface),
                      text_or_none(is.interface));
  }
  append_difference(text, "name", old.name, after.name);
  append_difference(text, "tags", tags_of_site(old), tags_of_site(after));
  append_difference(text, "coordinates", coordinates_of_site(old), coordinates_of_site(after));
  append_difference(text, "networks", text_or_none(networks_text(old.details.networks)),
                    text_or_none(networks_text(after.details.networks)));
  if (old.details.recurrence != after.details.recurrence)
    append_part(text, "; ",
                after.details.recurrence ? "sets a recurring maintenance" : "ends the recurring maintenance");
  if (old.details.maintenance != after.details.maintenance)
    append_part(text, "; ", after.details.maintenance ? "sets a maintenance" : "ends the maintenance");
  if (after.key_generation != 0)
    append_difference(text, "key_generation", std::to_string(old.key_generation),
                      std::to_string(after.key_generation));
  return text;
}

std::string describe_change(const Tables& tables, const Policy& before, const PolicyFields& after) {
  std::string text;
  const auto compare = [&](const std::string& what, auto field, const auto& format) {
    append_difference(text, what, format(before.fields.*field), format(after.*field));
  };
  const auto site = [&](const std::string& id) {
    return tables.site(id) != nullptr ? tables.site(id)->fields.name : text_or_none(id);
  };
  const auto limit = [](int64_t unit) {
    return [unit](std::optional<uint32_t> value) { return value ? in_units(*value, unit) : "none"; };
  };
  append_difference(text, "name", before.fields.name, after.name);
  compare("enabled", &PolicyFields::enabled, [](bool is_on) { return is_on ? "yes" : "no"; });
  compare("source_site", &PolicyFields::source_site, site);
  compare("source_tag", &PolicyFields::source_tag, text_or_none);
  compare("destination_site", &PolicyFields::destination_site, site);
  compare("prefer", &PolicyFields::prefer, [](PathPreference prefer) {
    return std::string(kPreferenceNames.at(static_cast<size_t>(prefer)));
  });
  compare("max_latency_ms", &PolicyFields::max_latency_us, limit(1'000));
  compare("max_jitter_ms", &PolicyFields::max_jitter_us, limit(1'000));
  compare("max_packet_loss_pct", &PolicyFields::max_loss_ppm, limit(10'000));
  compare("networks", &PolicyFields::networks,
          [](const auto& all) { return text_or_none(networks_text(all)); });
  compare("priority", &PolicyFields::priority,
          [](uint16_t priority) { return priority == 0 ? "none" : std::to_string(priority); });
  return text;
}

std::string Tables::describe_changes(const TableOp& op) const {
  const Tables& tables = *this;
  if (const auto* sites = std::get_if<ImportSitesOp>(&op)) return describe_import(tables, *sites);
  if (const auto* policies = std::get_if<ImportPoliciesOp>(&op)) return describe_import(tables, *policies);
  if (const auto* change = std::get_if<ChangeSitesOp>(&op)) return describe_import(tables, *change);
  if (const auto* put = std::get_if<PutPolicyOp>(&op); put != nullptr && tables.policy(put->id) != nullptr) {
    const Policy& before = *tables.policy(put->id);
    return describe_change(tables, before, fields_after(*put, &before.fields));
  }
  const auto* put = std::get_if<PutSiteOp>(&op);
  const Site* site = put == nullptr ? nullptr : tables.site(put->id);
  if (site == nullptr) return "";
  SiteContent after = content_after(put->fields, put->details, &site->fields);
  if (tables.agents().agents.contains(site->id))
    after.key_generation = std::max(after.key_generation, site->fields.key_generation);
  return describe_change(tables, *site, after);
}

}  // namespace patronus
