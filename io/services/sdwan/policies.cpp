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

contract::PolicyView policy_view(const Tables& tables, const Policy& policy) {
  const PathKey* selected = selected_path(tables, policy);
  const auto compliance = static_cast<size_t>(survey_paths(tables, policy).compliance);
  return {.id = policy.id,
          .fields = policy_body(policy.fields, policy.fields.source_site, policy.fields.destination_site),
          .selected_path = selected == nullptr ? "" : path_id(*selected),
          .compliance = std::string(kComplianceNames.at(compliance)),
          .created_at = {policy.created_wall_ms},
          .create_revision = policy.create_revision,
          .mod_revision = policy.mod_revision,
          .version = policy.version};
}

http::Response policy_response(const Tables& tables, const Policy& policy) {
  return object_response(200, contract::to_json(policy_view(tables, policy)), policy.mod_revision);
}

Step list_policies(SdwanService& node, Call& call, Now) {
  return read_page(
      node, call,
      [](SdwanService& now_node, const http::Request& request, const ReadResult& read, Now) -> Step {
        const Tables& tables = now_node.state.tables();
        const PageWanted wanted = page_in(request);
        Pager<contract::PolicyView> page(wanted, read);
        for (auto at = tables.policies().upper_bound(wanted.after); at != tables.policies().end(); ++at) {
          if (!page.add(at->first, policy_view(tables, at->second))) break;
        }
        return page.response();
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

Step get_switches(SdwanService& node, Call& call, Now) {
  return read_state(node, call, Consistency::kStale, switches_response);
}

// Creates a policy, or replaces one. A new one has a fresh id.
Step put_policy_as(SdwanService& node, const Call& call, std::string id, bool create) {
  Problem problem;
  Expected expected;
  if (!write_conditions(call.request, expected, problem)) return problem;
  PutPolicyOp op{std::move(id), create, {}, expected};
  const auto read = [&](json::Fields& in) {
    op.fields = with_defaults(read_policy_fields(in, limits::kTableIdBytesMax));
    judge(in, op.fields);
  };
  if (contract::Nothing none; auto wrong = read_into(none, call, read, {kTableBodyBytesMax})) return *wrong;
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
    {.route = contract::kListPolicies,
     .id = "policies",
     .summary = "All policies",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor},
     .results = {{200, "A page.", {kStaleness}}},
     .handler = list_policies},
    {.route = contract::kCreatePolicy,
     .id = "createPolicy",
     .summary = "Creates a policy",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIdempotencyKey},
     .results = {{201, "Created.", {kEtag, {"Location"}}}},
     .errors = {409},
     .handler = create_policy},
    {.route = contract::kGetPolicy,
     .id = "policy",
     .summary = "A policy",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The policy.", {kEtag, kStaleness}}},
     .errors = {404},
     .handler = get_policy},
    {.route = contract::kGetSwitches,
     .id = "policySwitches",
     .summary = "When and why a policy changed its path, and how long it was within its limits",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The switches.", {kStaleness}}},
     .errors = {404},
     .handler = get_switches},
    {.route = contract::kPutPolicy,
     .id = "changePolicy",
     .summary = "Replaces a policy",
     .need = Need::kOperator,
     .writes = true,
     .query = {kRedirect},
     .headers = {kIfMatch, kIdempotencyKey},
     .results = {{200, "Replaced.", {kEtag}}},
     .errors = {404, 409},
     .handler = change_policy},
    {.route = contract::kDeletePolicy,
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
