// Sites of the SD-WAN, with the endpoints that probes reach.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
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

const Object kEndpoint{"",
                       {{"address", kText, "host:port of the site's probe responder, UDP."},
                        {"interface_type", kText},
                        {"cost_per_gb", kNumber, "0 if it is unknown."},
                        {"cost_unknown", optional(kBoolean), "Present only if it is true."},
                        {"reachable", or_null(kBoolean), "null: not probed yet."}}};
const Object kMaintenance{"", {{"from", kTime}, {"until", kTime}, {"reason", kText}}};
const Object kSite{
    "Site",
    {{"id", kText},
     {"name", kText},
     {"status", one_of("active degraded inactive")},
     {"endpoints", list_of(kEndpoint)},
     {"tags", list_of(kText)},
     {"latitude", or_null(kNumber)},
     {"longitude", or_null(kNumber)},
     {"maintenance", or_null(object(kMaintenance)), "While it lasts, the site raises no alarms."},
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
    put_endpoint_fields(out.begin_object(), endpoint);
    out.key("reachable");
    if (state == nullptr) {
      out.null();
    } else {
      out.value(state->reachable);
    }
    out.end();
  }
  put_tags_and_coordinates(out.end(), site.fields.details);
  if (const std::optional<Maintenance>& window = site.fields.details.maintenance) {
    out.begin_object("maintenance").field("from", rfc3339(window->from_wall_ms));
    out.field("until", rfc3339(window->until_wall_ms)).field("reason", window->reason).end();
  } else {
    out.key("maintenance").null();
  }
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

Step list_sites(SdwanService& node, Call& call, Now) {
  return read_page(
      node, call,
      [](SdwanService& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.state.tables();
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

Step get_site(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](SdwanService& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Tables& tables = now_node.state.tables();
                      const Site* site = tables.site(request.segments[3]);
                      return site == nullptr ? Step(no_such("site")) : site_response(tables, *site);
                    });
}

const Object kProbeKey{"", {{"site", kText}, {"key_generation", kInteger}, {"key", kText, "In base64url."}}};

Step get_probe_key(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](SdwanService& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Site* site = now_node.state.tables().site(request.segments[3]);
                      if (site == nullptr) return no_such("site");
                      return json_response(200, sdwan::probe_key_answer(*site, now_node.crypto));
                    });
}

const Object kNewEndpoint{
    "",
    {{"address", text(limits::kEndpointAddressBytesMax), "host:port of the site's probe responder, UDP."},
     {"interface_type", text(limits::kInterfaceTypeBytesMax)},
     {"cost_per_gb", optional(or_null(kNumber)),
      "null or missing: unknown. If it is missing, a cost of 0 stays."},
     {"cost_unknown", optional(kBoolean), "Ignored if cost_per_gb is above 0."}}};
const Object kNewMaintenance{"",
                             {{"from", optional(kTime), "Without it: now."},
                              {"until", kTime},
                              {"reason", optional(text(limits::kTableNameBytesMax))}}};
const Object kSiteFields{
    "SiteFields",
    {{"name", text(limits::kTableNameBytesMax)},
     {"endpoints", list_of(kNewEndpoint, limits::kSiteEndpointsMax)},
     {"tags", optional(list_of(kText, limits::kSiteTagsMax)),
      "If it is missing, it stays as it is, like the next three. null removes those."},
     {"latitude", optional(or_null(kNumber))},
     {"longitude", optional(or_null(kNumber))},
     {"maintenance", optional(or_null(object(kNewMaintenance)))},
     {"key_generation", optional(integer(1, 1'000'000'000)),
      "Of the key with which the site's responder proves itself. If it is missing, it stays as it is."}}};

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
  std::variant<ImportedSite, Problem> body =
      read_body<ImportedSite>(call.request, kTableBodyBytesMax, [&](json::Fields& in, ImportedSite& site) {
        read_site(in, site, node.state, node.state.tables().site(id), now_ms);
      });
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  auto& [fields, details] = std::get<ImportedSite>(body);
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
