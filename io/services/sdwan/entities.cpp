// The operations on sites and policies. Segment 2 of a path is the table, and segment 3 the id.
#include <array>
#include <cmath>
#include <utility>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/base/time_text.h"
#include "io/base/unicode.h"
#include "io/contract/sdwan/sites.h"
#include "io/node/operations/conditions.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/tables.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/services/sdwan/policy_json.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/service.h"
#include "io/services/sdwan/site_json.h"

namespace patronus::api {
namespace {

constexpr BodyLimits kEntityBody{16 * limits::kKiB};
constexpr std::array<std::string_view, 8> kReasonNames{"",       "usable", "down",   "latency",
                                                       "jitter", "loss",   "better", "changed"};

template <typename Fields>
http::Response entity_response(const Tables& tables, const Entity<Fields>& entity) {
  return object_response(200, contract::to_json(view_of(tables, entity)), entity.mod_revision);
}

template <typename Item, typename Rows>
http::Response page_of_rows(const Tables& tables, const Rows& rows, const PageWanted& wanted,
                            const ReadResult& read) {
  Pager<Item> page(wanted, read);
  for (auto at = rows.upper_bound(wanted.after); at != rows.end(); ++at) {
    if (!page.add(at->first, view_of(tables, at->second))) break;
  }
  return page.response();
}

Step list_sites(SdwanService& node, const http::Request& request, const ReadResult& read, Now) {
  const Tables& tables = node.state.tables();
  const std::string* name = request.param("name");
  if (name == nullptr)
    return page_of_rows<contract::SiteView>(tables, tables.sites(), page_in(request), read);
  contract::Page<contract::SiteView> page{.revision = read.revision};
  if (const Site* site = tables.site_by_name(*name)) page.items.push_back(view_of(tables, *site));
  return respond_with(page);
}

Step list_policies(SdwanService& node, const http::Request& request, const ReadResult& read, Now) {
  const Tables& tables = node.state.tables();
  return page_of_rows<contract::PolicyView>(tables, tables.policies(), page_in(request), read);
}

Step get_site(SdwanService& node, const http::Request& request, const ReadResult&, Now) {
  const Site* site = node.state.tables().site(request.segments[3]);
  return site == nullptr ? Step(no_such("site")) : entity_response(node.state.tables(), *site);
}

Step get_policy(SdwanService& node, const http::Request& request, const ReadResult&, Now) {
  const Policy* policy = node.state.tables().policy(request.segments[3]);
  return policy == nullptr ? Step(no_such("policy")) : entity_response(node.state.tables(), *policy);
}

Step get_probe_key(SdwanService& node, const http::Request& request, const ReadResult&, Now) {
  const Site* site = node.state.tables().site(request.segments[3]);
  if (site == nullptr) return no_such("site");
  return json_response(200, sdwan::probe_key_answer(*site, node.crypto));
}

contract::SwitchView switch_view(const PathSwitch& one) {
  return {{one.wall_ms},
          one.from == 0 ? "" : to_hex(one.from),
          one.to == 0 ? "" : to_hex(one.to),
          std::string(kReasonNames.at(static_cast<size_t>(one.reason))),
          one.value / (one.reason == SwitchReason::kLoss ? 1e4 : 1e3)};
}

Step switches_response(SdwanService& node, const http::Request& request, const ReadResult&, Now now) {
  const Tables& tables = node.state.tables();
  if (tables.policy(request.segments[3]) == nullptr) return no_such("policy");
  const Selection none;
  const Selection* known = tables.selection(request.segments[3]);
  const Selection& selection = known == nullptr ? none : *known;
  const auto within = [&](int64_t days) {
    const std::optional<double> share = selection.share_within(days * 24, node.cluster_stamp(now).wall_ms);
    // Rounded down, so that only a policy without any outage has 100.
    return share ? std::optional(std::floor(*share * 1e5) / 1e3) : std::nullopt;
  };
  contract::Switches past{.total = selection.switch_count,
                          .within_limits_pct = {within(1), within(7), within(30)},
                          .measured_since = {selection.first_wall_ms}};
  for (auto at = selection.switches.rbegin(); at != selection.switches.rend(); ++at)
    past.items.push_back(switch_view(*at));
  return respond_with(past);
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

void read_entity(json::Fields& in, PutSiteOp& op, SdwanService& node, Now now) {
  const Site* before = node.state.tables().site(op.id);
  ImportedSite site = read_site_fields(in, nullptr, before);
  auto& [fields, details] = site;
  const std::string& name = fields.name;
  if (without_stray_spaces(name) != trimmed(name) && (before == nullptr || before->fields.name != name))
    fields.name = without_stray_spaces(name);
  for (const json::FieldError& error : fit_to_cluster(fields, before, node.state.version()))
    in.error(error.field, error.reason);
  fields.key_generation =
      static_cast<uint32_t>(in.optional_int("key_generation", 1, 1'000'000'000).value_or(op.create ? 1 : 0));
  if (in.has("maintenance")) details.maintenance.emplace();
  in.optional_object("maintenance", [&](json::Fields& window) {
    *site.details.maintenance = read_maintenance(window, node.cluster_stamp(now).wall_ms);
  });
  if (in.errors().empty()) judge_site(in, site);
  // No site has details yet, so a request that only removes them needs no upgrade.
  if (node.state.version() < protocol::kSiteDetails && details.applied_to({}) == SiteDetails{}) details = {};
  op.fields = std::move(fields);
  op.details = std::move(details);
}

void read_entity(json::Fields& in, PutPolicyOp& op, SdwanService&, Now) {
  op.fields = with_defaults(read_policy_fields(in, limits::kTableIdBytesMax));
  if (!in.errors().empty()) return;
  if (const std::optional<FieldFault> fault = fault_of(op.fields)) in.error(fault->field, fault->reason);
}

std::string noun_of_table(const std::string& table) { return table == "sites" ? "site" : "policy"; }

// Shows what was written as it is now. If it was deleted meanwhile, only its id and revision are shown: a
// repeated write with the same Idempotency-Key still gets its result.
http::Response written_entity(const Tables& tables, const std::string& table, const WriteResult& result) {
  if (const Site* site = table == "sites" ? tables.site(result.id) : nullptr)
    return entity_response(tables, *site);
  if (const Policy* policy = table == "policies" ? tables.policy(result.id) : nullptr)
    return entity_response(tables, *policy);
  std::string body;
  json::Writer out(body);
  out.begin_object().field("id", result.id).field("mod_revision", result.record.mod_revision.value).finish();
  return json_response(200, std::move(body));
}

// Creates a site or policy, or replaces one. A new one has a fresh id.
template <typename Op>
Step put_entity(SdwanService& node, Call& call, Now now) {
  Op op;
  op.create = call.request.method == http::Method::kPost;
  op.id = op.create ? auth::new_id(node.crypto) : call.request.segments[3];
  if (Problem problem; !write_conditions(call.request, op.expected, problem)) return problem;
  const auto read = [&](json::Fields& in) { read_entity(in, op, node, now); };
  if (contract::Nothing none; auto wrong = read_into(none, call, read, kEntityBody)) return *wrong;
  const auto written = [&node, table = call.request.segments[2]](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem(noun_of_table(table), result);
    http::Response response = written_entity(node.state.tables(), table, result);
    response.status = result.created ? 201 : 200;
    if (result.created) response.headers.push_back({"Location", "/api/v1/" + table + "/" + result.id});
    return response;
  };
  return write_for(call, TableOp{std::move(op)}, written);
}

template <typename Op>
Step delete_entity(SdwanService&, Call& call, Now) {
  Op op{call.request.segments[3], {}};
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  if (Problem problem; !write_conditions(call.request, op.expected, problem)) return problem;
  const auto deleted = [noun = noun_of_table(call.request.segments[2])](const WriteResult& result, Now) {
    return result.outcome == Outcome::kOk ? Step(no_content()) : table_problem(noun, result);
  };
  return write_for(call, TableOp{std::move(op)}, deleted);
}

const Operation kSiteCreation{.route = contract::kCreateSite,
                              .id = "createSite",
                              .summary = "Creates a site",
                              .need = Need::kOperator,
                              .writes = true,
                              .query = {kRedirect},
                              .headers = {kIdempotencyKey},
                              .results = {{201, "Created.", {kEtag, {"Location"}}}},
                              .errors = {409},
                              .handler = put_entity<PutSiteOp>};
const Operation kSiteChange{.route = contract::kPutSite,
                            .id = "changeSite",
                            .summary = "Replaces a site",
                            .need = Need::kOperator,
                            .writes = true,
                            .query = {kRedirect},
                            .headers = {kIfMatch, kIdempotencyKey},
                            .results = {{200, "Replaced.", {kEtag}}},
                            .errors = {404, 409},
                            .handler = put_entity<PutSiteOp>};
const Operation kSiteDeletion{.route = contract::kDeleteSite,
                              .id = "deleteSite",
                              .summary = "Deletes a site; 409 while a policy uses it",
                              .need = Need::kOperator,
                              .writes = true,
                              .query = {kRedirect},
                              .headers = {kIfMatch, kIdempotencyKey},
                              .results = {{204, "Deleted."}},
                              .errors = {404, 409},
                              .handler = delete_entity<DeleteSiteOp>};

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
     .handler = reading(Consistency::kStale, list_sites)},
    kSiteCreation,
    {.route = contract::kGetSite,
     .id = "site",
     .summary = "A site",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The site.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_site)},
    kSiteChange,
    kSiteDeletion,
    {.route = contract::kGetProbeKey,
     .id = "probeKey",
     .summary = "The key that the site's probe responder needs",
     .need = Need::kAdmin,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The key.", {kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_probe_key)},
};

const Operation kPolicyOperations[] = {
    {.route = contract::kListPolicies,
     .id = "policies",
     .summary = "All policies",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor},
     .results = {{200, "A page.", {kStaleness}}},
     .handler = reading(Consistency::kStale, list_policies)},
    like(kSiteCreation, contract::kCreatePolicy, "createPolicy", "Creates a policy", put_entity<PutPolicyOp>),
    {.route = contract::kGetPolicy,
     .id = "policy",
     .summary = "A policy",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The policy.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kLinearizable, get_policy)},
    {.route = contract::kGetSwitches,
     .id = "policySwitches",
     .summary = "When and why a policy changed its path, and how long it was within its limits",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The switches.", {kStaleness}}},
     .errors = {404},
     .handler = reading(Consistency::kStale, switches_response)},
    like(kSiteChange, contract::kPutPolicy, "changePolicy", "Replaces a policy", put_entity<PutPolicyOp>),
    like(kSiteDeletion, contract::kDeletePolicy, "deletePolicy", "Deletes a policy",
         delete_entity<DeletePolicyOp>),
};

}  // namespace

std::span<const Operation> site_operations() { return kSiteOperations; }
std::span<const Operation> policy_operations() { return kPolicyOperations; }

}  // namespace patronus::api
