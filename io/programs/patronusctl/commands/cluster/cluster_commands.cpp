// The verbs for cluster status, nodes and leadership: status, history, node, leader.
#include "io/programs/patronusctl/client/commands.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <thread>

#include "io/base/time_text.h"
#include "io/base/values/size.h"
#include "io/contract/cluster/admin.h"
#include "io/contract/cluster/history.h"
#include "io/contract/cluster/timeseries.h"
#include "io/contract/findings/findings.h"
#include "io/contract/findings/zones.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/cluster.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

// An estimate counts from the last entry, and an idle cluster writes none. A node's measurements show when it
// last had a leader.
int64_t narrowed(Cluster& cluster, int64_t end_ms, int64_t estimate_ms) {
  auto request = to(contract::kGetTimeseries).query("points", "1000");
  request.query("from", rfc3339(end_ms - estimate_ms - 1'000)).query("to", rfc3339(end_ms));
  const Answer<contract::Timeseries> measured(cluster.ask(cluster.diagnostic(request)));
  for (const contract::NodeSample& sample : measured->samples) {
    if (sample.max_pause_ms && *sample.max_pause_ms <= 0)
      estimate_ms = std::min(estimate_ms, end_ms - sample.at.unix_ms);
  }
  return estimate_ms;
}

// How long there was no leader before this change.
std::string pause_before(Cluster& cluster, const contract::PastLeader& change) {
  if (!change.leaderless_ms) return "-";
  const auto ms = static_cast<int64_t>(*change.leaderless_ms);
  if (change.estimated) {
    const int64_t narrow_ms = narrowed(cluster, change.time.unix_ms, ms);
    return "about " + std::to_string((narrow_ms + 999) / 1'000) + " s";
  }
  return ms < 10'000 ? std::to_string(ms) + " ms" : std::to_string(ms / 1'000) + " s";
}

// patronusctl history: the changes of leader, and how long there was none.
// Returns the exit code.
int show_history(Cluster& cluster) {
  const auto history = diagnose(cluster, to(contract::kGetClusterHistory));
  return cluster.printer().result(history.body, [&] {
    Table rows;
    for (const contract::PastLeader& change : history->changes) {
      rows.push_back({shown(change.time), shown(change.term), shown(change.leader), shown(change.cause),
                      pause_before(cluster, change)});
    }
    print_table({"TIME", "TERM", "LEADER", "CAUSE", "TIME WITHOUT LEADER"}, rows);
    for (const contract::PastDivergence& one : history->divergences) {
      print_line(shown(one.time) + ": the state of node " + shown(one.node) + " diverged from " +
                 (one.majority ? "the majority" : "that of another node") + " at entry " + shown(one.index));
    }
  });
}

// Options of these verbs, besides the connection.
struct ClusterGiven {
  std::string node;
  std::string address;
  bool force = false;
  bool revoke = false;
  bool allows_rejoin = false;
  bool dry_run = false;
  bool watch = false;
};

// The column says only whether writes survive the failure. The sentence below the table says how many nodes
// may fail.
std::string if_lost(const contract::NodeView& node) {
  return node.if_lost == contract::IfLost::kStops ? "writes stop" : "writes continue";
}

void print_nodes(const std::vector<contract::NodeView>& nodes) {
  Table rows;
  const bool has_zones =
      std::ranges::any_of(nodes, [](const contract::NodeView& node) { return !node.zone.empty(); });
  for (const contract::NodeView& node : nodes) {
    const bool is_expected = node.state == "expected";
    const std::string state = is_expected             ? "not joined"
                              : node.has_other_disk() ? "disk mismatch"
                              : node.diverged         ? "state differs"
                              : node.link_down        ? "link down"
                              : !node.healthy         ? "unreachable"
                              : node.draining         ? "draining"
                              : node.has_full_disk()  ? "disk full"
                              : node.awaits_vote()    ? "catching up"
                              : node.slow_network     ? "slow network"
                              : node.slow_disk        ? "slow disk"
                                                      : "healthy";
    const std::string remarks =
        std::string(node.is_canary ? ", canary" : "") +
        (node.weight == contract::kFullWeight ? "" : ", weight " + shown(node.weight));
    rows.push_back({node.id, node.role, node.state, state + remarks, shown(node.lag_entries),
                    is_expected || !node.healthy ? "-" : if_lost(node), node.address, node.version});
    if (has_zones) rows.back().push_back(shown(node.zone));
  }
  std::vector<std::string> names{"NODE", "ROLE",        "MEMBERSHIP", "STATE",
                                 "LAG",  "IF IT FAILS", "ADDRESS",    "VERSION"};
  if (has_zones) names.emplace_back("ZONE");
  print_table(names, rows);
}

// Explains the status in a sentence.
std::string verdict(const contract::ClusterStatus& status, int code) {
  if (status.writes == contract::WriteService::kDisksFull)
    return "writes are rejected because a majority of the nodes have full disks; free up disk space on them";
  if (status.writes == contract::WriteService::kUpgradePending)
    return "the cluster serves no clients until its upgrade is finished; see patronusctl doctor";
  if (code == kNoQuorum)
    return "writes are unavailable because there is no leader with a quorum; see patronusctl doctor";
  if (status.clients.refused_by_cluster() != nullptr ||
      findings::is_quota_full(status.state_bytes.value_or(0), status.state_quota_bytes.value_or(0)))
    return "the state quota is exhausted, so writes that need more space are rejected; see patronusctl "
           "doctor";
  if (const auto crashing = std::ranges::find_if(
          status.nodes, [](const contract::NodeView& node) { return node.restarts.has_value(); });
      crashing != status.nodes.end() && code == kOk)
    return "writes are available, but node " + crashing->id + " keeps crashing; see patronusctl doctor";
  const std::string spare = shown(status.failure_tolerance);
  if (!status.failure_tolerance)
    return code == kDegraded ? "writes are available, but the cluster is degraded" : "writes are available";
  if (contract::count_voters(status.nodes) == 1)
    return "writes are available, but the only voter is a single point of failure";
  if (spare == "0") return "writes are available, but the cluster cannot tolerate another node failure";
  const std::string nodes = spare == "1" ? " node failure" : " node failures";
  if (code == kOk) return "the cluster is healthy: it accepts writes and tolerates " + spare + nodes;
  return "the cluster accepts writes and tolerates " + spare + " more" + nodes +
         ", but some nodes are unhealthy; see patronusctl doctor";
}

int code_of(const contract::ClusterStatus& status) {
  if (!status.healthy) return kNoQuorum;
  return status.degraded == true ? kDegraded : kOk;
}

int explain_refusal() {
  print_error(
      "the token or session was rejected, so the nodes are not shown; log in again or replace the token");
  return kNotAllowed;
}

int show_status(Cluster& cluster) {
  const auto reply = status_of(cluster);
  if (reply.status != 200) return explain(reply);
  const contract::ClusterStatus& status = *reply;
  const int code = code_of(status);
  // Then nobody knows whether all nodes are well.
  const bool is_unknown = code == kOk && !status.is_complete() && cluster.is_refused();
  if (cluster.printer().is_json()) {
    print_line(reply.body);
    return is_unknown ? explain_refusal() : code;
  }
  Rows rows{
      {"cluster", shown(status.cluster_id)}, {"leader", shown(status.leader)}, {"term", shown(status.term)}};
  if (!status.is_complete()) {
    print_rows(rows);
    print_line(verdict(status, code) + (!accepts_logins(status)
                                            ? "\nto see the nodes: " + how_to_see_more(false)
                                            : "; log in to see the nodes"));
    return is_unknown ? explain_refusal() : code;
  }
  rows.insert(rows.end(), {{"quorum", shown(status.quorum)},
                           {"tolerance", shown(status.failure_tolerance)},
                           {"commit", shown(status.commit_index)}});
  if (status.configured_quota_bytes) {
    rows.push_back({"quota", rounded_size(status.state_quota_bytes.value_or(0)) + " (limited by memory; " +
                                 rounded_size(*status.configured_quota_bytes) + " configured)"});
  }
  if (status.clients.writes) rows.push_back({"writes", status.clients.writes->text()});
  print_rows(rows);
  print_line("");
  print_nodes(status.nodes);
  print_line("");
  print_line(verdict(status, code));
  for (const contract::RefusedWrites& refused : status.clients.refused_writes) {
    if (!refused.name.empty())
      print_line("writes to " + refused.name + " are refused for lack of space; see patronusctl doctor");
  }
  if (const std::string zones = findings::zone_sentence(status); !zones.empty()) print_line(zones);
  for (const contract::ExportStatus& one : status.exports) {
    print_line("the " + one.place + " was at revision " + shown(one.revision) + " as of " +
               shown(one.age_seconds) + " s ago");
  }
  return code;
}

int watch_status(Cluster& cluster, const ClusterGiven& given) {
  if (!given.watch) return show_status(cluster);
  while (true) {
    cluster.printer().for_people([&] { print_bytes("\x1b[H\x1b[2J"); });
    (void)show_status(cluster);
    if (!is_output_open()) return kError;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

int list_nodes(Cluster& cluster) {
  const auto list = diagnose(cluster, to(contract::kListNodes));
  return cluster.printer().result(list.body, [&] { print_nodes(list->nodes); });
}

// Shows people the cluster once its status has the change.
int print_after(Cluster& cluster, const std::function<bool(const contract::ClusterStatus&)>& shows_it) {
  cluster.printer().for_people([&] { await_status(cluster, shows_it); });
  print_stake(cluster, "after");
  return kOk;
}

int set_draining(Cluster& cluster, const ClusterGiven& given, bool on) {
  const std::string& id = given.node;
  const std::string address = call(cluster, to(contract::kGetNode, id)).result.address;
  print_stake(cluster, "before");
  if (given.dry_run)
    return print_plan(cluster, (on ? "drain node " : "undrain node ") + id + " at " + address);
  const auto request = to(on ? contract::kDrainNode : contract::kUndrainNode).repeatable();
  tell(cluster, successful(cluster.ask_about(id, address, request)),
       "node " + id +
           (on ? " is draining: it serves existing clients, but accepts no new ones and will not be leader "
                 "until it is undrained or restarted"
               : " is back in service"));
  return print_after(cluster, [&](const contract::ClusterStatus& status) {
    return status.node(id) == nullptr || status.node(id)->draining == on;
  });
}

int drain_node(Cluster& cluster, const ClusterGiven& given) { return set_draining(cluster, given, true); }
int undrain_node(Cluster& cluster, const ClusterGiven& given) { return set_draining(cluster, given, false); }

int add_node(Cluster& cluster, const ClusterGiven& given) {
  if (given.dry_run) return print_plan(cluster, "register node " + given.node + " at " + given.address);
  return tell(cluster, call(cluster, to(contract::kAddNode).with({given.node, given.address})),
              "registered node " + given.node + " at " + given.address +
                  "; start it there with an empty data directory and a certificate for " + given.node +
                  "; `patronusctl node list` shows when it becomes a voter");
}

int remove_node(Cluster& cluster, const ClusterGiven& given) {
  const std::string& id = given.node;
  const HttpReply found = cluster.ask(to(contract::kGetNode, id));
  const bool is_member = found.status == 200;
  if (!is_member && found.status != 404) return explain(found);
  auto request = to(contract::kRemoveNode, id)
                     .query("force", given.force ? "1" : "0")
                     .query(given.allows_rejoin ? "allow_rejoin" : "revoke", "1");
  if (!is_member) call(cluster, decltype(request)(request).query("dry_run", "1"));
  if (is_member) print_stake(cluster, "before");
  const std::string machine = given.allows_rejoin ? "allow its machine to rejoin" : "lock out its machine";
  const std::string step = is_member
                               ? "remove node " + id + (given.force ? " immediately" : "") + " and " + machine
                               : "leave node " + id + " removed and " + machine;
  if (!given.dry_run && !may_go_on(cluster, step)) return kUsage;
  const auto reply = call(cluster, request.query("dry_run", given.dry_run ? "1" : ""));
  if (given.dry_run) return print_plan(cluster, step);
  return cluster.printer().result(reply.body, [&] {
    if (is_member)
      print_line(
          "removed node " + id +
          "; it shuts down once the other nodes have committed the removal, and its data directory can "
          "then be deleted");
    print_line(given.allows_rejoin ? "the machine of node " + id + " can rejoin with an empty data directory"
               : reply->revoked
                   ? "revoked the certificates of node " + id + "; the nodes no longer accept them"
                   : "node " + id + " can rejoin only after node add, or node remove with --allow-rejoin");
    if (!is_member) return kOk;
    await_status(cluster, [&](const contract::ClusterStatus& status) { return status.node(id) == nullptr; });
    print_stake(cluster, "after");
    return kOk;
  });
}

int reinit_node(Cluster& cluster, const ClusterGiven& given) {
  const std::string node = "node " + given.node;
  call(cluster, to(contract::kGetNode, given.node));
  print_stake(cluster, "before");
  if (!given.dry_run && !may_go_on(cluster, "reinitialise " + node + " with an empty data directory"))
    return kUsage;
  const auto reply =
      call(cluster, to(contract::kReinitNode, given.node).query("dry_run", given.dry_run ? "1" : ""));
  if (given.dry_run)
    return print_plan(cluster, "reinitialise " + node + " and move its data directory aside");
  return tell(cluster, reply,
              node +
                  " will move its data directory aside and fetch the full state from the other nodes; "
                  "`patronusctl node list` shows when it is a voter again");
}

int show_leader(Cluster& cluster) {
  auto status = status_of(cluster);
  if (status.status != 200) return explain(status);
  status.body = contract::to_json(contract::LeaderAndTerm{status->leader, status->term});
  tell_rows(cluster, status, {{"leader", shown(status->leader)}, {"term", shown(status->term)}});
  return status->leader.empty() ? kNoQuorum : kOk;
}

int move_leader(Cluster& cluster, const ClusterGiven& given) {
  print_stake(cluster, "before");
  const std::string who = given.node.empty() ? "the most suitable other node" : "node " + given.node;
  if (given.dry_run) return print_plan(cluster, "transfer leadership to " + who);
  auto request = to(contract::kForceElection);
  if (!given.node.empty()) request.with({given.node});
  const auto moved = call(cluster, request);
  tell(cluster, moved,
       "transferred leadership from " + moved->old_leader + " to " + moved->new_leader + " in " +
           shown(moved->took_ms) + " ms (term " + shown(moved->term) + ")");
  return print_after(
      cluster, [&](const contract::ClusterStatus& status) { return status.leader == moved->new_leader; });
}

}  // namespace

void add_cluster_commands(const Verb& top) {
  auto& given = top.keep<ClusterGiven>();
  const Option id{"NODE", given.node, "node id"};
  const Option dry{"--dry-run", given.dry_run, "show what would be done without making changes"};
  top.add_diagnostic("status",
                     "Show the leader and the health of each node. Exit code 3 if a node is unhealthy, 4 if "
                     "writes are unavailable.",
                     {watch_status, given}, {{"--watch", given.watch, "refresh every second until Ctrl-C"}});
  top.add_diagnostic(
      "history", "List leader changes, newest first, with the cause of each and the time without a leader.",
      show_history);

  const Verb node = top.group("node", "Manage cluster nodes.");
  node.add_diagnostic("list", "List the nodes with their roles and health.", list_nodes);
  node.add(
      "add", "Register a new node. It joins when you start it with an empty data directory.",
      {add_node, given},
      {id,
       Option("--address", given.address, "host:port at which the other nodes reach the new node").required(),
       dry});
  node.add("remove", "Remove a node permanently, and lock out its machine.", {remove_node, given},
           {id,
            {"--force", given.force, "don't wait for the node to drain or for other removals to finish"},
            Option("--allow-rejoin", given.allows_rejoin,
                   "keep the node's certificates valid, as scaling down in Compose or Kubernetes requires; "
                   "this works for previously removed nodes as well"),
            Option("--revoke", given.revoke, "revoke the node's certificates, which is the default")
                .excludes("--allow-rejoin"),
            dry});
  node.add("reinit",
           "Rebuild a node. It moves its data aside, starts empty and fetches the full state from the other "
           "nodes.",
           {reinit_node, given}, {id, dry});
  node.add("drain",
           "Take a node out of service without stopping it. Load balancers stop sending it new clients, and "
           "it gives up leadership and will not be elected.",
           {drain_node, given}, {id, dry});
  node.add("undrain", "Return a drained node to service.", {undrain_node, given}, {id, dry});

  const Verb leader = top.group("leader", "Show the leader or transfer leadership to another node.");
  leader.add("show", "Show the leader and its term.", show_leader);
  leader.add("transfer", "Transfer leadership to another node without losing acknowledged writes.",
             {move_leader, given}, {{"--to", given.node, "new leader [the most suitable node]"}, dry});
  leader.add("force-election",
             "Transfer leadership to the most suitable other node. Same as transfer without --to.",
             {move_leader, given}, {dry});
}

}  // namespace patronus::ctl
