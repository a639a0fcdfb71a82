#include "io/services/cluster/cluster.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include "core/state/members/divergences.h"
#include "io/base/time_text.h"
#include "io/contract/limits.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/cluster/exports.h"
#include "io/services/cluster/placement.h"
#include "io/services/cluster/service.h"
#include "io/services/keys/namespace_survey.h"
#include "io/services/sdwan/alarms.h"

namespace patronus::api {

void put_node(json::Writer& out, const NodeView& node) {
  out.begin_object().field("id", node.id).field("address", node.address).field("role", node.role);
  out.field("voter", node.voter).field("standing", node.state).field("healthy", node.healthy);
  out.key("last_contact_ms");
  if (node.last_contact_ms < 0) {
    out.null();
  } else {
    out.value(node.last_contact_ms);
  }
  out.field("applied_index", node.applied.value).field("lag_entries", node.lag_entries);
  out.field("version", node.version).field("draining", node.draining);
  if (node.diverged) out.field("diverged", true);
  if (node.contradiction) {
    out.key("contradicts").begin_object().field("first", node.contradiction->first.value);
    out.field("last", node.contradiction->last.value).field("own_last", node.own_last.value);
    out.field("recorded", node.is_recorded).end();
  }
  json::text_or_null(out, "zone", node.zone);
  out.field("weight", uint64_t{node.weight});
  if (node.is_canary) out.field("canary", true);
  out.field("log_room", log_space_name(node.room)).field("if_lost", if_lost_name(node.if_lost));
}

namespace {

const Object kNearQuota{"", {{"name", kText}, {"bytes", kInteger}, {"quota_bytes", kInteger}}};
const Object kZone{"",
                   {{"name", kText},
                    {"voters", kInteger},
                    {"if_lost", one_of("continues no_spare stops"),
                     "As for a node. Voters without a zone count as lost too."}}};
const Object kClusterStatus{
    "ClusterStatus",
    {{"cluster_id", or_null(kText)},
     {"leader", or_null(kText)},
     {"healthy", kBoolean, "The cluster accepts writes."},
     {"degraded", kBoolean,
      "A node is down, drains, differs, has a full disk or no vote yet, none may fail, or the quota is "
      "full."},
     {"writes", one_of("served no_leader no_quorum disks_full"), "Why it doesn't, if so."},
     {"term", kInteger},
     {"waits_for", optional(kText)},
     {"needs_admin", optional(kBoolean),
      "There is no user yet: POST /api/v1/auth/init-admin. Missing otherwise."},
     {"ctl_command", optional(kText),
      "How patronusctl is run here, if the node was told. For viewers, and while nobody can log in."},
     {"protocol", optional(kInteger), "The version that all nodes understand."},
     {"cluster_version", optional(kInteger),
      "The version by which the cluster works: /api/v1/cluster/upgrade."},
     {"upgrade_held", optional(kBoolean), "An operator keeps that version from rising. Missing otherwise."},
     {"signs_certificates", optional(kBoolean),
      "The cluster signs the certificates of its nodes itself, after patronusctl setup. Missing otherwise."},
     {"removed_with_certificate", optional(list_of(kText)),
      "Removed nodes whose certificate is still valid. Missing if there are none."},
     {"quorum", optional(kInteger)},
     {"failure_tolerance", optional(kInteger), "How many more healthy voters can be lost now."},
     {"zone_tolerance", optional(or_null(kInteger)),
      "How many zones can be lost now, whichever they are. null: no voter has a zone."},
     {"zones", optional(list_of(kZone)), "Of the voters. Missing if none has one."},
     {"leader_zone", optional(kText), "Where the leader should be. Missing if that isn't set."},
     {"previous_secret_accepted", optional(kBoolean),
      "The cluster secret was switched, and the previous one isn't retired. Missing otherwise."},
     {"commit_index", optional(kInteger)},
     {"applied_index", optional(kInteger)},
     {"state_bytes", optional(kInteger)},
     {"state_quota_bytes", optional(kInteger)},
     {"memory_needed_bytes", optional(kInteger), "By each node, when the quota is used up."},
     {"namespaces_near_quota", optional(list_of(kNearQuota, limits::kNamespacesInStatusMax)),
      "Namespaces that don't evict and have less than a tenth of their quota left. Missing if there are "
      "none."},
     {"exposed_namespaces", optional(list_of(kText, limits::kNamespacesInStatusMax)),
      "Namespaces of Redis or etcd clients that accounts below administrator can read. Missing if there are "
      "none."},
     {"overlapping_names", optional(list_of(kText, limits::kNamespacesInStatusMax)),
      "A sentence for each application whose keys another one reaches. Missing if there are none."},
     {"tokens_without_hosts", optional(list_of(kText, limits::kNamespacesInStatusMax)),
      "Names of members' tokens that pass the login of every application. Missing if there are none."},
     {"keyed_writes_refused_to", optional(kText),
      "The id of a user who writes more with an Idempotency-Key than can be remembered for ten minutes. "
      "Missing "
      "if nobody was refused within the last minute."},
     {"exports", optional(list_of(kExport)), "To PostgreSQL, with --follow. Missing if there are none."},
     {"nodes", optional(list_of(kNode))}}};

bool is_degraded(const Status& status) {
  const auto is_unwell = [](const NodeView& node) {
    return !node.healthy || node.draining || node.diverged || node.room <= LogSpace::kLow ||
           node.state == "learner" || node.state == "joining";
  };
  const bool has_no_spare =
      status.failure_tolerance == 0 && std::ranges::count(status.nodes, true, &NodeView::voter) > 1;
  return status.writes != WriteService::kServed || std::ranges::any_of(status.nodes, is_unwell) ||
         has_no_spare || findings::is_quota_full(status.state_bytes, status.state_quota_bytes);
}

void put_namespace_survey(json::Writer& out, const StateView& store) {
  out.field("memory_needed_bytes",
            limits::kNodeMemory.needed_for(store.quota() + history_budgets(store.registry())));
  if (const std::vector<NamespaceFigures> near = namespaces_near_quota(store); !near.empty()) {
    out.begin_array("namespaces_near_quota");
    for (const NamespaceFigures& one : near) {
      out.begin_object().field("name", one.name).field("bytes", one.bytes);
      out.field("quota_bytes", one.quota_bytes.value_or(0)).end();
    }
    out.end();
  }
  const auto put_some = [&](std::string_view name, const auto& texts) {
    if (texts.empty()) return;
    out.begin_array(name);
    for (const std::string& text : texts | std::views::take(limits::kNamespacesInStatusMax)) out.value(text);
    out.end();
  };
  put_some("exposed_namespaces", exposed_namespaces(store));
  put_some("overlapping_names", overlapping_names(store));
  put_some("tokens_without_hosts", tokens_without_hosts(store));
}

void put_zones(json::Writer& out, const Status& status, const StateView& store) {
  number_or_null(out, "zone_tolerance", status.zone_tolerance);
  if (const std::string* zone = store.registry().cluster_settings().find(kLeaderZoneSetting))
    out.field("leader_zone", *zone);
  if (status.zones.empty()) return;
  out.begin_array("zones");
  for (const ZoneView& zone : status.zones) {
    out.begin_object().field("name", zone.name).field("voters", zone.voters);
    out.field("if_lost", if_lost_name(zone.if_lost)).end();
  }
  out.end();
}

// Everybody may know the cluster's id, its leader, whether it accepts writes and whether all is well. The
// list of nodes needs a viewer.
std::string cluster_json(const ClusterService& node, bool in_full, Now now) {
  const Status status = node.control.node_status();
  std::string body;
  json::Writer out(body);
  out.begin_object();
  json::text_or_null(out, "cluster_id", status.cluster_id ? status.cluster_id.hex() : std::string());
  json::text_or_null(out, "leader", status.leader);
  out.field("healthy", status.writes == WriteService::kServed).field("degraded", is_degraded(status));
  out.field("writes", write_service_name(status.writes)).field("term", status.term.value);
  if (!status.waits_for.empty()) out.field("waits_for", status.waits_for);
  if (status.needs_admin) out.field("needs_admin", true);
  // In these cases nobody can log in, and the login page shows commands.
  const bool shows_commands = in_full || status.needs_admin || status.writes != WriteService::kServed;
  if (shows_commands && !node.ctl_command.empty()) out.field("ctl_command", node.ctl_command);
  if (!in_full) {
    out.finish();
    return body;
  }
  out.field("protocol", uint64_t{status.protocol}).field("cluster_version", uint64_t{status.cluster_version});
  if (status.is_version_held) out.field("upgrade_held", true);
  if (status.signs_certificates) out.field("signs_certificates", true);
  if (!status.removed_with_certificate.empty()) {
    out.begin_array("removed_with_certificate");
    for (const NodeId& id : status.removed_with_certificate) out.value(id);
    out.end();
  }
  out.field("quorum", status.quorum);
  out.field("failure_tolerance", status.failure_tolerance);
  put_zones(out, status, node.state);
  if (!node.crypto.record().previous.empty()) out.field("previous_secret_accepted", true);
  out.field("commit_index", status.commit.value).field("applied_index", status.applied.value);
  out.field("state_bytes", uint64_t{status.state_bytes}).field("state_quota_bytes", status.state_quota_bytes);
  if (!status.responses_refused_to.empty()) out.field("keyed_writes_refused_to", status.responses_refused_to);
  put_namespace_survey(out, node.state);
  put_exports(out, node.state, node.cluster_stamp(now));
  out.begin_array("nodes");
  for (const NodeView& view : all_nodes(node, status, now)) {
    put_node(out, view);
    out.end();
  }
  out.finish();
  return body;
}

Step get_status(ClusterService& node, Call& call, Now now) {
  // If this node can't check the token now, return what is public.
  if (call.unknown && call.unknown->status != 503) return *call.unknown;
  return json_response(
      200, cluster_json(node, call.caller && includes(call.caller->role, UserRole::kViewer), now));
}

const Object kLeaderChange{
    "",
    {{"index", kInteger},
     {"term", kInteger},
     {"leader", kText},
     {"cause", one_of("start timeout crash transfer drain forced")},
     {"time", kTime},
     {"leaderless_ms", or_null(kInteger),
      "How long there was no leader before. null: unknown, as for the first."},
     {"estimated", optional(kBoolean),
      "The new leader had just been started, so leaderless_ms is the time since the last entry "
      "of its log. Missing otherwise."}}};
const Object kDivergence{
    "",
    {{"node", kText},
     {"index", kInteger, "Of the entry at which it was noticed."},
     {"time", kTime},
     {"majority", kBoolean,
      "The node differed from a majority. False: from some node, and no state had one."}}};
const Object kLeaderHistory{
    "",
    {{"changes", list_of(kLeaderChange)},
     {"total", kInteger},
     {"revision", kInteger},
     {"divergences", list_of(kDivergence), "Nodes whose state differed within a year."}}};

void put_divergences(json::Writer& out, const StateView& store) {
  out.begin_array("divergences");
  for (const Divergence& one : divergences_in(store)) {
    out.begin_object().field("node", one.node).field("index", one.index.value);
    out.field("time", rfc3339(one.wall_ms)).field("majority", one.has_majority).end();
  }
  out.end();
}

// A node that has just been started has not seen its predecessor. But lease time stands still while a node
// is off, and wall time doesn't.
uint64_t time_off(const LeaderChange& before, const LeaderChange& change) {
  const int64_t wall = change.stamp.wall_ms - before.stamp.wall_ms;
  const int64_t lease = change.stamp.lease_ms - before.stamp.lease_ms;
  return static_cast<uint64_t>(std::max<int64_t>(wall - lease, 0));
}

Step get_history(ClusterService& node, Call& call, Now) {
  return read_for(call.request, HistoryQuery{}, Consistency::kStale, [&node](const ReadResult& read, Now) {
    std::string body;
    json::Writer out(body);
    out.begin_object().begin_array("changes");
    const std::vector<LeaderChange>& changes = read.history.changes;
    for (size_t i = 0; i < changes.size(); ++i) {
      const LeaderChange& change = changes[i];
      out.begin_object()
          .field("index", change.index.value)
          .field("term", change.term.value)
          .field("leader", change.leader)
          .field("cause", cause_name(change.cause))
          .field("time", rfc3339(change.stamp.wall_ms))
          .key("leaderless_ms");
      if (change.leaderless_ms)
        out.value(*change.leaderless_ms);
      else if (change.cause == LeaderCause::kStart && i + 1 < changes.size())
        out.value(time_off(changes[i + 1], change)).field("estimated", true);
      else
        out.null();
      out.end();
    }
    out.end().field("total", read.history.total).field("revision", read.revision.value);
    put_divergences(out, node.state);
    out.finish();
    return json_response(200, std::move(body));
  });
}

const Object kFinding{
    "Finding",
    {{"severity", one_of("ok warning critical"),
      "ok: advice. warning: something is wrong, but the cluster works. critical: it doesn't."},
     {"code", kText, "The kind of problem, for example no_quorum."},
     {"node", or_null(kText)},
     {"text", kText},
     {"remedy", kText, "What helps. It ends with the command if there is one."},
     {"command", or_null(kText), "Solves the problem when it is run."},
     {"last_resort", optional(kBoolean),
      "The command gives something up, such as a machine: first try what the remedy says. Missing if it "
      "doesn't."},
     {"alarm", optional(one_of("warning critical")),
      "It is about sites or policies (/api/v1/alarms). Its severity is ok, since the cluster is well."}}};
const Object kFindings{"", {{"findings", list_of(kFinding)}}};

Step get_findings(ClusterService& node, Call&, Now now) {
  return findings_response(node.self, cluster_json(node, true, now), all_reports(node, now), now.wall.unix_ms,
                           alarm_findings(node.network, now));
}

const Operation kClusterOperations[] = {
    {.path = "/api/v1/cluster/status",
     .id = "clusterStatus",
     .summary = "The cluster's status; with a viewer's token all details",
     .need = Need::kAnybody,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200, "As this node sees it, with or without a leader.", object(kClusterStatus)}},
     .errors = {401},
     .handler = get_status},
    {.path = "/api/v1/cluster/history",
     .id = "clusterHistory",
     .summary = "Changes of the leader and states that differed, the latest first",
     .description = "By default from this node's own state, so it also works without a leader.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .query = {kConsistency, kMinRevision, kMaxStaleness},
     .results = {{200, "The changes.", object(kLeaderHistory), "application/json", {kStaleness}}},
     .handler = get_history},
    {.path = "/api/v1/cluster/findings",
     .id = "findings",
     .summary = "What is wrong with the cluster, and what helps",
     .description =
         "Any node answers for all, also without a leader. The most serious finding comes first; an empty "
         "list means that all is well. `patronusctl doctor` also asks every node directly, so it finds those "
         "that nobody can reach.",
     .need = Need::kViewer,
     .freshness = Freshness::kOwn,
     .is_diagnostic = true,
     .results = {{200, "The findings.", object(kFindings)}},
     .handler = get_findings},
};

}  // namespace

std::span<const Operation> cluster_operations() { return kClusterOperations; }

}  // namespace patronus::api
