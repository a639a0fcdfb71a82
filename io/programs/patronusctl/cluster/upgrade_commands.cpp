// patronusctl upgrade status, hold and finish.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "io/contract/cluster/upgrade.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/shown.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl {
namespace {

using contract::Upgrade;

constexpr auto kRisePatience = std::chrono::seconds(15);
// A load balancer takes turns, and a cluster has at most this many nodes.
constexpr int kTurns = 7;

// Nodes of the release before don't have these routes, so it looks for one that does.
HttpReply ask_upgraded_node(Cluster& cluster, const Question& question) {
  HttpReply reply = cluster.ask(question);
  if (reply.status != 404) return reply;
  const auto status = status_of(cluster);
  for (const contract::NodeView& node : status->nodes) {
    HttpReply direct = cluster.ask_node(node.address, question);
    if (direct.status != 0 && direct.status != 404) return direct;
  }
  for (int turn = 0; turn < kTurns && reply.status == 404; ++turn) reply = cluster.ask(question);
  return reply;
}

std::string upgrade_sentence(const Upgrade& upgrade) {
  const std::string text = "the cluster is " + std::string(upgrade.held ? "held " : "") + "at version " +
                           shown(upgrade.cluster_version);
  if (upgrade.state == Upgrade::State::kDone)
    return text + (upgrade.held ? ", the newest that its nodes speak; the hold is for the next upgrade"
                                : "; there is no upgrade under way");
  if (upgrade.state == Upgrade::State::kRising) return text + ", which is about to rise";
  if (upgrade.held) return text + ", so every node can be downgraded; `patronusctl upgrade finish` ends that";
  return text + "; it rises once all nodes speak more, unless you run `patronusctl upgrade hold`";
}

int print_upgrade(const Cluster& cluster, const HttpReply& reply) {
  if (reply.status == 404)
    throw Stop{
        kError,
        "no node that answers has this command yet; name an upgraded one with --endpoint. To keep the way "
        "back, start the first upgraded node with PATRONUS_PROTOCOL_MAX=1: in a cluster of one the version "
        "rises at once otherwise"};
  const Answer<Upgrade> upgrade(successful(reply));
  Table rows;
  for (const contract::Speaker& node : upgrade->nodes)
    rows.push_back({node.id, node.program.empty() ? "not reached" : node.program,
                    node.speaks == 0 ? "-" : shown(node.speaks)});
  if (cluster.format() != Format::kJson) print_table({"NODE", "PROGRAM", "SPEAKS VERSION"}, rows);
  return tell(cluster, reply, upgrade_sentence(*upgrade));
}

int show_upgrade(Cluster& cluster) {
  (void)cluster.ask_status();
  return print_upgrade(cluster, ask_upgraded_node(cluster, cluster.diagnostic(to(contract::kGetUpgrade))));
}

int hold_upgrade(Cluster& cluster) {
  return print_upgrade(cluster, ask_upgraded_node(cluster, to(contract::kHoldUpgrade).repeatable()));
}

// As far as it can: a node may speak less than the newest version.
bool has_risen(const Upgrade& upgrade) {
  return upgrade.state == Upgrade::State::kDone ||
         std::ranges::count(upgrade.nodes, upgrade.cluster_version, &contract::Speaker::speaks) > 0;
}

int finish_upgrade(Cluster& cluster) {
  // A script gets no warning of a step that will be refused.
  const bool is_early =
      ::isatty(STDIN_FILENO) == 0 &&
      Answer<Upgrade>(ask_upgraded_node(cluster, to(contract::kGetUpgrade)))->state == Upgrade::State::kMixed;
  if (!is_early && !may_go_on(cluster, "finish the upgrade, so that no node can be downgraded any more"))
    return kUsage;
  HttpReply reply = ask_upgraded_node(cluster, to(contract::kFinishUpgrade).repeatable());
  const auto until = std::chrono::steady_clock::now() + kRisePatience;
  while (reply.status == 200 && !has_risen(*Answer<Upgrade>(reply))) {
    if (std::chrono::steady_clock::now() > until) {
      (void)print_upgrade(cluster, reply);
      throw Stop{
          kError,
          "the hold has ended, but the version has not risen yet; it does once the leader reaches all nodes"};
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    reply = cluster.ask(to(contract::kGetUpgrade));
  }
  return print_upgrade(cluster, reply);
}

}  // namespace

void add_upgrade_commands(const Verb& top) {
  const Verb upgrade = top.group("upgrade", "The cluster's version, and whether nodes can be downgraded.");
  upgrade.add_diagnostic("status", "Shows the cluster version, and the release that each node runs.",
                         show_upgrade);
  upgrade.add(
      "hold",
      "Keeps the cluster version from rising during an upgrade, so that you can still downgrade the nodes.",
      hold_upgrade);
  upgrade.add("finish",
              "Ends the hold and raises the cluster version. After that, no node can be downgraded.",
              finish_upgrade);
  add_canary_commands(top);
}

}  // namespace patronus::ctl
