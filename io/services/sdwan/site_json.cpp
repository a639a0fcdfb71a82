#include "io/services/sdwan/site_json.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/values/address.h"
#include "io/contract/codec.h"
#include "io/node/operations/tables.h"
#include "io/services/sdwan/probes/site_health.h"

namespace patronus::api {
namespace {

void read_coordinates(json::Fields& in, DetailsChange& details) {
  const std::optional<double> latitude = in.optional_number("latitude");
  const std::optional<double> longitude = in.optional_number("longitude");
  if (!in.has("latitude") && !in.has("longitude")) return;
  details.coordinates.emplace();
  if (latitude.has_value() != longitude.has_value())
    in.error(latitude ? "longitude" : "latitude", "is needed too; give both coordinates or none");
  // Larger values are refused like 1000.
  const auto micros = [](double degrees) { return std::llround(std::clamp(degrees, -1e3, 1e3) * kMicros); };
  if (latitude && longitude) *details.coordinates = Coordinates{micros(*latitude), micros(*longitude)};
}

}  // namespace

bool is_free(const Site* site, const std::string& address) {
  return site != nullptr && std::ranges::any_of(site->fields.endpoints, [&](const SiteEndpoint& line) {
           return line.address == address && line.cost_per_gb_micros == 0;
         });
}

ImportedSite read_site_fields(json::Fields& in, std::set<bool>* costs, const Site* before) {
  ImportedSite site{{in.required_string("name", {.bytes_max = limits::kTableNameBytesMax}), {}, 0}};
  in.required_objects("endpoints", limits::kSiteEndpointsMax, [&](json::Fields& one) {
    contract::WantedLine line;
    contract::read_fields(one, contract::table_of<contract::WantedLine>(), &line);
    const std::optional<double> cost = line.cost_per_gb.value_or(std::nullopt);
    const std::optional<uint64_t> micros =
        scaled(cost.value_or(0), kMicros, static_cast<double>(limits::kCostMicrosMax));
    if (!micros) one.error("cost_per_gb", "must be 0 to 1000000");
    // A program may send back what it has read, with a cost of its own.
    const bool is_unknown = (line.cost_unknown && micros == 0U) || !cost;
    const bool stays_free =
        !one.has("cost_per_gb") && !one.has("cost_unknown") && is_free(before, line.address);
    const uint64_t stored = is_unknown && !stays_free ? SiteEndpoint::kUnknownCost : micros.value_or(0);
    if (costs != nullptr) {
      costs->insert(one.has("cost_per_gb"));
      (void)one.optional_value("reachable");
    }
    site.fields.endpoints.push_back({std::move(line.address), std::move(line.interface_type), stored});
  });
  const std::optional<std::vector<std::string>> tags =
      in.optional_strings("tags", limits::kSiteTagsMax, {.bytes_max = limits::kSiteTagBytesMax});
  if (in.has("tags")) site.details.tags = tags.value_or(std::vector<std::string>{});
  read_coordinates(in, site.details);
  return site;
}

void judge_site(json::Fields& in, const ImportedSite& site) {
  SiteContent content{site.fields, site.details.applied_to({})};
  content.key_generation = 1;
  if (const std::optional<FieldFault> fault = fault_of(content)) in.error(fault->field, fault->reason);
}

std::vector<json::FieldError> fit_to_cluster(SiteFields& site, const Site* before,
                                             protocol::Version version) {
  std::vector<json::FieldError> errors;
  for (size_t i = 0; i < site.endpoints.size(); ++i) {
    SiteEndpoint& line = site.endpoints[i];
    if (version < protocol::kUnknownCosts) line.cost_per_gb_micros = line.cost_or_zero();
    const bool is_new = before == nullptr || std::ranges::count(before->fields.endpoints, line.address,
                                                                &SiteEndpoint::address) == 0;
    if (const auto misread = is_new ? misread_address(line.address) : std::nullopt)
      errors.push_back({"endpoints[" + std::to_string(i) + "].address", line.address + " " + *misread});
  }
  return errors;
}

contract::SiteView view_of(const Tables& tables, const Site& site) {
  const sdwan::SiteHealth health = sdwan::health_of(tables, site);
  const SiteDetails& details = site.fields.details;
  contract::SiteView view{.id = site.id,
                          .name = site.fields.name,
                          .status = std::string(health.status),
                          .tags = details.tags,
                          .last_seen = {health.seen_wall_ms},
                          .key_generation = site.fields.key_generation,
                          .created_at = {site.created_wall_ms},
                          .create_revision = site.create_revision,
                          .mod_revision = site.mod_revision,
                          .version = site.version};
  for (const SiteEndpoint& line : site.fields.endpoints) {
    view.endpoints.push_back({line.address, line.interface_type,
                              static_cast<double>(line.cost_or_zero()) / kMicros, !line.has_cost()});
    if (const EndpointState* state = tables.endpoint(site.id, line.address))
      view.endpoints.back().reachable = state->reachable;
  }
  if (details.coordinates) {
    view.latitude = static_cast<double>(details.coordinates->latitude) / kMicros;
    view.longitude = static_cast<double>(details.coordinates->longitude) / kMicros;
  }
  if (const std::optional<Maintenance>& window = details.maintenance)
    view.maintenance = {{window->from_wall_ms}, {window->until_wall_ms}, window->reason};
  return view;
}

}  // namespace patronus::api
