// Lists pairs. A pair is a policy with one of its source sites. The list shows which path each pair selects
// and why, and what the agents at its ends have applied.
#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/sdwan/site_agents.h"
#include "io/base/text.h"
#include "io/contract/sdwan/policies.h"
#include "io/node/operations/objects.h"
#include "io/node/operations/operations.h"
#include "io/services/sdwan/policy_json.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/reasons.h"
#include "io/services/sdwan/service.h"

namespace patronus::api {
namespace {

// Indexed by EndRouting::Verdict.
constexpr std::array<std::string_view, 5> kEndStates{"no_agent", "silent", "not_routing", "applied",
                                                     "differs"};

// A cursor is the id of a policy, a dot, and the id of a source site.
class PairPage {
 public:
  PairPage(SdwanService& node, const http::Request& request, const ReadResult& read, Now now)
      : tables_(node.state.tables()),
        meter_(node.gateway.meter()),
        request_(request),
        now_lease_ms_(node.cluster_stamp(now).lease_ms),
        page_(page_in(request), read) {
    has_paths_ = *flag(request, "paths");
    const std::string cursor = page_in(request).after;
    const size_t dot = std::min(cursor.find('.'), cursor.size());
    first_policy_ = cursor.substr(0, dot);
    after_source_ = cursor.substr(std::min(dot + 1, cursor.size()));
  }

  [[nodiscard]] const std::string& first_policy() const { return first_policy_; }
  [[nodiscard]] http::Response response() const { return page_.response(); }

  // Returns false if the page is full, as does add().
  bool add_pairs_of(const Policy& policy) {
    meter_.add(limits::kLookedKeyWork);
    const PolicyFields& fields = policy.fields;
    const std::string_view after = policy.id == first_policy_ ? after_source_ : std::string_view();
    const std::string* site = request_.param("site");
    if (site != nullptr && *site != fields.destination_site) {
      const bool may_be_source = !fields.source_tag.empty() || *site == fields.source_site;
      return !may_be_source || *site <= after || add(policy, *site);
    }
    if (fields.source_tag.empty()) return fields.source_site <= after || add(policy, fields.source_site);
    const PairIndex::Ids& sources = tables_.index().sites_with(fields.source_tag);
    return std::all_of(sources.upper_bound(after), sources.end(),
                       [&](const std::string& id) { return add(policy, id); });
  }

 private:
  bool add(const Policy& policy, const std::string& source) {
    meter_.add(4 * limits::kRedisFindWork);
    const std::optional<PolicyPair> pair = tables_.pair(policy, source);
    if (!pair) return true;
    const std::string_view compliance = sdwan::compliance_text(sdwan::compliance_of(tables_, *pair));
    if (!matches(request_.param("compliance"), compliance)) return true;
    meter_.add(8 * limits::kRedisFindWork);
    const EndRouting from = routing_at(tables_, *pair, PairEnd::kSource, now_lease_ms_);
    const EndRouting to = routing_at(tables_, *pair, PairEnd::kDestination, now_lease_ms_);
    if (!matches(request_.param("state"), state_of(from)) && !matches(request_.param("state"), state_of(to)))
      return true;
    const PathKey* selected = selected_path(tables_, *pair);
    const Selection* selection = tables_.selection(*pair);
    const uint64_t second = selection == nullptr ? 0 : selection->second_choice;
    contract::PairView view{.policy = policy.id,
                            .policy_name = policy.fields.name,
                            .source = end_view(*pair->source, from, selected != nullptr, second),
                            .destination = end_view(*pair->destination, to, selected != nullptr, second),
                            .compliance = std::string(compliance)};
    if (selection != nullptr) view.since = {selection->since_wall_ms};
    if (selected == nullptr) {
      view.why = sdwan::no_path_reason(tables_, *pair);
    } else {
      view.selected_path = path_id(*selected);
      view.source_endpoint = selected->source_endpoint;
      view.destination_endpoint = selected->destination_endpoint;
    }
    if (has_paths_) view.paths = choices_of(*pair);
    choices_ += view.paths.size();
    if (!page_.add(policy.id + "." + source, std::move(view))) return false;
    if (choices_ >= limits::kPathChoicesPerPage) page_.end();
    return true;
  }

