// Sites of the SD-WAN, with the endpoints that probes reach.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/api/conditions.h"
#include "io/api/operations.h"
#include "io/api/services.h"
#include "io/api/tables.h"
#include "io/auth/refresh_token.h"
#include "io/sdwan/probe_key.h"
#include "io/sdwan/site_health.h"

namespace patronus::api {
namespace {

const Object kEndpoint{"",
                       {{"address", kText, "host:port of the site's probe responder, UDP."},
                        {"interface_type", kText},
                        {"cost_per_gb", kNumber},
                        {"reachable", or_null(kBoolean), "null: not probed yet."}}};
const Object kSite{"Site",
                   {{"id", kText},
                    {"name", kText},
                    {"status", one_of("active degraded inactive")},
                    {"endpoints", list_of(kEndpoint)},
                    {"last_seen", or_null(kTime)},
                    {"key_generation", kInteger},
                    {"created_at", kTime},
                    {"create_revision", kInteger},
                    {"mod_revision", kInteger},
                    {"version", kInteger}}};
const Object kSites{"", {{"items", list_of(kSite)}, {"cursor", or_null(kText)}, {"revision", kInteger}}};

void put_site(json::Writer& out, const Tables& tables, const Site& site) {
  const sdwan::SiteHealth health = sdwan::health_of(tables, site);
  out.begin_object().field("id", site.id).field("name", site.fields.name).field("status", health.status);
  out.begin_array("endpoints");
  for (const SiteEndpoint& endpoint : site.fields.endpoints) {
    const EndpointState* state = tables.endpoint(site.id, endpoint.address);
    out.begin_object().field("address", endpoint.address).field("interface_type", endpoint.interface_type);
    out.field("cost_per_gb", static_cast<double>(endpoint.cost_per_gb_micros) / 1e6).key("reachable");
    if (state == nullptr) {
      out.null();
    } else {
      out.value(state->reachable);
    }
    out.end();
  }
  out.end();
  time_or_null(out, "last_seen", health.seen_wall_ms);
  out.field("key_generation", site.fields.key_generation);
  put_entity(out, site);
  out.end();
}

http::Response site_response(const Tables& tables, const Site& site) {
  std::string body;
  json::Writer out(body);
  put_site(out, tables, site);
  return object_response(200, std::move(body), site.mod_revision);
}

Step list_sites(Services& node, Call& call, Now) {
  return read_page(
      node, call, [](Services& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.node.store().tables();
        const PageWanted wanted = page_in(request);
        Page page(wanted, read);
        if (const std::string* name = request.param("name")) {
          const Site* site = tables.site_by_name(*name);
          if (site != nullptr)
            (void)page.add(site->id, [&](json::Writer& out) { put_site(out, tables, *site); });
          return std::move(page).finish();
        }
        for (auto at = tables.sites().upper_bound(wanted.after); at != tables.sites().end(); ++at) {
          if (!page.add(at->first, [&](json::Writer& out) { put_site(out, tables, at->second); })) break;
        }
        return std::move(page).finish();
      });
}

Step get_site(Services& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](Services& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Tables& tables = now_node.node.store().tables();
                      const Site* site = tables.site(request.segments[3]);
                      return site == nullptr ? Step(no_such("site")) : site_response(tables, *site);
                    });
}

const Object kProbeKey{"", {{"site", kText}, {"key_generation", kInteger}, {"key", kText, "In base64url."}}};

Step get_probe_key(Services& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](Services& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Site* site = now_node.node.store().tables().site(request.segments[3]);
                      if (site == nullptr) return no_such("site");
                      return json_response(200, sdwan::probe_key_answer(*site, now_node.crypto));
                    });
}

const Object kNewEndpoint{
    "",
    {{"address", text(limits::kEndpointAddressBytesMax), "host:port of the site's probe responder, UDP."},
     {"interface_type", text(limits::kInterfaceTypeBytesMax)},
     {"cost_per_gb", optional(kNumber)}}};
