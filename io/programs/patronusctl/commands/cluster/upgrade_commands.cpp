// patronusctl upgrade status, hold and finish.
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

constexpr auto kVersionRaiseTimeout = std::chrono::seconds(15);

std::string upgrade_sentence(const Upgrade& upgrade) {
  const std::string text = "the cluster is " + std::string(upgrade.held ? "held " : "") + "at version " +
                           shown(upgrade.cluster_version);
  if (upgrade.state == Upgrade::State::kDone)
    return text + (upgrade.held ? ", the latest that its nodes support; the hold applies to the next upgrade"
                                : "; no upgrade is in progress");
  if (upgrade.state == Upgrade::State::kRising) return text + " and is about to move to a newer version";
  if (upgrade.held)
    return text + ", so every node can be downgraded; `patronusctl upgrade finish` releases the hold";
  return text +
         "; it will be upgraded once all nodes support a newer version, unless you run `patronusctl upgrade "
         "hold`";
}

int print_upgrade(const Cluster& cluster, const HttpReply& reply) {
  const Answer<Upgrade> upgrade(successful(reply));
  Table rows;
  for (const contract::Speaker& node : upgrade->nodes)
    rows.push_back({node.id, node.program.empty() ? "unreachable" : node.program,
                    node.speaks == 0 ? "-" : shown(node.speaks)});
  cluster.printer().for_people([&] { print_table({"NODE", "RELEASE", "SUPPORTED VERSION"}, rows); });
  return tell(cluster, reply, upgrade_sentence(*upgrade));
}

int show_upgrade(Cluster& cluster) {
  return print_upgrade(cluster, cluster.ask_diagnostic(to(contract::kGetUpgrade)));
}

int hold_upgrade(Cluster& cluster) {
  return print_upgrade(cluster, cluster.ask(to(contract::kHoldUpgrade).repeatable()));
}

// Whether the cluster version is as high as it can get: a node may not support the newest version.
bool is_version_raised(const Upgrade& upgrade) {
  return upgrade.state == Upgrade::State::kDone ||
         std::ranges::contains(upgrade.nodes, upgrade.cluster_version, &contract::Speaker::speaks);
}

int finish_upgrade(Cluster& cluster) {
  if (!may_go_on(cluster, "finish the upgrade, after which nodes can no longer be downgraded")) return kUsage;
  HttpReply reply = cluster.ask(to(contract::kFinishUpgrade).repeatable());
  const auto until = std::chrono::steady_clock::now() + kVersionRaiseTimeout;
  while (reply.status == 200 && !is_version_raised(Answer<Upgrade>(reply).result)) {
    if (std::chrono::steady_clock::now() > until) {
      (void)print_upgrade(cluster, reply);
      throw Stop{kError,
                 "the hold was released, but the version has not been raised yet; it will be once the leader "
                 "can reach all nodes"};
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    reply = cluster.ask(to(contract::kGetUpgrade));
  }
  return print_upgrade(cluster, reply);
}

}  // namespace

void add_upgrade_commands(const Verb& top) {
  const Verb upgrade =
      top.group("upgrade", "Manage the cluster version and whether nodes can be downgraded.");
  upgrade.add_diagnostic("status", "Show the cluster version and the release running on each node.",
                         show_upgrade);
  upgrade.add(
      "hold",
      "Hold the cluster at its current version during an upgrade so that you can still downgrade the nodes.",
      hold_upgrade);
  upgrade.add("finish",
              "Release the hold and raise the cluster version. Nodes can no longer be downgraded afterwards.",
              finish_upgrade);
  add_canary_commands(top);
}

}  // namespace patronus::ctl
