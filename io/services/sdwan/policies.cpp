// Policies: which path the traffic between two sites should take.
#include <array>
#include <cmath>
#include <utility>

#include "core/base/limits.h"
#include "core/state/tables/path_selection.h"
#include "io/node/operations/conditions.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/tables.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/services/sdwan/policy_json.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

constexpr std::array<std::string_view, 4> kComplianceNames{"", "unmeasured", "within", "outside"};
constexpr std::array<std::string_view, 8> kReasonNames{"",       "usable", "down",   "latency",
                                                       "jitter", "loss",   "better", "changed"};

const Object kPolicy{
    "Policy",
    {{"id", kText},
     {"name", kText},
     {"enabled", kBoolean},
     {"source_site", kText},
     {"destination_site", kText},
     {"prefer", one_of(kPreferences)},
     {"max_latency_ms", or_null(kNumber)},
     {"max_jitter_ms", or_null(kNumber)},
     {"max_packet_loss_pct", or_null(kNumber)},
     {"selected_path", or_null(kText), "The path that traffic should take; null: none keeps the limits."},
     {"compliance", one_of("within outside unmeasured"),
      "Whether it has a usable path. unmeasured: it is disabled, or paths have no result yet."},
     {"created_at", kTime},
     {"create_revision", kInteger},
     {"mod_revision", kInteger},
     {"version", kInteger}}};
const Object kPolicies{"", {{"items", list_of(kPolicy)}, {"cursor", or_null(kText)}, {"revision", kInteger}}};

void put_policy(json::Writer& out, const Tables& tables, const Policy& policy) {
  const PolicyFields& fields = policy.fields;
  put_policy_fields(out.begin_object().field("id", policy.id), fields, fields.source_site,
                    fields.destination_site);
  const PathKey* selected = selected_path(tables, policy);
  json::text_or_null(out, "selected_path", selected == nullptr ? std::string() : path_id(*selected));
  out.field("compliance", kComplianceNames.at(static_cast<size_t>(survey_paths(tables, policy).compliance)));
  put_entity(out, policy);
  out.end();
}

http::Response policy_response(const Tables& tables, const Policy& policy) {
  std::string body;
  json::Writer out(body);
  put_policy(out, tables, policy);
  return object_response(200, std::move(body), policy.mod_revision);
}

Step list_policies(SdwanService& node, Call& call, Now) {
  return read_page(
      node, call,
      [](SdwanService& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.state.tables();
        const PageWanted wanted = page_in(request);
        Page page(wanted, read);
        for (auto at = tables.policies().upper_bound(wanted.after); at != tables.policies().end(); ++at) {
          if (!page.add(at->first, [&](json::Writer& out) { put_policy(out, tables, at->second); })) break;
        }
        return std::move(page).finish();
      });
}

Step get_policy(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](SdwanService& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Tables& tables = now_node.state.tables();
                      const Policy* policy = tables.policy(request.segments[3]);
                      return policy == nullptr ? Step(no_such("policy")) : policy_response(tables, *policy);
                    });
}

const Object kSwitch{
    "",
    {{"at", kTime},
     {"from", or_null(kText), "A path's id, like the next; null: none."},
     {"to", or_null(kText)},
     {"reason", one_of("usable down latency jitter loss better changed"),
      "usable: it had no path. down, latency, jitter, loss: what was wrong with the former path. better: the "
      "new one was clearly better. changed: a user changed the policy or a site."},
     {"value", or_null(kNumber),
      "The latency or jitter in ms, or the loss in percent, that broke the limit."}}};
const Object kWithinLimits{
    "", {{"day", or_null(kNumber)}, {"week", or_null(kNumber)}, {"month", or_null(kNumber)}}};
const Object kSwitches{
    "",
    {{"items", list_of(kSwitch, limits::kPathSwitchesKept), "The latest first."},
     {"total", kInteger, "Including those that are no longer kept."},
     {"within_limits_pct", object(kWithinLimits), "Of the measured time; null: there was none."},
     {"measured_since", or_null(kTime)}}};

void put_switch(json::Writer& out, const PathSwitch& one) {
  out.begin_object().field("at", rfc3339(one.wall_ms));
  json::text_or_null(out, "from", one.from == 0 ? std::string() : to_hex(one.from));
  json::text_or_null(out, "to", one.to == 0 ? std::string() : to_hex(one.to));
  out.field("reason", kReasonNames.at(static_cast<size_t>(one.reason))).key("value");
  if (one.value == 0) {
    out.null();
  } else {
    out.value(one.value / (one.reason == SwitchReason::kLoss ? 1e4 : 1e3));
  }
  out.end();
}

