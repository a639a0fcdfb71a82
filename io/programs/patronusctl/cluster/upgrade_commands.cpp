// patronusctl upgrade status, hold and finish.
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/commands.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/cluster/canary_commands.h"

namespace patronus::ctl {
namespace {

constexpr const char* kUpgradePath = "/api/v1/cluster/upgrade";
constexpr auto kRisePatience = std::chrono::seconds(15);
// A load balancer takes turns, and a cluster has at most this many nodes.
constexpr int kTurns = 7;

// Nodes of the release before don't have these routes, so it looks for one that does.
HttpReply ask_upgraded_node(Cluster& cluster, const Question& question) {
  HttpReply reply = cluster.ask(question);
  if (reply.status != 404) return reply;
  const picojson::value status = json_of(cluster.ask_status());
  for (const picojson::value& node : array_of(status, "nodes")) {
    HttpReply direct = cluster.ask_node(text_of(node, "address"), question);
    if (direct.status != 0 && direct.status != 404) return direct;
  }
  for (int turn = 0; turn < kTurns && reply.status == 404; ++turn) reply = cluster.ask(question);
  return reply;
}

std::string upgrade_sentence(const picojson::value& upgrade) {
  const std::string state = text_of(upgrade, "state");
  const bool is_held = is_true(upgrade, "held");
  const std::string text = "the cluster is " + std::string(is_held ? "held " : "") + "at version " +
                           text_of(upgrade, "cluster_version");
  if (state == "done")
    return text + (is_held ? ", the newest that its nodes speak; the hold is for the next upgrade"
                           : "; there is no upgrade under way");
  if (state == "rising") return text + ", which is about to rise";
  if (is_held) return text + ", so every node can be downgraded; `patronusctl upgrade finish` ends that";
  return text + "; it rises once all nodes speak more, unless you run `patronusctl upgrade hold`";
}

int print_upgrade(const Cluster& cluster, const HttpReply& reply) {
  if (reply.status == 404) {
    print_error(
        "no node that answers has this command yet; name an upgraded one with --endpoint. To keep the way "
        "back, start the first upgraded node with PATRONUS_PROTOCOL_MAX=1: in a cluster of one the version "
        "rises at once otherwise");
    return kError;
  }
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value upgrade = json_of(reply);
  Table rows;
  for (const picojson::value& node : array_of(upgrade, "nodes")) {
    const std::string program = text_of(node, "program");
    rows.push_back({text_of(node, "id"), program == "-" ? "not reached" : program, text_of(node, "speaks")});
  }
  print_table({"NODE", "PROGRAM", "SPEAKS VERSION"}, rows);
  print_line(upgrade_sentence(upgrade));
  return kOk;
}

HttpReply change_hold(Cluster& cluster, const std::string& verb) {
  Question question;
  question.method = "POST";
  question.path = kUpgradePath + ("/" + verb);
  question.is_safe_to_repeat = true;
  return ask_upgraded_node(cluster, question);
}

int show_upgrade(Cluster& cluster) {
  (void)cluster.ask_status();
  return print_upgrade(cluster, ask_upgraded_node(cluster, cluster.diagnostic(kUpgradePath)));
}

int hold_upgrade(Cluster& cluster) { return print_upgrade(cluster, change_hold(cluster, "hold")); }

// As far as it can: a node may speak less than the newest version.
bool has_risen(const picojson::value& upgrade) {
  const auto speaks_no_more = [&](const picojson::value& node) {
    return text_of(node, "speaks") == text_of(upgrade, "cluster_version");
  };
  return text_of(upgrade, "state") == "done" ||
         std::ranges::any_of(array_of(upgrade, "nodes"), speaks_no_more);
}

int finish_upgrade(Cluster& cluster) {
  // A script gets no warning of a step that will be refused.
  const bool is_early = ::isatty(STDIN_FILENO) == 0 &&
                        text_of(json_of(ask_upgraded_node(cluster, get(kUpgradePath))), "state") == "mixed";
  if (!is_early && !may_go_on(cluster, "finish the upgrade, so that no node can be downgraded any more"))
    return kUsage;
  HttpReply reply = change_hold(cluster, "finish");
  const auto until = std::chrono::steady_clock::now() + kRisePatience;
  while (reply.status == 200 && !has_risen(json_of(reply))) {
    if (std::chrono::steady_clock::now() > until) {
      (void)print_upgrade(cluster, reply);
      print_error(
          "the hold has ended, but the version has not risen yet; it does once the leader reaches all nodes");
      return kError;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    reply = cluster.ask(get(kUpgradePath));
  }
  return print_upgrade(cluster, reply);
}

}  // namespace

void add_upgrade_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  CLI::App* upgrade =
      app.add_subcommand("upgrade", "The cluster's version, and whether nodes can be downgraded.");
  upgrade->require_subcommand(1);
  let_diagnose(upgrade->add_subcommand("status", "The cluster's version, and what each node runs."),
               connection, run, show_upgrade);
  let_do(upgrade->add_subcommand("hold",
                                 "Keeps the cluster at its version, so that every node can be downgraded."),
         connection, run, hold_upgrade);
  let_do(upgrade->add_subcommand("finish", "Ends the hold and raises the version; that can't be undone."),
         connection, run, finish_upgrade);
  add_canary_commands(app, connection, run);
}

}  // namespace patronus::ctl