  static std::string_view state_of(const EndRouting& routing) {
    return kEndStates.at(static_cast<size_t>(routing.verdict));
  }

  static contract::PairEndView end_view(const Site& site, const EndRouting& routing, bool has_path,
                                        uint64_t second) {
    const uint64_t applied = routing.record == nullptr ? 0 : routing.record->applied.path;
    return {site.id, site.fields.name, std::string(state_of(routing)), applied == 0 ? "" : to_hex(applied),
            sdwan::routing_text(routing, has_path, second)};
  }

  std::vector<contract::PathChoice> choices_of(const PolicyPair& pair) {
    const sdwan::PairReasons reasons(tables_, pair, now_lease_ms_);
    std::vector<contract::PathChoice> choices;
    for (const PathKey* key : fallback_order(tables_, pair)) {
      meter_.add(limits::kChangedRowWork);
      const std::optional<PathState>& state = tables_.paths().at(*key);
      sdwan::PathUse use = reasons.use_of(state ? &state->verdict : nullptr);
      choices.push_back({path_view(tables_, *key, state),
                         sdwan::uplink_type(*pair.source, key->source_endpoint),
                         sdwan::uplink_type(*pair.destination, key->destination_endpoint),
                         std::string(use.use), std::move(use.why)});
    }
    return choices;
  }

  const Tables& tables_;
  WorkMeter& meter_;
  const http::Request& request_;
  int64_t now_lease_ms_;
  Pager<contract::PairView> page_;
  bool has_paths_ = false;
  std::string first_policy_;
  std::string after_source_;
  size_t choices_ = 0;
};

Step pairs_response(SdwanService& node, const http::Request& request, const ReadResult& read, Now now) {
  const Tables& tables = node.state.tables();
  PairPage page(node, request, read, now);
  if (request.route == contract::kListPolicyPairs.path) {
    const Policy* policy = tables.policy(request.path_param("id"));
    if (policy == nullptr) return no_such("policy");
    page.add_pairs_of(*policy);
    return page.response();
  }
  auto at = tables.policies().lower_bound(page.first_policy());
  while (at != tables.policies().end() && page.add_pairs_of(at->second)) ++at;
  return page.response();
}

constexpr Parameter kPairSite{"site", kText, "Only pairs with this site at either end."};
constexpr Parameter kPairCompliance{"compliance", contract::kCompliance, "Filter by compliance status."};
constexpr Parameter kPairState{"state", contract::kEndState, "Only pairs with this state at either end."};
constexpr Parameter kPairPaths{"paths", kFlag,
                               "If 1, include each pair's paths and the reason why each is or is not used. "
                               "Pages may be shorter as a result."};

Step list_pairs(SdwanService& node, Call& call, Now now) {
  for (const Parameter* parameter : {&kPairCompliance, &kPairState}) {
    const std::string* value = call.request.param(parameter->name);
    if (value == nullptr || std::ranges::contains(list_items(parameter->schema.choices), *value)) continue;
    return Problem::bad_request("bad_parameter", std::string(parameter->name) + " must be one of " +
                                                     std::string(parameter->schema.choices) + ", not '" +
                                                     *value + "'");
  }
  TRY(flag(call.request, "paths"));
  return reading(Consistency::kLinearizable, pairs_response).run(node, call, now);
}

const Operation kPairOperations[] = {
    {.route = contract::kListPairs,
     .id = "pairs",
     .summary = "List the site pairs of all policies, with the selected path and the routes applied by "
                "the agents",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor, kPairSite, kPairCompliance,
               kPairState, kPairPaths},
     .results = {{200, "A page of pairs.", {kStaleness}}},
     .handler = list_pairs},
    {.route = contract::kListPolicyPairs,
     .id = "policyPairs",
     .summary = "List a policy's site pairs",
     .need = Need::kViewer,
     .query = {kConsistency, kMinRevision, kMaxStaleness, kLimit, kCursor, kPairSite, kPairCompliance,
               kPairState, kPairPaths},
     .results = {{200, "A page of pairs.", {kStaleness}}},
     .errors = {404},
     .handler = list_pairs},
};

}  // namespace

std::span<const Operation> pair_operations() { return kPairOperations; }

}  // namespace patronus::api
