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

// What the lines of one file or request have in common.
struct LinesRead {
  bool is_file = false;  // then they may have what a list of sites says about them
  std::optional<uint16_t> default_port = {};
  std::set<bool> costs = {};  // whether a line has the field cost_per_gb
  typed::OneCurrency currency = {};
  std::map<std::string, std::string> renamed_types = {};  // the first few, by their texts

  // typed::interface_type_in(), which is recorded in `renamed_types`.
  [[nodiscard]] std::string type_in(const std::string& text);
};

// Reads name, endpoints, tags, networks and coordinates. The key's generation is 0. A cost that is left out
// is unknown, unless it is 0 in `before`.
[[nodiscard]] ImportedSite read_site_fields(json::Fields& in, LinesRead& lines, const Site* before = nullptr);
// Reads maintenance and recurring_maintenance.
void read_maintenances(json::Fields& in, int64_t now_wall_ms, DetailsChange& details);
// These two take a list, or one text as people type it. nullopt if the field is missing; empty for null.
[[nodiscard]] std::optional<std::vector<std::string>> read_tags(json::Fields& in, const char* field);
[[nodiscard]] std::optional<std::vector<Network>> read_networks(json::Fields& in);

// An error for each new address that would be misread. `before` may be null.
[[nodiscard]] std::vector<json::FieldError> misread_addresses(const ImportedSite& site, const Site* before);
// Checks the rules of the state.
void judge_site(json::Fields& in, const ImportedSite& site);

// True if the site, which may be null, has this line with the cost 0.
[[nodiscard]] bool is_free(const Site* site, const std::string& address);

[[nodiscard]] contract::SiteView view_of(const Tables& tables, const Site& site, int64_t now_wall_ms);

}  // namespace patronus::api
