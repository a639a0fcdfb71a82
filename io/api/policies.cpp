// Policies: which path the traffic between two sites should take.
#include <array>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "io/api/conditions.h"
#include "io/api/operations.h"
#include "io/api/services.h"
#include "io/api/tables.h"
#include "io/auth/refresh_token.h"
#include "io/sdwan/path_choice.h"

namespace patronus::api {
namespace {

constexpr std::string_view kPreferences = "score latency loss cost";
constexpr std::array<std::string_view, 5> kPreferenceNames{"", "score", "latency", "loss", "cost"};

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
     {"created_at", kTime},
     {"create_revision", kInteger},
     {"mod_revision", kInteger},
     {"version", kInteger}}};
const Object kPolicies{"", {{"items", list_of(kPolicy)}, {"cursor", or_null(kText)}, {"revision", kInteger}}};

void put_threshold(json::Writer& out, const char* name, const std::optional<uint32_t>& value, double factor) {
  if (value) {
    out.field(name, *value / factor);
  } else {
    out.key(name).null();
  }
}

void put_policy(json::Writer& out, const Tables& tables, const Policy& policy) {
  const PolicyFields& fields = policy.fields;
  out.begin_object().field("id", policy.id).field("name", fields.name).field("enabled", fields.enabled);
  out.field("source_site", fields.source_site).field("destination_site", fields.destination_site);
  out.field("prefer", kPreferenceNames[static_cast<size_t>(fields.prefer)]);
  put_threshold(out, "max_latency_ms", fields.max_latency_us, 1e3);
  put_threshold(out, "max_jitter_ms", fields.max_jitter_us, 1e3);
  put_threshold(out, "max_packet_loss_pct", fields.max_loss_ppm, 1e4);
  const std::vector<const PathState*> choice = choice_of_paths(tables, policy);
  json::text_or_null(out, "selected_path",
                     choice.empty() ? std::string() : path_id(choice.front()->verdict.key));
  put_entity(out, policy);
  out.end();
}

http::Response policy_response(const Tables& tables, const Policy& policy) {
  std::string body;
  json::Writer out(body);
  put_policy(out, tables, policy);
  return object_response(200, std::move(body), policy.mod_revision);
}

Step list_policies(Services& node, Call& call, Now) {
  return read_page(
      node, call, [](Services& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.node.store().tables();
        const PageWanted wanted = page_in(request);
        Page page(wanted, read);
        for (auto at = tables.policies().upper_bound(wanted.after); at != tables.policies().end(); ++at) {
          if (!page.add(at->first, [&](json::Writer& out) { put_policy(out, tables, at->second); })) break;
        }
        return std::move(page).finish();
      });
}

Step get_policy(Services& node, Call& call, Now) {
  return read_state(node, call, Consistency::kLinearizable,
                    [](Services& now_node, const http::Request& request, const ReadResult&, Now) -> Step {
                      const Tables& tables = now_node.node.store().tables();
                      const Policy* policy = tables.policy(request.segments[3]);
                      return policy == nullptr ? Step(no_such("policy")) : policy_response(tables, *policy);
                    });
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

std::optional<uint32_t> threshold(json::Fields& in, const char* name, double factor, double most) {
  if (!in.has(name)) return std::nullopt;
  const std::optional<double> given = in.optional_number(name);
  if (!given) return std::nullopt;
  const std::optional<uint64_t> value = scaled(given, factor, most);
  if (!value) {
    in.error(name, "must be a number of 0 to " + std::to_string(static_cast<uint64_t>(most / factor)));
    return std::nullopt;
  }
  return static_cast<uint32_t>(*value);
}

void read_policy(json::Fields& in, PolicyFields& policy) {
  policy.name = in.required_string("name", {.bytes_max = limits::kTableNameBytesMax});
  policy.enabled = in.optional_bool("enabled").value_or(true);
  policy.source_site = in.required_string("source_site", {.bytes_max = limits::kTableIdBytesMax});
  policy.destination_site = in.required_string("destination_site", {.bytes_max = limits::kTableIdBytesMax});
  if (const std::optional<std::string> text = in.optional_string("prefer")) {
    const auto known = std::find(kPreferenceNames.begin() + 1, kPreferenceNames.end(), *text);
    if (known == kPreferenceNames.end()) {
      in.error("prefer", "must be score, latency, loss or cost");
    } else {
      policy.prefer = static_cast<PathPreference>(known - kPreferenceNames.begin());
    }
  }
  policy.max_latency_us = threshold(in, "max_latency_ms", 1'000, limits::kThresholdUsMax);
  policy.max_jitter_us = threshold(in, "max_jitter_ms", 1'000, limits::kThresholdUsMax);
  policy.max_loss_ppm = threshold(in, "max_packet_loss_pct", 10'000, 1'000'000);
  judge(in, policy);
}

// Creates a policy, or replaces one. A new one has a fresh id.
Step put_policy_as(Services& node, const Call& call, std::string id, bool create) {
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  std::variant<PolicyFields, Problem> body =
      read_body<PolicyFields>(call.request, kTableBodyBytesMax, read_policy);
  if (auto* wrong = std::get_if<Problem>(&body)) return std::move(*wrong);
  PutPolicyOp op{std::move(id), create, std::get<PolicyFields>(std::move(body)), expected};
  return write_for(call, TableOp{std::move(op)}, [&node](const WriteResult& result, Now) -> Step {
    if (result.outcome != Outcome::kOk) return table_problem("policy", result);
    const Tables& tables = node.node.store().tables();
    const Policy* policy = tables.policy(result.id);
    return put_response(result, "/api/v1/policies/",
                        policy == nullptr ? std::nullopt : std::optional(policy_response(tables, *policy)));
  });
}

Step create_policy(Services& node, Call& call, Now) {
  return put_policy_as(node, call, auth::new_id(node.crypto), true);
}

Step change_policy(Services& node, Call& call, Now) {
  return put_policy_as(node, call, call.request.segments[3], false);
}

Step delete_policy(Services&, Call& call, Now) {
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
