// The fields of a site as JSON, for its routes and for files.
#pragma once

#include <set>

#include "core/state/tables/table_ops.h"
#include "io/json/fields.h"
#include "io/json/writer.h"

namespace patronus::api {

// Reads name, endpoints, tags and coordinates. The key's generation is 0. `costs` is for files: it learns for
// each endpoint whether it has a cost, and endpoints may have what a list of sites says about them.
[[nodiscard]] ImportedSite read_site_fields(json::Fields& in, std::set<bool>* costs);
// Checks the rules of the state.
void judge_site(json::Fields& in, const ImportedSite& site);

// These add fields to an object.
void put_endpoint_fields(json::Writer& out, const SiteEndpoint& endpoint);
void put_tags_and_coordinates(json::Writer& out, const SiteDetails& details);

}  // namespace patronus::api
