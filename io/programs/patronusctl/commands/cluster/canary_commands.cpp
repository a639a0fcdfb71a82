// patronusctl node weight and upgrade check. They test a new release on one node, the canary, with a small
// share of the clients.
#include <algorithm>
#include <chrono>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/base/limits.h"
#include "io/base/text.h"
#include "io/base/values/duration.h"
#include "io/contract/cluster/cluster_status.h"
#include "io/contract/cluster/upgrade.h"
#include "io/contract/findings/canary.h"
#include "io/contract/keys/keys.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using findings::CanaryCheck;
using findings::Comparison;
using Clock = std::chrono::steady_clock;

constexpr auto kCanaryPollInterval = std::chrono::milliseconds(100);
// States are compared once in each interval, and the result is reported a moment later.
constexpr Duration kComparisonTimeout = 3 * limits::kComparisonInterval;
// For this long after a node restarts, the other nodes may still return the report of its previous process.
constexpr auto kFormerReportTime = std::chrono::seconds(3);
// A load balancer may send a request to the failing canary itself, so a request that gets a 5xx status is
// repeated.
constexpr int kAttemptsPastCanary = 7;

struct CanaryOptions {
  std::string node;
  uint64_t weight = 0;
  std::string duration = "30s";
  bool dry_run = false;
};

HttpReply ask_past_canary(Cluster& cluster, const Question& request) {
  HttpReply reply = cluster.ask(request);
  for (int attempt = 1; attempt < kAttemptsPastCanary && reply.status >= 500; ++attempt)
    reply = cluster.ask(request);
  return reply;
}

HttpReply put_weight(Cluster& cluster, const std::string& id, uint64_t weight) {
  return ask_past_canary(cluster, to(contract::kPutWeight, id).with({weight}).repeatable());
}

int set_node_weight(Cluster& cluster, const CanaryOptions& options) {
  return tell(cluster, successful(put_weight(cluster, options.node, options.weight)),
              "set the weight of node " + options.node + " to " + shown(options.weight) +
                  (options.weight == 0 ? "; HAProxy will send its clients to the other nodes within seconds"
                                       : " out of 100; HAProxy distributes new clients by weight"));
}

Answer<contract::NodeWithReport> fetch_node_report(Cluster& cluster, const std::string& id) {
  return Answer<contract::NodeWithReport>(ask_past_canary(cluster, to(contract::kGetNode, id)));
}

// Monitors the nodes for a while, and compares the canary's errors, latency and state with those of the
// voters.
class CanaryMonitor {
 public:
  CanaryMonitor(Cluster& cluster, std::string canary, const contract::ClusterStatus& status)
      : cluster_(cluster), canary_(std::move(canary)), began_at_(status.commit_index) {
    for (const contract::NodeView& node : status.nodes) {
      if (node.voter || node.id == canary_) addresses_[node.id] = node.address;
    }
  }

  std::vector<CanaryCheck> run(Duration duration) {
    const Clock::time_point settles = Clock::now() + kFormerReportTime;
    const Clock::time_point end = std::max(Clock::now() + duration, settles);
    for (const auto& [id, address] : addresses_) first_[id] = report_of(id);
    CanaryCheck state = check_state();
    while (state.result != Comparison::kWorse &&
           Clock::now() < (state.result == Comparison::kGood ? end : end + kComparisonTimeout)) {
      if (Clock::now() < settles) follow_new_processes();
      send_requests();
      std::this_thread::sleep_for(kCanaryPollInterval);
      state = check_state();
    }
    return with_traffic(std::move(state));
  }

 private:
  contract::NodeReport report_of(const std::string& id) {
    return fetch_node_report(cluster_, id).result.report.value_or(contract::NodeReport());
  }

  // Replaces the baseline report of each node that has a new process. This covers all nodes, because a node
  // that has just started may have responded without the other nodes' reports.
  void follow_new_processes() {
    for (auto& [id, first] : first_) {
      contract::NodeReport report = report_of(id);
      if (!report.process.empty() && report.process != first.process) first = std::move(report);
    }
  }

  // Sends a read to each node, so that a cluster without clients also has statistics. Skips nodes that were
  // unreachable, as they may be behind a load balancer.
  void send_requests() {
    for (auto& [id, address] : addresses_) {
      if (!address.empty() &&
          cluster_.ask_node(address, to(contract::kListKeys, "upgrade-check").query("limit", "1")).status ==
              0)
        address.clear();
    }
  }

  CanaryCheck check_state() {
    const auto node = fetch_node_report(cluster_, canary_);
    if (node->diverged) return {"state", Comparison::kWorse, "differs from the majority"};
    if (is_success(node) && !node->healthy)
      return {"state", Comparison::kWorse, "the node is down or unreachable"};
    const std::optional<Index> compared = node->report ? node->report->compared_index : std::nullopt;
    if (!compared || compared < began_at_)
      return {"state", Comparison::kUnknown, "not compared with the other nodes during the check"};
    return {"state", Comparison::kGood, "matches the majority at revision " + shown(compared)};
  }

