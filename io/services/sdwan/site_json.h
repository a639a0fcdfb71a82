// The fields of a site as JSON, for its routes and for files.
#pragma once

#include <set>
#include <vector>

#include "core/state/tables/table_ops.h"
#include "core/state/tables/tables.h"
#include "io/base/json/fields.h"
#include "io/contract/sdwan/sites.h"

namespace patronus::api {

// Reads name, endpoints, tags and coordinates. The key's generation is 0. `costs` is for files: it learns for
// each endpoint whether it has a cost, and endpoints may have what a list of sites says about them.
// A cost that is left out is unknown, unless it is 0 in `before`.
[[nodiscard]] ImportedSite read_site_fields(json::Fields& in, std::set<bool>* costs,
                                            const Site* before = nullptr);
// Refuses new addresses that would be misread. Unknown costs become 0 in a cluster that can't store them.
[[nodiscard]] std::vector<json::FieldError> fit_to_cluster(SiteFields& site, const Site* before,
                                                           protocol::Version version);
// Checks the rules of the state.
void judge_site(json::Fields& in, const ImportedSite& site);

// True if the site, which may be null, has this line with the cost 0.
[[nodiscard]] bool is_free(const Site* site, const std::string& address);

[[nodiscard]] contract::SiteView view_of(const Tables& tables, const Site& site);

}  // namespace patronus::api
