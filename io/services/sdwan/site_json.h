// The fields of a site as JSON, for its routes and for files.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/sdwan/table_ops.h"
#include "core/state/sdwan/tables.h"
#include "io/base/json/fields.h"
#include "io/contract/sdwan/site_texts.h"
#include "io/contract/sdwan/sites.h"

namespace patronus::api {

// State that is collected while the lines (uplinks) of one file or request are read.
struct LinesRead {
  bool is_file = false;  // if true, the read-only field `reachable` is ignored
  std::optional<uint16_t> default_port = {};
  std::set<bool> costs = {};  // has true if a line had cost_per_gb, and false if a line lacked it
  typed::OneCurrency currency = {};
  // The first few normalized types, by their original text.
  std::map<std::string, std::string> renamed_types = {};

  // Normalizes an uplink type with typed::interface_type_in(), and records any change in `renamed_types`.
  [[nodiscard]] std::string type_in(const std::string& text);
};

// Reads name, endpoints, tags, networks and coordinates, and leaves the key generation 0. A missing cost
// means unknown, unless that uplink has the cost 0 in `before`.
[[nodiscard]] ImportedSite read_site_fields(json::Fields& in, LinesRead& lines, const Site* before = nullptr);
// Reads maintenance and recurring_maintenance.
void read_maintenances(json::Fields& in, int64_t now_wall_ms, DetailsChange& details);
// Both accept a JSON list or one comma-separated string. They return nullopt if the field is missing, and an
// empty list for null.
[[nodiscard]] std::optional<std::vector<std::string>> read_tags(json::Fields& in, const char* field);
[[nodiscard]] std::optional<std::vector<Network>> read_networks(json::Fields& in);

// An error for each new address that would be misread. `before` may be null.
[[nodiscard]] std::vector<json::FieldError> misread_addresses(const ImportedSite& site, const Site* before);
// Validates the site as the state machine would, and adds any error to `in`.
void judge_site(json::Fields& in, const ImportedSite& site);

// True if the site, which may be null, has this line with the cost 0.
[[nodiscard]] bool is_free(const Site* site, const std::string& address);

[[nodiscard]] contract::SiteView view_of(const Tables& tables, const Site& site, int64_t now_wall_ms);

}  // namespace patronus::api