  std::vector<CanaryCheck> with_traffic(CanaryCheck state) {
    const contract::NodeReport last = report_of(canary_);
    const std::optional<findings::Traffic> own = findings::traffic_between(first_.at(canary_), last);
    if (!own) {
      const bool has_restarted = !first_.at(canary_).process.empty() && !last.process.empty();
      return {{"errors", has_restarted ? Comparison::kWorse : Comparison::kUnknown,
               has_restarted ? "the node has restarted" : "the node has not reported request statistics"},
              std::move(state)};
    }
    std::vector<findings::Traffic> others;
    for (const auto& [id, before] : first_) {
      const auto traffic = id == canary_ ? std::nullopt : findings::traffic_between(before, report_of(id));
      if (traffic) others.push_back(*traffic);
    }
    return {findings::compare_errors(*own, others), findings::compare_latency(*own, others),
            std::move(state)};
  }

  Cluster& cluster_;
  std::string canary_;
  std::optional<Index> began_at_;                 // the commit index when the check began
  std::map<std::string, std::string> addresses_;  // by id; empty if this program doesn't reach the node
  // Each node's baseline report, by node id.
  std::map<std::string, contract::NodeReport> first_;
};

std::string comparison_name(Comparison result) {
  return list_items(findings::kComparisons.choices).at(static_cast<size_t>(result));
}

struct CanaryResult {
  BODY();
  std::string FIELD(node);
  Comparison overall = Comparison::kUnknown;
  ROW("result", overall, findings::kComparisons);
  bool FIELD_AS("weight_set_to_0", is_taken_out);
  std::vector<CanaryCheck> FIELD(checks);
};

void print_checks(const Cluster& cluster, const CanaryResult& outcome) {
  cluster.printer().result(contract::to_json(outcome), [&] {
    const auto& [id, overall, is_taken_out, checks] = outcome;
    Table rows;
    for (const CanaryCheck& check : checks)
      rows.push_back({check.name, comparison_name(check.result), check.text});
    print_table({"CHECK", "RESULT", "DETAILS"}, rows);
    if (overall == Comparison::kGood)
      return print_line("node " + id + " is performing as well as the other nodes");
    if (overall == Comparison::kUnknown)
      return print_line("node " + id +
                        " cannot be evaluated yet; send it more traffic, or run a longer check with --for");
    print_line("node " + id + " is performing worse than the other nodes" +
               (is_taken_out ? ", so its weight was set to 0" : "") +
               ". Roll it back to the previous release, then run patronusctl node weight " + id + " 100");
  });
}

int check_canary(Cluster& cluster, const CanaryOptions& options) {
  const std::optional<Duration> duration = parse_duration(options.duration);
  if (!duration)
    throw Stop{kUsage, "invalid --for '" + options.duration + "': expected a duration such as 30s or 5m"};
  const auto found = fetch_node_report(cluster, options.node);
  if (found.status != 200) return explain(found);
  const Answer<contract::ClusterStatus> status(ask_past_canary(cluster, to(contract::kGetStatus)));
  if (!status->is_complete() || !status->healthy)
    throw Stop{kNoQuorum,
               "cannot evaluate the node because the cluster has no leader; see patronusctl doctor"};
  std::cerr << "monitoring the nodes for at least " << spell_duration(*duration)
            << ", until their states have been compared\n";
  const std::vector<CanaryCheck> checks = CanaryMonitor(cluster, options.node, *status).run(*duration);
  const Comparison overall = std::ranges::max(checks, {}, &CanaryCheck::result).result;
  const bool takes_out = overall == Comparison::kWorse && !options.dry_run && found->voter;
  const HttpReply weighed = takes_out ? put_weight(cluster, options.node, 0) : HttpReply();
  print_checks(cluster, {options.node, overall, weighed.status == 200, checks});
  flush_output();
  if (takes_out && weighed.status != 200) (void)explain(weighed);
  return overall == Comparison::kGood ? kOk : overall == Comparison::kWorse ? kDegraded : kError;
}

}  // namespace

void add_canary_commands(const Verb& top) {
  auto& options = top.keep<CanaryOptions>();
  const Option node("NODE", options.node, "node id");
  top.group("node").add("weight",
                        "Set the share of clients that HAProxy sends to a voter. The default weight is 100.",
                        {set_node_weight, options},
                        {node, Option("WEIGHT", options.weight, "0 to 100").range(0, contract::kFullWeight)});
  top.group("upgrade").add(
      "check",
      "Compare a node's errors, latency and state with those of the other nodes. If it performs worse, its "
      "weight is set to 0 and the exit code is 3. Exit code 1 if there were too few requests to compare.",
      {check_canary, options},
      {node,
       Option("--for", options.duration, "how long to monitor the nodes").with_default(),
       {"--dry-run", options.dry_run, "don't change the node's weight"}});
}

}  // namespace patronus::ctl
