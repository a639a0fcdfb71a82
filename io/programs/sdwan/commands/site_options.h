// The options of `site add` and `site set`, and their conversion to API requests.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/contract/sdwan/sites.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl {

struct SiteOptions {
  std::optional<std::string> name;
  std::vector<std::string> endpoints;
  std::vector<std::string> removed_endpoints;
  std::optional<std::string> default_port;
  std::optional<std::string> tags;
  std::optional<std::string> networks;
  std::optional<std::string> latitude;
  std::optional<std::string> longitude;
  // The remaining options can be applied to many sites at once.
  std::string added_tags;
  std::string removed_tags;
  std::optional<std::string> maintenance;
  std::string maintenance_from;
  std::optional<std::string> recurrence;
  std::string time_zone;
  std::string reason;

  [[nodiscard]] bool concerns_one_site() const {
    return name || tags || networks || latitude || !endpoints.empty() || !removed_endpoints.empty();
  }
  [[nodiscard]] bool is_empty() const {
    return !concerns_one_site() && !maintenance && !recurrence && added_tags.empty() && removed_tags.empty();
  }
};

// Adds the options that `site add` and `site set` share.
void add_site_options(const Verb& verb, SiteOptions& options);

// Returns `before` with the options applied. Throws Stop if an option is invalid.
[[nodiscard]] contract::DesiredSite changed_site(const contract::SiteView& before,
                                                 const SiteOptions& options);
// Builds the request that changes many sites; the caller fills in the sites. Throws Stop if an option is
// invalid.
[[nodiscard]] contract::SitesChange change_of_many(const SiteOptions& options);

[[nodiscard]] std::string line_addresses(const auto& lines) {
  return shown(join(lines, ", ", [](const auto& line) { return line.address; }));
}

}  // namespace patronus::ctl
