// Sites of the SD-WAN, with the endpoints that probes reach.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/sdwan/sites.h"
#include "io/node/operations/conditions.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/tables.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/probes/site_health.h"
#include "io/services/sdwan/service.h"
#include "io/services/sdwan/site_json.h"

namespace patronus::api {
namespace {

contract::SiteView site_view(const Tables& tables, const Site& site) {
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

http::Response site_response(const Tables& tables, const Site& site) {
  return object_response(200, contract::to_json(site_view(tables, site)), site.mod_revision);
}

Step list_sites(SdwanService& node, Call& call, Now) {
  return read_page(
      node, call,
      [](SdwanService& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.state.tables();
        const PageWanted wanted = page_in(request);
        Pager<contract::SiteView> page(wanted, read);
        if (const std::string* name = request.param("name")) {
          const Site* site = tables.site_by_name(*name);
          if (site != nullptr) (void)page.add(site->id, site_view(tables, *site));
          return page.response();
        }
        for (auto at = tables.sites().upper_bound(wanted.after); at != tables.sites().end(); ++at) {
          if (!page.add(at->first, site_view(tables, at->second))) break;
        }
        return page.response();
      });
}

Step get_site(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](SdwanService& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Tables& tables = now_node.state.tables();
                      const Site* site = tables.site(request.segments[3]);
                      return site == nullptr ? Step(no_such("site")) : site_response(tables, *site);
                    });
}

Step get_probe_key(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](SdwanService& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Site* site = now_node.state.tables().site(request.segments[3]);
                      if (site == nullptr) return no_such("site");
                      return json_response(200, sdwan::probe_key_answer(*site, now_node.crypto));
                    });
}

Maintenance read_maintenance(json::Fields& in, int64_t now_ms) {
  const auto time_of = [&](const char* name, const std::optional<std::string>& text) {
    const std::optional<int64_t> ms = text ? parse_time(*text) : now_ms;
    if (ms.value_or(-1) < 0 && in.errors().empty()) in.error(name, "is a time such as 2030-01-31T12:00:00Z");
    return ms.value_or(0);
  };
  return {time_of("from", in.optional_string("from", {.bytes_max = 64})),
          time_of("until", in.required_string("until", {.bytes_max = 64})),
          in.optional_string("reason", {.bytes_max = limits::kTableNameBytesMax}).value_or("")};
}

void read_site(json::Fields& in, ImportedSite& site, const StateView& store, const Site* before,
               int64_t now_ms) {
  site = read_site_fields(in, nullptr, before);
  const std::string& name = site.fields.name;
  if (without_stray_spaces(name) != trimmed(name) && (before == nullptr || before->fields.name != name))
    site.fields.name = without_stray_spaces(name);
  for (const json::FieldError& error : fit_to_cluster(site.fields, before, store.version()))
    in.error(error.field, error.reason);
  site.fields.key_generation =
      static_cast<uint32_t>(in.optional_int("key_generation", 1, 1'000'000'000).value_or(0));
  if (in.has("maintenance")) site.details.maintenance.emplace();
  in.optional_object("maintenance", [&](json::Fields& window) {
    *site.details.maintenance = read_maintenance(window, now_ms);
  });
  if (in.errors().empty()) judge_site(in, site);
}

// Creates a site, or replaces one. A new one has a fresh id.
Step put_site_as(SdwanService& node, const Call& call, std::string id, bool create, Now now) {
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  const int64_t now_ms = node.cluster_stamp(now).wall_ms;
  ImportedSite wanted;
  const auto read = [&](json::Fields& in) {
    read_site(in, wanted, node.state, node.state.tables().site(id), now_ms);
  };
  if (contract::Nothing none; auto wrong = read_into(none, call, read, {kTableBodyBytesMax})) return *wrong;
  auto& [fields, details] = wanted;
  // No site has details yet, so a request that only removes them needs no upgrade.
  if (node.state.version() < protocol::kSiteDetails && details.applied_to({}) == SiteDetails{}) details = {};
  PutSiteOp op{std::move(id), create, std::move(fields), expected, std::move(details)};
  if (create && op.fields.key_generation == 0) op.fields.key_generation = 1;
  return write_for(call, TableOp{std::move(op)}, [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem("site", result);
    const Tables& tables = node.state.tables();
    const Site* site = tables.site(result.id);
    return put_response(result, "/api/v1/sites/",
                        site == nullptr ? std::nullopt : std::optional(site_response(tables, *site)));
  });
}

Step create_site(SdwanService& node, Call& call, Now now) {
  return put_site_as(node, call, auth::new_id(node.crypto), true, now);
}

Step change_site(SdwanService& node, Call& call, Now now) {
  return put_site_as(node, call, call.request.segments[3], false, now);
}

Step delete_site(SdwanService&, Call& call, Now) {
  Problem problem;
  Expected expected;
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  return write_for(call, TableOp{DeleteSiteOp{call.request.segments[3], expected}},
                   [](const WriteResult& result, Now) -> Step {
                     return result.outcome == Outcome::kOk ? Step(no_content())
                                                           : table_problem("site", result);
                   });
}

const Operation kSiteOperations[] = {
    {.route = contract::kListSites,
     .id = "sites",
     .summary = "All sites",
     .need = Need::kViewer,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"name", kText, "Only the site of this name."}},
     .results = {{200, "A page.", {kStaleness}}},
     .handler = list_sites},
    {.route = contract::kCreateSite,
     .id = "createSite",
     .summary = "Creates a site",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .results = {{201, "Created.", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = create_site},
    {.route = contract::kGetSite,
     .id = "site",
     .summary = "A site",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The site.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = get_site},
    {.route = contract::kPutSite,
     .id = "changeSite",
     .summary = "Replaces a site",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{200, "Replaced.", {kEtag}}},
     .errors = {404, 409},
     .handler = change_site},
    {.route = contract::kDeleteSite,
     .id = "deleteSite",
     .summary = "Deletes a site; 409 while a policy uses it",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409},
     .handler = delete_site},
    {.route = contract::kGetProbeKey,
     .id = "probeKey",
     .summary = "The key that the site's probe responder needs",
     .need = Need::kAdmin,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The key.", {kStaleness}}},
     .errors = {404},
     .handler = get_probe_key},
};

}  // namespace

std::span<const Operation> site_operations() { return kSiteOperations; }

}  // namespace patronus::api
