// The verbs for cluster status, nodes and leadership: status, history, node, leader.
#include "io/programs/patronusctl/client/commands.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <thread>
#include <utility>

#include "io/base/json/writer.h"
#include "io/base/percent.h"
#include "io/contract/findings/findings.h"
#include "io/contract/findings/zones.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/client/verbs.h"
#include "io/programs/patronusctl/cluster/leader_history.h"

namespace patronus::ctl {
namespace {

bool has_full_disk(const picojson::value& node) {
  const std::string room = text_of(node, "log_room");
  return room == "low" || room == "none";
}

// A member without a vote yet.
bool awaits_vote(const picojson::value& node) {
  const std::string state = text_of(node, "standing");
  return state == "learner" || state == "joining";
}

std::string if_lost(const picojson::value& node) {
  const std::string outcome = text_of(node, "if_lost");
  if (outcome == "continues") return "writes go on";
  if (outcome == "no_spare") return "no spare left";
  return outcome == "stops" ? "writes stop" : "-";
}

void print_nodes(const picojson::value& status) {
  Table rows;
  const bool has_zones = std::ranges::any_of(
      array_of(status, "nodes"), [](const picojson::value& node) { return text_of(node, "zone") != "-"; });
  for (const picojson::value& node : array_of(status, "nodes")) {
    const bool is_expected = text_of(node, "standing") == "expected";
    const std::string state = is_expected                            ? "to join"
                              : text_of(node, "role") == "nonmember" ? "other disk"
                              : is_true(node, "diverged")            ? "state differs"
                              : is_true(node, "draining")            ? "draining"
                              : !is_true(node, "healthy")            ? "not heard"
                              : has_full_disk(node)                  ? "disk full"
                              : awaits_vote(node)                    ? "catching up"
                                                                     : "healthy";
    const std::string weight = text_of(node, "weight");
    const std::string remarks = std::string(is_true(node, "canary") ? ", canary" : "") +
                                (weight == "-" || weight == "100" ? "" : ", weight " + weight);
    rows.push_back({text_of(node, "id"), text_of(node, "role"), text_of(node, "standing"), state + remarks,
                    text_of(node, "lag_entries"), is_expected ? "-" : if_lost(node), text_of(node, "address"),
                    text_of(node, "version")});
    if (has_zones) rows.back().push_back(text_of(node, "zone"));
  }
  std::vector<std::string> names{"NODE", "ROLE",        "MEMBERSHIP", "STATE",
                                 "LAG",  "IF IT FAILS", "ADDRESS",    "VERSION"};
  if (has_zones) names.emplace_back("ZONE");
  print_table(names, rows);
}

size_t count_voters(const picojson::value& status) {
  const picojson::array& nodes = array_of(status, "nodes");
  return static_cast<size_t>(std::count_if(
      nodes.begin(), nodes.end(), [](const picojson::value& node) { return is_true(node, "voter"); }));
}

// Explains the status in a sentence.
std::string verdict(const picojson::value& status, int code) {
  if (text_of(status, "writes") == "disks_full")
    return "every write is refused: the disks of a majority of the nodes are full; make room there";
  if (code == kNoQuorum) return "nobody can write: there is no leader that a quorum follows";
  const auto number = [&](const char* name) {
    return std::strtoull(text_of(status, name).c_str(), nullptr, 10);
  };
  if (findings::is_quota_full(number("state_bytes"), number("state_quota_bytes")))
    return "the quota of the state is full, so writes that need more room are refused; see patronusctl "
           "doctor";
  const std::string spare = text_of(status, "failure_tolerance");
  if (spare == "-") return code == kDegraded ? "writes are served, but not all is well" : "writes are served";
  if (count_voters(status) == 1) return "writes are served by one node; if it fails, nobody can write";
  if (spare == "0") return "writes are served, but the next failure stops them";
  return "writes are served, and " + spare + " more " + (spare == "1" ? "node" : "nodes") + " may fail" +
         (code == kDegraded ? "; not every node is well" : "");
}

int code_of(const picojson::value& status) {
  if (!is_true(status, "healthy")) return kNoQuorum;
  if (status.contains("degraded")) return is_true(status, "degraded") ? kDegraded : kOk;
  // Nodes of an earlier version don't say it.
  for (const picojson::value& node : array_of(status, "nodes")) {
    if (!is_true(node, "healthy") || is_true(node, "draining") || is_true(node, "diverged") ||
        has_full_disk(node) || awaits_vote(node))
      return kDegraded;
  }
  return count_voters(status) > 1 && text_of(status, "failure_tolerance") == "0" ? kDegraded : kOk;
}

int explain_unknown(const Cluster& cluster) {
  print_error(
      cluster.is_refused()
          ? "the token or session was refused, so the nodes are not shown; log in again, or replace the token"
          : "these nodes say only after a login whether all are well: patronusctl login");
  return kNotAllowed;
}

int show_status(Cluster& cluster) {
  const HttpReply reply = cluster.ask_status();
  if (reply.status != 200) return explain(reply);
  const picojson::value status = json_of(reply);
  const int code = code_of(status);
  // Then nobody knows whether all nodes are well.
  const bool is_unknown =
      code == kOk && !status.contains("nodes") && (cluster.is_refused() || !status.contains("degraded"));
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return is_unknown ? explain_unknown(cluster) : code;
  }
  Rows rows{{"cluster", text_of(status, "cluster_id")},
            {"leader", text_of(status, "leader")},
            {"term", text_of(status, "term")}};
  if (!status.contains("nodes")) {
    print_rows(rows);
    print_line(verdict(status, code) + (code == kNoQuorum ? "\nto see the nodes: " + how_to_see_more(false)
                                                          : "; log in to see the nodes"));
    return is_unknown ? explain_unknown(cluster) : code;
  }
  rows.insert(rows.end(), {{"quorum", text_of(status, "quorum")},
                           {"tolerance", text_of(status, "failure_tolerance")},
                           {"commit", text_of(status, "commit_index")}});
  print_rows(rows);
  print_line("");
  print_nodes(status);
  print_line("");
  print_line(verdict(status, code));
  if (const std::string zones = findings::zone_sentence(status); !zones.empty()) print_line(zones);
  for (const picojson::value& one : array_of(status, "exports")) {
    print_line("the " + text_of(one, "place") + " had revision " + text_of(one, "revision") + ", " +
               text_of(one, "age_seconds") + " s ago");
  }
  return code;
}

int watch_status(Cluster& cluster) {
  while (true) {
    if (cluster.format() == Format::kTable) print_bytes("\x1b[H\x1b[2J");
    (void)show_status(cluster);
    if (!is_output_open()) return kError;
    std::this_thread::sleep_for(std::chrono::seconds(1));
  }
}

int list_nodes(Cluster& cluster) {
  const HttpReply reply = cluster.ask_diagnostic("/api/v1/cluster/nodes");
  if (reply.status != 200) return explain_diagnostic(cluster, reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
  } else {
    print_nodes(json_of(reply));
  }
  return kOk;
}

const picojson::value* find_node(const picojson::value& status, const std::string& id) {
  for (const picojson::value& node : array_of(status, "nodes")) {
    if (text_of(node, "id") == id) return &node;
  }
  return nullptr;
}

int drain_node(Cluster& cluster, const std::string& id, bool on, bool dry_run) {
  const HttpReply found = cluster.ask(get("/api/v1/cluster/nodes/" + percent_encoded(id)));
  if (found.status != 200) return explain(found);
  print_stake(cluster, "before");
  const std::string verb = on ? "drain" : "undrain";
  if (dry_run) {
    print_plan(cluster, verb + " node " + id + " at " + text_of(json_of(found), "address"));
    return kOk;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/admin/" + verb;
  question.is_safe_to_repeat = true;
  const HttpReply reply = cluster.ask_about(id, text_of(json_of(found), "address"), question);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  print_line(on ? "node " + id +
                      " drains: it serves whoever is there, takes no new clients and does not lead, until "
                      "it is undrained or restarted"
                : "node " + id + " takes part again");
  await_status(cluster, [&](const picojson::value& status) {
    const picojson::value* node = find_node(status, id);
    return node == nullptr || is_true(*node, "draining") == on;
  });
  print_stake(cluster, "after");
  return kOk;
}

int add_node(Cluster& cluster, const std::string& id, const std::string& address, bool dry_run) {
  if (dry_run) {
    print_plan(cluster, "expect node " + id + " at " + address);
    return kOk;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/cluster/nodes";
  question.body.emplace();
  json::Writer(*question.body).begin_object().field("id", id).field("address", address).finish();
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 202) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  print_line("node " + id + " is expected at " + address +
             "; start it there with an empty data directory and a certificate for " + id +
             ", and `patronusctl node list` shows when it has a vote");
  return kOk;
}

int remove_node(Cluster& cluster, const std::string& id, bool force, bool revoke, bool dry_run) {
  const HttpReply found = cluster.ask(get("/api/v1/cluster/nodes/" + percent_encoded(id)));
  const bool only_revokes = revoke && found.status == 404;
  if (found.status != 200 && !only_revokes) return explain(found);
  if (!only_revokes) print_stake(cluster, "before");
  const std::string step =
      only_revokes ? "revoke the certificates of node " + id : "take node " + id + " out";
  if (!dry_run && !may_go_on(cluster, step + " for good")) return kUsage;
  Question question;
  question.method = "DELETE";
  question.path = "/api/v1/cluster/nodes/" + percent_encoded(id) + "?force=" + (force ? "1" : "0") +
                  (revoke ? "&revoke=1" : "") + (dry_run ? "&dry_run=1" : "");
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  if (dry_run) {
    print_plan(cluster, step + (force ? " at once" : "") +
                            (revoke && !only_revokes ? ", and revoke its certificates" : ""));
    return kOk;
  }
  if (revoke && cluster.format() != Format::kJson) {
    print_line("the certificates of node " + id + " are revoked: no node accepts them any more");
    if (only_revokes) return kOk;
  }
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  print_line(
      "node " + id +
      " is taken out: it stops by itself when the others have agreed, and its data directory may then be "
      "deleted");
  await_status(cluster, [&](const picojson::value& status) { return find_node(status, id) == nullptr; });
  const picojson::value status = json_of(cluster.ask_status());
  for (const picojson::value& valid : array_of(status, "removed_with_certificate")) {
    if (!revoke && valid.to_str() == id)
      print_line("its certificate is still valid; to keep its machine out: patronusctl node remove " + id +
                 " --revoke");
  }
  print_stake(cluster, "after");
  return kOk;
}

int reinit_node(Cluster& cluster, const std::string& id, bool dry_run) {
  const HttpReply found = cluster.ask(get("/api/v1/cluster/nodes/" + percent_encoded(id)));
  if (found.status != 200) return explain(found);
  print_stake(cluster, "before");
  if (!dry_run && !may_go_on(cluster, "have node " + id + " begin with nothing")) return kUsage;
  Question question;
  question.method = "POST";
  question.path = "/api/v1/admin/reinit/" + percent_encoded(id) + (dry_run ? "?dry_run=1" : "");
  const HttpReply reply = cluster.ask(question);
  if (reply.status != (dry_run ? 200 : 202)) return explain(reply);
  if (dry_run) {
    print_plan(cluster, "have node " + id + " set its data directory aside and begin with nothing");
    return kOk;
  }
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  print_line(
      "node " + id +
      " sets its data directory aside and is given everything by the others; `patronusctl node list` shows "
      "when it has a vote again");
  return kOk;
}

int show_leader(Cluster& cluster) {
  const HttpReply reply = cluster.ask_status();
  if (reply.status != 200) return explain(reply);
  const picojson::value status = json_of(reply);
  if (cluster.format() == Format::kJson) {
    std::string text;
    json::Writer out(text);
    out.begin_object().key("leader").raw(status.get("leader").serialize());
    out.key("term").raw(status.get("term").serialize()).finish();
    print_line(text);
  } else {
    print_rows({{"leader", text_of(status, "leader")}, {"term", text_of(status, "term")}});
  }
  return text_of(status, "leader") == "-" ? kNoQuorum : kOk;
}

int move_leader(Cluster& cluster, const std::string& target, bool dry_run) {
  print_stake(cluster, "before");
  if (dry_run) {
    print_plan(cluster,
               "have " + (target.empty() ? "the best suited other node" : "node " + target) + " lead");
    return kOk;
  }
  Question question;
  question.method = "POST";
  question.path = "/api/v1/admin/force-election";
  if (!target.empty()) {
    question.body.emplace();
    json::Writer(*question.body).begin_object().field("target", target).finish();
  }
  const HttpReply reply = cluster.ask(question);
  if (reply.status != 200) return explain(reply);
  if (cluster.format() == Format::kJson) {
    print_json(reply);
    return kOk;
  }
  const picojson::value moved = json_of(reply);
  print_line("node " + text_of(moved, "new_leader") + " leads term " + text_of(moved, "term") +
             " instead of " + text_of(moved, "old_leader") + ", after " + text_of(moved, "took_ms") + " ms");
  await_status(cluster, [&](const picojson::value& status) {
    return text_of(status, "leader") == text_of(moved, "new_leader");
  });
  print_stake(cluster, "after");
  return kOk;
}

// Options of these verbs, besides the connection.
struct ClusterGiven {
  std::string node;
  std::string address;
  bool force = false;
  bool revoke = false;
  bool dry_run = false;
  bool watch = false;
};

}  // namespace

void add_cluster_commands(const Verb& top) {
  CLI::App& app = top.app();
  Run& run = top.line().run;
  const Connection& connection = top.line().connection;
  auto given = std::make_shared<ClusterGiven>();
  const auto does = [&run, &connection, given](CLI::App* verb,
                                               std::function<int(Cluster&, const ClusterGiven&)> act) {
    let_do(verb, connection, run,
           [given, act = std::move(act)](Cluster& cluster) { return act(cluster, *given); });
  };
  const auto dry = [given](CLI::App* verb) {
    verb->add_flag("--dry-run", given->dry_run, "says what would be done, and does nothing");
  };
  CLI::App* verb = app.add_subcommand(
      "status",
      "Who leads, and how the nodes are. Exit code 3 if a node is not well, 4 if nobody can write.");
  verb->add_flag("--watch", given->watch, "again each second, until it is interrupted");
  let_diagnose(verb, connection, run, [given](Cluster& cluster) {
    return given->watch ? watch_status(cluster) : show_status(cluster);
  });
  let_diagnose(
      app.add_subcommand(
          "history",
          "Changes of leader, the latest first, with the cause of each and how long there was no leader."),
      connection, run, show_history);

  CLI::App* node = app.add_subcommand("node", "The nodes of the cluster.");
  node->require_subcommand(1);
  let_diagnose(node->add_subcommand("list", "All nodes."), connection, run, list_nodes);
  verb = node->add_subcommand("add", "Expects a node: it is taken in when it comes with an empty disk.");
  verb->add_option("NODE", given->node, "its id")->required();
  verb->add_option("--address", given->address, "host:port where its peers reach it")->required();
  dry(verb);
  does(verb, [](Cluster& cluster, const ClusterGiven& g) {
    return add_node(cluster, g.node, g.address, g.dry_run);
  });
  verb = node->add_subcommand("remove", "Takes a node out for good; its data directory does not come back.");
  verb->add_option("NODE", given->node, "its id")->required();
  verb->add_flag("--force", given->force, "at once, without draining, whoever else is to leave");
  verb->add_flag("--revoke", given->revoke,
                 "all nodes refuse its certificates; also for a node that was removed before");
  dry(verb);
  does(verb, [](Cluster& cluster, const ClusterGiven& g) {
    return remove_node(cluster, g.node, g.force, g.revoke, g.dry_run);
  });
  verb = node->add_subcommand(
      "reinit",
      "Has a node set its data directory aside and begin with nothing, to be given everything "
      "by the others.");
  verb->add_option("NODE", given->node, "its id")->required();
  dry(verb);
  does(verb, [](Cluster& cluster, const ClusterGiven& g) { return reinit_node(cluster, g.node, g.dry_run); });
  for (const bool on : {true, false}) {
    verb =
        node->add_subcommand(on ? "drain" : "undrain",
                             on ? "Takes a node out of service without stopping it: balancers send it no new "
                                  "clients, it hands leadership over and takes none."
                                : "Takes a drained node in again.");
    verb->add_option("NODE", given->node, "its id")->required();
    dry(verb);
    does(verb, [on](Cluster& cluster, const ClusterGiven& g) {
      return drain_node(cluster, g.node, on, g.dry_run);
    });
  }

  CLI::App* leader = app.add_subcommand("leader", "Who leads, and who shall.");
  leader->require_subcommand(1);
  does(leader->add_subcommand("show", "Who leads which term."),
       [](Cluster& cluster, const ClusterGiven&) { return show_leader(cluster); });
  verb =
      leader->add_subcommand("transfer", "Hands leadership to another node; no acknowledged write is lost.");
  verb->add_option("--to", given->node, "the node that shall lead [the one best suited]");
  dry(verb);
  does(verb, [](Cluster& cluster, const ClusterGiven& g) { return move_leader(cluster, g.node, g.dry_run); });
  verb = leader->add_subcommand("force-election", "The same, to whoever is best suited.");
  dry(verb);
  does(verb, [](Cluster& cluster, const ClusterGiven& g) { return move_leader(cluster, {}, g.dry_run); });
}

}  // namespace patronus::ctl