Step switches_response(SdwanService& node, const http::Request& request, const ReadResult&, Now now) {
  const Tables& tables = node.state.tables();
  if (tables.policy(request.segments[3]) == nullptr) return no_such("policy");
  const Selection none;
  const Selection* known = tables.selection(request.segments[3]);
  const Selection& selection = known == nullptr ? none : *known;
  std::string body;
  json::Writer out(body);
  out.begin_object().begin_array("items");
  for (auto at = selection.switches.rbegin(); at != selection.switches.rend(); ++at) put_switch(out, *at);
  out.end().field("total", selection.switch_count).begin_object("within_limits_pct");
  for (const auto& [name, days] : {std::pair("day", 1), std::pair("week", 7), std::pair("month", 30)}) {
    const std::optional<double> share =
        selection.share_within(int64_t{days} * 24, node.cluster_stamp(now).wall_ms);
    // Rounded down, so that only a policy without any outage has 100.
    if (share) out.field(name, std::floor(*share * 1e5) / 1e3);
    if (!share) out.key(name).null();
  }
  time_or_null(out.end(), "measured_since", selection.first_wall_ms);
  out.finish();
  return json_response(200, std::move(body));
}

Step get_switches(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kStale, switches_response);
}

const Object kPolicyFields{"PolicyFields",
                           {{"name", text(limits::kTableNameBytesMax)},
                            {"enabled", optional(kBoolean)},
                            {"source_site", kText, "A site's id."},
                            {"destination_site", kText, "A site's id."},
                            {"prefer", optional(one_of(kPreferences))},
                            {"max_latency_ms", optional(or_null(kNumber))},
                            {"max_jitter_ms", optional(or_null(kNumber))},
                            {"max_packet_loss_pct", optional(or_null(kNumber))}}};

void read_policy(json::Fields& in, PolicyFields& policy) {
  policy = with_defaults(read_policy_fields(in, limits::kTableIdBytesMax));
  judge(in, policy);
}

// Creates a policy, or replaces one. A new one has a fresh id.
Step put_policy_as(SdwanService& node, const Call& call, std::string id, bool create) {
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  std::variant<PolicyFields, Problem> body =
      read_body<PolicyFields>(call.request, kTableBodyBytesMax, read_policy);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  PutPolicyOp op{std::move(id), create, std::get<PolicyFields>(std::move(body)), expected};
  return write_for(call, TableOp{std::move(op)}, [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem("policy", result);
    const Tables& tables = node.state.tables();
    const Policy* policy = tables.policy(result.id);
    return put_response(result, "/api/v1/policies/",
                        policy == nullptr ? std::nullopt : std::optional(policy_response(tables, *policy)));
  });
}

Step create_policy(SdwanService& node, Call& call, Now) {
  return put_policy_as(node, call, auth::new_id(node.crypto), true);
}

Step change_policy(SdwanService& node, Call& call, Now) {
  return put_policy_as(node, call, call.request.segments[3], false);
}

Step delete_policy(SdwanService&, Call& call, Now) {
  Problem problem;
  Expected expected;
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  return write_for(call, TableOp{DeletePolicyOp{call.request.segments[3], expected}},
                   [](const WriteResult& result, Now) -> Step {
                     return result.outcome == Outcome::kOk ? Step(no_content())
                                                           : table_problem("policy", result);
                   });
}

const Operation kPolicyOperations[] = {
    {.path = "/api/v1/policies",
     .id = "policies",
     .summary = "All policies",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor},
     .results = {{200, "A page.", object(kPolicies), "application/json", {kStaleness}}},
     .handler = list_policies},
    {.method = http::Method::kPost,
     .path = "/api/v1/policies",
     .id = "createPolicy",
     .summary = "Creates a policy",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .body = {object(kPolicyFields)},
     .results = {{201, "Created.", object(kPolicy), "application/json", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = create_policy},
    {.path = "/api/v1/policies/{id}",
     .id = "policy",
     .summary = "A policy",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The policy.", object(kPolicy), "application/json", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = get_policy},
    {.path = "/api/v1/policies/{id}/switches",
     .id = "policySwitches",
     .summary = "When and why a policy changed its path, and how long it was within its limits",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The switches.", object(kSwitches), "application/json", {kStaleness}}},
     .errors = {404},
     .handler = get_switches},
    {.method = http::Method::kPut,
     .path = "/api/v1/policies/{id}",
     .id = "changePolicy",
     .summary = "Replaces a policy",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .body = {object(kPolicyFields)},
     .results = {{200, "Replaced.", object(kPolicy), "application/json", {kEtag}}},
     .errors = {404, 409},
     .handler = change_policy},
    {.method = http::Method::kDelete,
     .path = "/api/v1/policies/{id}",
     .id = "deletePolicy",
     .summary = "Deletes a policy",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{204, "Deleted."}},
     .errors = {404, 409},
     .handler = delete_policy},
};

}  // namespace

std::span<const Operation> policy_operations() { return kPolicyOperations; }

}  // namespace patronus::api
