#include "io/services/cluster/status/cluster.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/node.h"
#include "core/state/members/divergences.h"
#include "core/state/state_view.h"
#include "io/base/json/json.h"
#include "io/contract/cluster/export_record.h"
#include "io/contract/cluster/history.h"
#include "io/contract/cluster/open_access.h"
#include "io/contract/findings/failures.h"
#include "io/contract/limits.h"
#include "io/node/operations/call.h"
#include "io/node/operations/group_names.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/accounts/tokens.h"
#include "io/services/applications/exposure.h"
#include "io/services/bundling/service.h"
#include "io/services/cluster/service.h"
#include "io/services/events/records.h"
#include "io/services/keys/namespace_survey.h"
#include "io/services/notifications/records.h"

namespace patronus::api {
namespace {

constexpr size_t kListedMax = limits::kNamespacesInStatusMax;

std::vector<contract::UnconfirmedToken> unconfirmed_tokens(const StateView& store) {
  const Registry& registry = store.registry();
  std::vector<contract::UnconfirmedToken> found;
  for (const auto& [id, token] : registry.tokens()) {
    if (found.size() == kListedMax) break;
    store.meter().add(limits::kRedisFindWork);
    std::string reason = confirmation_reason(store, id, token);
    if (reason.empty()) continue;
    const std::string_view name = registry.application_of(token);
    found.push_back(
        {id, token.name, std::move(reason), std::string(registry.application(name) != nullptr ? name : "")});
  }
  return found;
}

std::vector<contract::MissingGroup> missing_groups(const StateView& store) {
  std::vector<contract::MissingGroup> found;
  std::map<std::string, bool, std::less<>> is_unknown;
  const auto look_at = [&](const std::string& group, const std::string& kind, const std::string& first,
                           const std::string& second) {
    store.meter().add(limits::kLookedKeyWork);
    if (found.size() == kListedMax) return;
    const auto [known, is_new] = is_unknown.try_emplace(group);
    if (is_new) known->second = unknown_group(store, group).has_value();
    if (known->second) found.push_back({group, kind + first + second});
  };
  for (const auto& [name, application] : store.registry().applications()) {
    for (const LoginHost& host : application.hosts) {
      for (const LoginRule& rule : host.rules) {
        for (const std::string& group : rule.groups)
          look_at(group, "the login rule for ", host.host, rule.path);
      }
    }
  }
  for (const auto& [ns, settings] : store.registry().configured()) {
    for (const Grant& grant : settings.grants) {
      if (grant.kind == Grantee::kGroup) look_at(grant.name, "a grant of namespace ", ns, "");
    }
  }
  return found;
}

// Finds access that an administrator should close or confirm.
// At most limits::kNamespacesInStatusMax of each kind; nullopt if there is none.
std::optional<contract::OpenAccess> open_access_in(const StateView& store, const BundledService& bundled) {
  contract::OpenAccess open{
      unconfirmed_tokens(store), {}, missing_groups(store), bundled.unencrypted_traffic(kListedMax)};
  for (const auto& [name, application] : store.registry().applications()) {
    if (open.rules.size() >= kListedMax) break;
    std::ranges::move(wider_rules_of(store, name, application), std::back_inserter(open.rules));
  }
  open.rules.resize(std::min(open.rules.size(), kListedMax));
  const bool is_closed =
      open.tokens.empty() && open.rules.empty() && open.groups.empty() && open.unencrypted.empty();
  return is_closed ? std::nullopt : std::optional(std::move(open));
}

void add_namespace_survey(contract::ClusterStatus& out, const StateView& store) {
  const uint64_t configured = store.registry().configured_quota();
  if (configured != store.quota()) out.configured_quota_bytes = configured;
  out.memory_needed_bytes = limits::node_memory_for(configured + history_budgets(store.registry()));
  for (const NamespaceFigures& one : namespaces_near_quota(store))
    out.namespaces_near_quota.push_back({one.name, one.bytes, one.quota_bytes.value_or(0)});
  for (const ApplicationSize& one : applications_near_quota(store))
    out.applications_near_quota.push_back({one.name, one.bytes, one.quota_bytes.value_or(0)});
}

void add_namespace_advice(contract::ClusterStatus& out, const StateView& store) {
  const auto add_some = [](std::vector<std::string>& some, const auto& texts) {
    for (const std::string& one : texts | std::views::take(limits::kNamespacesInStatusMax))
      some.push_back(one);
  };
  add_some(out.exposed_namespaces, exposed_namespaces(store));
  add_some(out.overlapping_names, overlapping_names(store));
  add_some(out.tokens_without_hosts, tokens_without_hosts(store));
}

// Any operator can write these keys, so one that is no report is skipped.
void add_exports(contract::ClusterStatus& out, const StateView& store, const Stamp& now) {
  constexpr size_t kExportsMax = 16;
  const std::string end = end_of_prefix(kExportRecordPrefix);
  store.kv().for_each(kExportNamespace, {kExportRecordPrefix, end}, kExportsMax, [&](const KeyView& one) {
    const auto parsed = json::parse(one.value, {.bytes_max = 1'024});
    const auto* value = parsed.if_ok();
    if (value == nullptr || one.expires_lease_ms == 0 || !is_alphanumeric(one.key, ".-_")) return true;
    const auto record = contract::from_json<ExportRecord>(*value);
    const int64_t age_ms =
        std::max<int64_t>(in_ms(kExportRecordLife) - (one.expires_lease_ms - now.lease_ms), 0);
    out.exports.push_back({std::string(one.key), record.place, record.revision,
                           static_cast<uint64_t>(age_ms / 1000),
                           age_ms - in_ms(kExportRecordPatience) > record.interval_ms});
    return true;
  });
}

void add_network(contract::ClusterStatus& out, const LinkMatrix& links) {
  for (const NodeView& node : out.nodes) {
    const LinkRow* row = links.row(node.id);
    if (row == nullptr) continue;
    contract::NodeLinks own{.node = node.id};
    if (row->sync_us > 0) own.sync_us = row->sync_us;
    for (const LinkReport& link : row->links) {
      own.links.push_back(link.responds() ? contract::LinkView{link.peer, link.state, link.round_trip_us,
                                                               link.fastest_us, link.stalled_percent}
                                          : contract::LinkView{link.peer, link.state});
    }
    out.network.push_back(std::move(own));
  }
}

// Counted by the same rule as a node's crashes.
uint64_t repeated_leader_timeouts(const StateView& store, int64_t now_ms) {
  std::vector<int64_t> starts_ms{0};
  for (const LeaderChange& change : store.history().changes | std::views::reverse) {
    if (change.cause == LeaderCause::kTimeout) starts_ms.push_back(change.stamp.wall_ms);
  }
  return findings::repeated_restarts(starts_ms, now_ms).value_or(contract::Restarts{}).count;
}

// Also returns what clients have experienced, on which `degraded` depends.
std::pair<contract::PublicStatus, contract::ClientExperience> public_status(const ClusterService& node,
                                                                            const Status& status, Now now) {
  std::vector<NodeView> nodes = status.nodes;
  nodes.insert(nodes.end(), status.replicas.begin(), status.replicas.end());
  contract::ClientExperience clients = gather_experience(node, nodes, now);
  nodes.resize(status.nodes.size());
  const bool is_served = status.writes == WriteService::kServed;
  contract::PublicStatus known{
      .cluster_id = status.cluster_id ? status.cluster_id.hex() : "",
      .leader = status.leader,
      .healthy = is_served,
      .degraded = !is_served || contract::are_degraded(nodes, status.failure_tolerance) ||
                  clients.refused_by_cluster() != nullptr ||
                  findings::is_quota_full(status.state_bytes, status.state_quota_bytes),
      .writes = status.writes,
      .term = status.term,
      .waits_for = status.waits_for,
      .needs_admin = status.needs_admin,
      // In these cases nobody can log in, and the login page shows commands.
      .ctl_command = status.needs_admin || !is_served ? node.ctl_command : ""};
  return {std::move(known), std::move(clients)};
}

}  // namespace

contract::ClusterStatus status_without_advice(const ClusterService& node, Now now) {
  const Status status = node.control.node_status();
  auto [known, clients] = public_status(node, status, now);
  contract::ClusterStatus out{std::move(known)};
  out.clients = std::move(clients);
  out.leader_timeouts = repeated_leader_timeouts(node.state, node.cluster_stamp(now).wall_ms);
  out.ctl_command = node.ctl_command;
  out.protocol = status.protocol;
  out.cluster_version = status.cluster_version;
  out.upgrade_held = status.is_version_held;
  out.signs_certificates = status.signs_certificates;
  out.removed_with_certificate = status.removed_with_certificate;
  out.quorum = status.quorum;
  out.failure_tolerance = status.failure_tolerance;
  out.zone_tolerance = status.zone_tolerance;
  out.zones = status.zones;
  out.commit_index = status.commit;
  out.applied_index = status.applied;
  out.state_bytes = status.state_bytes;
  out.state_quota_bytes = status.state_quota_bytes;
  out.keyed_writes_refused_to = status.responses_refused_to;
  if (const std::string* zone = node.state.registry().cluster_settings().find(kLeaderZoneSetting))
    out.leader_zone = *zone;
  out.fast_failover = node.settings.values().has_fast_failover;
  out.previous_secret_accepted = !node.crypto.record().previous.empty();
  add_namespace_survey(out, node.state);
  add_exports(out, node.state, node.cluster_stamp(now));
  notify::add_to_status(out, node.state, node.cluster_stamp(now).wall_ms);
  out.nodes = all_nodes(node, status, now);
  add_network(out, node.core.link_matrix(now));
  return out;
}

namespace {

contract::ClusterStatus complete_status(const ClusterService& node, Now now) {
  contract::ClusterStatus out = status_without_advice(node, now);
  add_namespace_advice(out, node.state);
  out.open_access = open_access_in(node.state, node.bundled);
  return out;
}

Step get_status(ClusterService& node, Call& call, Now now) {
  // If this node can't check the token now, return what is public.
  if (call.unknown && call.unknown->status != 503) return *call.unknown;
  if (call.caller && includes(call.caller->role, UserRole::kViewer))
    return respond_with(complete_status(node, now));
  return respond_with(public_status(node, node.control.node_status(), now).first);
}

// A leader that had just started didn't know how long there was none. The outage's event is more precise than
// the log.
uint64_t estimated_leaderless_ms(const std::vector<events::StoredEvent>& recorded, const LeaderChange& before,
                                 const LeaderChange& change) {
  const events::StoredEvent* outage = events::outage_after(recorded, before);
  if (outage == nullptr) return static_cast<uint64_t>(events::leaderless_ms_max(before, change));
  return static_cast<uint64_t>(outage->event.ended_at.unix_ms - outage->event.began_at.unix_ms);
}

Step get_history(ClusterService& node, Call& call, Now) {
  return read_for(call.request, HistoryQuery{}, Consistency::kStale, [&node](const ReadResult& read, Now) {
    contract::ClusterHistory history{.total = read.history.total, .revision = read.revision};
    const std::vector<LeaderChange>& changes = read.history.changes;
    std::optional<std::vector<events::StoredEvent>> recorded;
    for (size_t i = 0; i < changes.size(); ++i) {
      const LeaderChange& change = changes[i];
      const bool is_estimated = !change.leaderless_ms && i + 1 < changes.size();
      if (is_estimated && !recorded) recorded = events::all_events(node.state);
      history.changes.push_back(
          {change.index, change.term, change.leader, std::string(cause_name(change.cause)),
           contract::Time{change.stamp.wall_ms},
           is_estimated ? estimated_leaderless_ms(*recorded, changes[i + 1], change) : change.leaderless_ms,
           is_estimated});
    }
    for (const Divergence& one : divergences_in(node.state))
      history.divergences.push_back({one.node, one.index, {one.wall_ms}, one.has_majority});
    return respond_with(history);
  });
}

Step get_findings(ClusterService& node, Call&, Now now) {
  const auto found =
      findings_in(node.self, complete_status(node, now), all_reports(node, now), now.wall.unix_ms);
  return respond_with(findings::FindingList{findings::with_alarms(found, node.bundled.alarm_findings(now))});
}

const Operation kClusterOperations[] = {
    {.route = contract::kGetStatus,
     .id = "clusterStatus",
     .summary = "Get the cluster status; full details require a viewer token",
     .need = Need::kAnybody,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .is_diagnostic = true,
     .results = {{200, "The status as seen by this node, with or without a leader."}},
     .errors = {401},
     .handler = get_status},
    {.route = contract::kGetClusterHistory,
     .id = "clusterHistory",
     .summary = "List leader changes and state divergences, newest first",
     .description = "Reads this node's local state by default, so it works without a leader.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The changes.", {kStaleness}}},
     .handler = get_history},
    {.route = findings::kGetFindings,
     .id = "findings",
     .summary = "List cluster problems and suggested fixes",
     .description = "Any node can report on the whole cluster, even without a leader. Findings are sorted by "
                    "severity, most serious first; an empty list means the cluster is healthy. `patronusctl "
                    "doctor` prints this list, and adds the problems of its own endpoints.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .since = protocol::kOldest,
     .is_diagnostic = true,
     .needs_all_reports = true,
     .results = {{200, "The findings.", {}, object<findings::FindingList>()}},
     .handler = get_findings},
};

}  // namespace

std::span<const Operation> cluster_operations() { return kClusterOperations; }

}  // namespace patronus::api
