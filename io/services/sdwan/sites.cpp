// The operations on sites. Segment 3 of a path is the id.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/base/limits.h"
#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/limits.h"
#include "io/contract/sdwan/limits.h"
#include "io/contract/sdwan/sites.h"
#include "io/node/operations/call.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/operations.h"
#include "io/protocols/sheets/cells.h"
#include "io/services/sdwan/entity_writes.h"
#include "io/services/sdwan/probes/metering.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/service.h"
#include "io/services/sdwan/site_json.h"
#include "io/services/sdwan/site_list.h"

namespace patronus::api {
namespace {

constexpr BodyLimits kSitesChangeBody{limits::kHttpBodyBytesMax, limits::kSitesMax + 64};

std::vector<std::string> read_site_ids(json::Fields& in, const StateView& state) {
  const Tables& tables = state.tables();
  std::set<std::string> ids;
  for (const std::string& text :
       in.required_strings("sites", limits::kSitesMax, {.bytes_max = limits::kTableNameBytesMax})) {
    state.meter().add(4 * limits::kRedisFindWork);
    const Site* site = tables.site(text);
    if (site == nullptr) site = tables.site_by_name(text);
    if (site == nullptr) site = tables.site_by_name(sheets::cleaned(text));
    if (site != nullptr) ids.insert(site->id);
    if (site == nullptr && in.errors().size() < limits::kImportItemsShown)
      in.error("sites", "includes " + sheets::shown(text) + ", which does not exist");
  }
  return {ids.begin(), ids.end()};
}

// The rules of a site apply to what is given, as if one site had just that.
void judge_change(json::Fields& in, const char* tags_field, const DetailsChange& change) {
  if (const std::optional<FieldFault> fault = fault_of(content_after({"site", {}, 1}, change, nullptr)))
    in.error(fault->field == "tags" ? tags_field : fault->field, fault->reason);
}

void read_sites_change(json::Fields& in, SdwanService& node, Now now, ChangeSitesOp& op) {
  op.ids = read_site_ids(in, node.state);
  op.added_tags = read_tags(in, "add_tags").value_or(std::vector<std::string>{});
  op.removed_tags = read_tags(in, "remove_tags").value_or(std::vector<std::string>{});
  DetailsChange change{op.added_tags, {}, {}};
  read_maintenances(in, node.cluster_stamp(now).wall_ms, change);
  op.maintenance = change.maintenance;
  op.recurrence = change.recurrence;
  if (!in.errors().empty()) return;
  judge_change(in, "add_tags", change);
  judge_change(in, "remove_tags", {op.removed_tags, {}, {}});
  for (const std::string& tag : op.removed_tags) {
    if (std::ranges::count(op.added_tags, tag) > 0)
      in.error("remove_tags", sheets::shown(tag) + " cannot be both added and removed");
  }
}

// All that is given is valid by itself, so a site can only be refused for the number of its tags.
Problem too_many_tags(const Site* site) {
  return Problem::invalid("invalid_fields", "nothing was changed")
      .with_errors(
          {{"add_tags", (site == nullptr ? "a site" : "site " + sheets::shown(site->fields.name)) +
                            " would have more than " + std::to_string(limits::kSiteTagsMax) + " tags"}});
}

// Changes the tags or the maintenance of many sites in one write.
Step change_sites(SdwanService& node, Call& call, Now now) {
  ChangeSitesOp op;
  contract::Nothing none;
  const auto read = [&](json::Fields& in) { read_sites_change(in, node, now, op); };
  if (std::optional<Problem> wrong = read_into(none, call, read, kSitesChangeBody)) return std::move(*wrong);
  const auto written = [&node, count = uint64_t{op.ids.size()}](const WriteResult& result, Now) -> Step {
    if (result.outcome == Outcome::kRefused && !result.id.empty())
      return too_many_tags(node.state.tables().site(result.id));
    if (result.outcome != Outcome::kOk) return table_problem("site", result);
    return respond_with(contract::ChangedSites{.changed = result.number,
                                               .unchanged = count - std::min(count, result.number)});
  };
  return write_for(call, TableOp{std::move(op)}, written);
}

std::optional<http::Response> site_response(SdwanService& node, const std::string& id, Now now) {
  const Site* site = node.state.tables().site(id);
  if (site == nullptr) return std::nullopt;
  const contract::SiteView view = view_of(node.state.tables(), *site, node.cluster_stamp(now).wall_ms);
  return object_response(200, contract::to_json(view), site->mod_revision);
}

constexpr EntityKind kSiteEntity{"site", "sites", site_response};

Step get_site(SdwanService& node, const http::Request& request, const ReadResult&, Now now) {
  return get_entity(kSiteEntity, node, request, now);
}

Step get_probe_key(SdwanService& node, const http::Request& request, const ReadResult&, Now) {
  const Site* site = node.state.tables().site(request.path_param("id"));
  if (site == nullptr) return no_such("site");
  return json_response(200, sdwan::probe_key_answer(*site, node.crypto));
}

Step get_probe_traffic(SdwanService& node, const http::Request& request, const ReadResult&, Now) {
  const Tables& tables = node.state.tables();
  const Site* site = tables.site(request.path_param("id"));
  if (site == nullptr) return no_such("site");
  const std::chrono::duration<double> interval(node.samples == nullptr ? 0
                                                                       : node.samples->interval_seconds());
  const std::vector<uint64_t> bytes =
      sdwan::monthly_probe_bytes(tables, *site, node.state.members().configuration().members.size(),
                                 std::chrono::round<Duration>(interval));
  node.gateway.meter().add(tables.pairs_of(*site).size() * bytes.size() * limits::kPairWork);
  contract::List<contract::LineProbeTraffic> traffic;
  for (const SiteEndpoint& line : site->fields.endpoints) {
    const uint64_t monthly = bytes[traffic.items.size()];
    traffic.items.push_back({line.address, sdwan::is_metered(line.interface_type), monthly});
    if (line.has_cost())
      traffic.items.back().cost_per_month = std::round(static_cast<double>(monthly) / 1e9 *
                                                       static_cast<double>(line.cost_per_gb_micros) / 1e4) /
                                            100;
  }
  return respond_with(traffic);
}

void read_site(json::Fields& in, PutSiteOp& op, SdwanService& node, Now now) {
  const Site* before = node.state.tables().site(op.id);
  LinesRead lines;
  ImportedSite site = read_site_fields(in, lines, before);
  std::string& name = site.fields.name;
  if (without_stray_spaces(name) != trimmed(name) && (before == nullptr || before->fields.name != name))
    name = without_stray_spaces(name);
  site.fields.key_generation =
      static_cast<uint32_t>(in.optional_int("key_generation", 1, 1'000'000'000).value_or(op.create ? 1 : 0));
  read_maintenances(in, node.cluster_stamp(now).wall_ms, site.details);
  for (const json::FieldError& error : misread_addresses(site, before)) in.error(error.field, error.reason);
  if (in.errors().empty()) judge_site(in, site);
  op.fields = std::move(site.fields);
  op.details = std::move(site.details);
}

Step put_site(SdwanService& node, Call& call, Now now) {
  PutSiteOp op;
  if (const auto wrong = read_put(node, call, op, [&](json::Fields& in) { read_site(in, op, node, now); }))
    return *wrong;
  return put_entity(kSiteEntity, node, call, std::move(op));
}

Step delete_site(SdwanService&, Call& call, Now) { return delete_entity<DeleteSiteOp>(kSiteEntity, call); }

const Operation kSiteCreation{.route = contract::kCreateSite,
                              .id = "createSite",
                              .summary = "Create a site",
                              .need = Need::kOperator,
                              .query = {kRedirect},
                              .headers = {kIdempotencyKey},
                              .results = {{201, "Created.", {kEtag, {"Location"}}}},
                              .errors = {409},
                              .handler = put_site};
const Operation kSiteChange{.route = contract::kPutSite,
                            .id = "changeSite",
                            .summary = "Replace a site",
                            .need = Need::kOperator,
                            .query = {kRedirect},
                            .headers = {kIfMatch, kIdempotencyKey},
                            .results = {{200, "Replaced.", {kEtag}}},
                            .errors = {404, 409},
                            .handler = put_site};
const Operation kSiteDeletion{.route = contract::kDeleteSite,
                              .id = "deleteSite",
                              .summary = "Delete a site; returns 409 if a policy uses it",
                              .need = Need::kOperator,
                              .query = {kRedirect},
                              .headers = {kIfMatch, kIdempotencyKey},
                              .results = {{204, "Deleted."}},
                              .errors = {404, 409},
                              .handler = delete_site};

const Operation kSiteOperations[] = {
    {.route = contract::kListSites,
     .id = "sites",
     .summary = "List sites",
     .need = Need::kViewer,
     .query = {kConsistency,
               kMinRevision,
               kMaxStaleness,
               kLimit,
               kCursor,
               {"name", kText, "Filter by exact site name."},
               {"find", kText, "Only sites whose name contains this text, ignoring case and accents."},
               {"tag", kText, "Filter by tag."},
               {"status", contract::kSiteStatusFilter, "Filter by status, or select sites in maintenance."},
               {"address", kText,
                "Only sites with an uplink or network that matches this IP address or lies within this "
                "network. Any other text is matched against uplink addresses."},
               {"sort", contract::kSiteOrder,
                "Sort order. Defaults to id. Names are sorted naturally, so site-2 comes before site-10."}},
     .results = {{200, "A page of sites.", {kStaleness}}},
     .handler = reading(Consistency::kLinearizable, list_sites)},
    kSiteCreation,
    {.route = contract::kGetSite,
     .id = "site",
     .summary = "Get a site",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The site.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_site)},
    kSiteChange,
    kSiteDeletion,
    {.route = contract::kChangeSites,
     .id = "changeSites",
     .summary = "Atomically update the tags or maintenance windows of multiple sites",
     .need = Need::kOperator,
     .freshness = Freshness::kCaughtUp,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .body = {.schema = object<contract::SitesChange>(), .is_large = true},
     .results = {{200, "The number of sites changed."}},
     .errors = {404, 409},
     .handler = change_sites},
    {.route = contract::kGetProbeKey,
     .id = "probeKey",
     .summary = "Get the key for a site's probe responder",
     .freshness = Freshness::kAny,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The key.", {kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_probe_key)},
    {.route = contract::kGetProbeTraffic,
     .id = "probeTraffic",
     .summary = "Get the cost of probe traffic on each of a site's uplinks",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The costs, in uplink order.", {kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_probe_traffic)},
};

}  // namespace

std::span<const Operation> site_operations() { return kSiteOperations; }

}  // namespace patronus::api