const Object kSiteFields{
    "SiteFields",
    {{"name", text(limits::kTableNameBytesMax)},
     {"endpoints", list_of(kNewEndpoint, limits::kSiteEndpointsMax)},
     {"key_generation", optional(integer(1, 1'000'000'000)),
      "Of the key with which the site's responder proves itself. If it is missing, it stays as it is."}}};

void read_site(json::Fields& in, SiteFields& site) {
  site.name = in.required_string("name", {.bytes_max = limits::kTableNameBytesMax});
  in.required_objects("endpoints", limits::kSiteEndpointsMax, [&](json::Fields& one) {
    SiteEndpoint endpoint;
    endpoint.address = one.required_string("address", {.bytes_max = limits::kEndpointAddressBytesMax});
    endpoint.interface_type =
        one.required_string("interface_type", {.bytes_max = limits::kInterfaceTypeBytesMax});
    const std::optional<double> cost = one.optional_number("cost_per_gb");
    const std::optional<uint64_t> micros =
        scaled(cost.value_or(0), 1'000'000, static_cast<double>(limits::kCostMicrosMax));
    if (!micros) one.error("cost_per_gb", "must be 0 to 1000000");
    endpoint.cost_per_gb_micros = micros.value_or(0);
    site.endpoints.push_back(std::move(endpoint));
  });
  site.key_generation =
      static_cast<uint32_t>(in.optional_int("key_generation", 1, 1'000'000'000).value_or(0));
  SiteFields judged = site;
  if (judged.key_generation == 0) judged.key_generation = 1;
  judge(in, judged);
}

// Creates a site, or replaces one. A new one has a fresh id.
Step put_site_as(Services& node, const Call& call, std::string id, bool create) {
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  std::variant<SiteFields, Problem> body = read_body<SiteFields>(call.request, kTableBodyBytesMax, read_site);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  PutSiteOp op{std::move(id), create, std::get<SiteFields>(std::move(body)), expected};
  if (create && op.fields.key_generation == 0) op.fields.key_generation = 1;
  return write_for(call, TableOp{std::move(op)}, [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem("site", result);
    const Tables& tables = node.node.store().tables();
    const Site* site = tables.site(result.id);
    return put_response(result, "/api/v1/sites/",
                        site == nullptr ? std::nullopt : std::optional(site_response(tables, *site)));
  });
}

Step create_site(Services& node, Call& call, Now) {
  return put_site_as(node, call, auth::new_id(node.crypto), true);
}

Step change_site(Services& node, Call& call, Now) {
  return put_site_as(node, call, call.request.segments[3], false);
}

Step delete_site(Services&, Call& call, Now) {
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
    {.path = "/api/v1/sites",
     .id = "sites",
     .summary = "All sites",
     .need = Need::kViewer,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"name", kText, "Only the site of this name."}},
     .results = {{200, "A page.", object(kSites), "application/json", {kStaleness}}},
     .handler = list_sites},
    {.method = http::Method::kPost,
     .path = "/api/v1/sites",
     .id = "createSite",
     .summary = "Creates a site",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .body = {object(kSiteFields)},
     .results = {{201, "Created.", object(kSite), "application/json", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = create_site},
    {.path = "/api/v1/sites/{id}",
     .id = "site",
     .summary = "A site",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The site.", object(kSite), "application/json", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = get_site},
    {.method = http::Method::kPut,
     .path = "/api/v1/sites/{id}",
     .id = "changeSite",
     .summary = "Replaces a site",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kSiteFields)},
     .results = {{200, "Replaced.", object(kSite), "application/json", {kEtag}}},
     .errors = {404, 409},
     .handler = change_site},
    {.method = http::Method::kDelete,
     .path = "/api/v1/sites/{id}",
     .id = "deleteSite",
     .summary = "Deletes a site; 409 while a policy uses it",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409},
     .handler = delete_site},
    {.path = "/api/v1/sites/{id}/probe-key",
     .id = "probeKey",
     .summary = "The key that the site's probe responder needs",
     .need = Need::kAdmin,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The key.", object(kProbeKey), "application/json", {kStaleness}}},
     .errors = {404},
     .handler = get_probe_key},
};

}  // namespace

std::span<const Operation> site_operations() { return kSiteOperations; }

}  // namespace patronus::api
