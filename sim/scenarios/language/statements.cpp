// All statements of scenario files. A new statement is one row here: the parser, its error messages and
// `patronus-sim --statements` follow from the table. Paste that command's output into the manual.
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/limits.h"
#include "io/base/values/duration.h"
#include "sim/scenarios/language/runner.h"

namespace patronus::sim::language {

using namespace std::chrono_literals;

namespace {

using enum Statement::Kind;
using Response = ScenarioClient::Response;

std::string set_time(std::optional<Duration>& setting, const Step& step, Duration least, Duration most) {
  setting = step.time;
  if (step.time >= least && step.time <= most) return {};
  return "this time must be from " + spell_duration(least) + " to " + spell_duration(most) + ", in ms or s";
}

std::string set_nodes(Settings& settings, const Step& step) {
  settings.nodes = step.number;
  if (step.number >= 1 && step.number <= limits::kMembersMax) return {};
  return "a cluster has 1 to " + std::to_string(limits::kMembersMax) + " nodes";
}

template <bool Settings::* kFlag>
std::string set_flag(Settings& settings, const Step&) {
  settings.*kFlag = true;
  return {};
}

// The statement's first NODES.
Runner::Hosts nodes_of(Runner& run, const Step& step) { return run.choose(step.nodes.front()); }

// Makes a statement's function from one that acts on a single node.
template <auto kAct>
void on_each(Runner& run, const Step& step) {
  for (Host* host : nodes_of(run, step)) kAct(run, *host);
}

std::vector<Runner::Hosts> sides_of(Runner& run, const Step& step) {
  std::vector<Runner::Hosts> sides;
  sides.reserve(step.nodes.size());
  for (const NodeSelector& side : step.nodes) sides.push_back(run.choose(side));
  return sides;
}

void cut_links(Runner& run, const Step& step) {
  const auto sides = sides_of(run, step);
  run.cut(sides[0], sides[1]);
}

void delay_links(Runner& run, const Step& step) {
  const auto sides = sides_of(run, step);
  run.delay(sides[0], sides[1], run.time_of(step));
}

void restart_node(Runner& run, Host& host) {
  run.stop(host);
  host.start();
}

void slow_disks(Runner& run, const Step& step) {
  for (Host* host : nodes_of(run, step)) host->set_disk_slowness(run.time_of(step));
}

void repair_disk(Runner&, Host& host) {
  host.set_disk_full(false);
  host.set_disk_slowness(0ms);
}

void wait_for_moment(Runner& run, const Step& step) {
  const Duration left = run.time_of(step) - run.elapsed();
  if (left < 0ms) run.fail("the lines before have taken " + spell_duration(run.elapsed()) + " already");
  if (left > 0ms) run.pass(left);
}

void rebuild_nodes(Runner& run, const Step& step) {
  const auto sides = sides_of(run, step);
  for (Host* host : sides[0]) {
    if (host != sides[0].front()) run.client().expect_success();
    host->expect_to_rebuild();
    run.client().ask(sides[1], "POST", "/api/v1/admin/reinit/" + host->name());
  }
}

bool follows_one_of(Runner& run, const Step& step, const Host& host) {
  if (!host.is_up() || host.node().raft().is_leader()) return false;
  return std::ranges::any_of(run.fitting(step.nodes[1]), [&](const Host* leader) {
    return host.node().raft().leader() == leader->name();
  });
}

bool reports_contradiction(Runner&, const Step&, const Host& host) {
  return host.is_up() &&
         std::ranges::any_of(status_of(host.node(), host.clock()).nodes,
                             [](const NodeView& view) { return static_cast<bool>(view.contradiction); });
}

// clang-format off
const Statement kStatements[] = {
  {kSetting, "nodes NUMBER", "1 to 7 nodes, named n1, n2 and so on; 3 without this line", set_nodes},
  {kSetting, "election timeout TIME", "50ms to 60s; else drawn, from 300ms to 1s",
   +[](Settings& to, const Step& s) { return set_time(to.election_timeout, s, 50ms, 60s); }},
  {kSetting, "latency TIME", "of every message, 1ms to 200ms; else drawn, up to 10ms",
   +[](Settings& to, const Step& s) { return set_time(to.latency, s, 1ms, 200ms); }},
  {kSetting, "sync time TIME", "of every disk write, 1ms to 200ms; else drawn, up to 10ms",
   +[](Settings& to, const Step& s) { return set_time(to.sync_time, s, 1ms, 200ms); }},
  {kSetting, "unreliable network", "some messages between nodes are lost, repeated or reordered",
   set_flag<&Settings::loses_messages>},
  {kSetting, "one entry per append", "leaders send each entry in a message of its own",
   set_flag<&Settings::appends_one_entry>},

  {kControl, "let NAME be NODES", "names these nodes; a name stays when roles change",
   +[](Runner& r, const Step& s) { r.give_name(s.words[0], nodes_of(r, s)); }},
  {kControl, "wait TIME", "lets time pass", +[](Runner& r, const Step& s) { r.pass(r.time_of(s)); }},
  {kControl, "wait until CONDITION", "goes on at the very event that makes it true; fails if it doesn't come",
   +[](Runner& r, const Step& s) { r.expect_within(s, r.patience()); }},
  {kControl, "at TIME", "waits until so long after the first statement; fails if that is over", wait_for_moment},
  {kControl, "start the load", "three clients write and read, and a user logs in and out, through any node",
   +[](Runner& r, const Step&) { r.start_load(); }},
  {kControl, "stop the load", "waits for their last responses", +[](Runner& r, const Step&) { r.stop_load(); }},
  {kControl, "begin to write KEY = VALUE through NODES", "sends a write, and goes on without its response",
   +[](Runner& r, const Step& s) { r.client().begin_write(nodes_of(r, s), s.words[0], s.words[1]); }},

  {kFault, "partition SIDES", "such as `n1 | n2 n3`; replaces earlier cuts; a node on no side reaches all",
   +[](Runner& r, const Step& s) { r.partition(sides_of(r, s)); }},
  {kFault, "isolate NODES", "a partition with each of them alone, and the rest together",
   +[](Runner& r, const Step& s) { r.isolate(nodes_of(r, s)); }},
  {kFault, "cut NODES -> NODES", "cuts one direction, in addition to earlier cuts", cut_links},
  {kFault, "delay NODES -> NODES by TIME", "slows one direction down", delay_links},
  {kFault, "heal the network", "ends all cuts and delays", +[](Runner& r, const Step&) { r.heal_network(); }},
  {kFault, "crash/kill NODES", "as `kill -9`: the other nodes see their connections close",
   on_each<[](Runner& r, Host& h) { r.crash(h, false); }>},
  {kFault, "power off NODES", "the other nodes notice only silence; unsynced data may be lost",
   on_each<[](Runner& r, Host& h) { r.crash(h, true); }>},
  {kFault, "stop NODES", "as SIGTERM; waits until the process has ended", on_each<[](Runner& r, Host& h) { r.stop(h); }>},
  {kFault, "start NODES", "starts those that are down", on_each<[](Runner&, Host& h) { h.start(); }>},
  {kFault, "restart NODES", "stops and starts one after the other", on_each<restart_node>},
  {kFault, "freeze NODES", "as SIGSTOP", on_each<[](Runner& r, Host& h) { r.running(h).freeze(); }>},
  {kFault, "thaw NODES", "as SIGCONT", on_each<[](Runner&, Host& h) { h.thaw(); }>},
  {kFault, "wipe NODES", "powers them off and empties their disks",
   on_each<[](Runner& r, Host& h) { r.spoil_disk(h, false); }>},
  {kFault, "damage the disk/disks of NODES", "powers them off and corrupts log or checkpoint",
   on_each<[](Runner& r, Host& h) { r.spoil_disk(h, true); }>},
  {kFault, "damage the database/databases of NODES", "corrupts the SQLite copy of running nodes",
   on_each<[](Runner& r, Host& h) { r.running(h).damage_database(); }>},
  {kFault, "fill the disk/disks of NODES", "only the rest of the present log segment can be written",
   on_each<[](Runner&, Host& h) { h.set_disk_full(true); }>},
  {kFault, "slow the disk/disks of NODES by TIME", "each write takes so much longer", slow_disks},
  {kFault, "repair the disk/disks of NODES", "they are neither full nor slow any more", on_each<repair_disk>},
  {kFault, "take an image of NODES", "copies what is on their disks", on_each<[](Runner&, Host& h) { h.copy_disk(); }>},
  {kFault, "roll back NODES", "powers them off and puts their images back, which uses these up",
   on_each<[](Runner& r, Host& h) { r.roll_back(h); }>},
  {kFault, "clone NODES as NAME", "copies machines to other addresses; once started, they dial each other and the nodes not cloned",
   +[](Runner& r, const Step& s) { r.clone(nodes_of(r, s), s.words[0]); }},
  {kFault, "recover NODES", "as `patronusctl node recover`: the node goes on as a cluster of its own",
   on_each<[](Runner& r, Host& h) { r.recover(h); }>},

  {kClient, "write KEY = VALUE through NODES", "201 for a new key, else 200",
   +[](Runner& r, const Step& s) { r.client().ask_key(nodes_of(r, s), "PUT", s.words[0], stored_text(s.words[1])); }},
  {kClient, "read KEY through NODES", "a linearizable read; 404 if there is no such key",
   +[](Runner& r, const Step& s) { r.client().ask_key(nodes_of(r, s), "GET", s.words[0]); }},
  {kClient, "delete KEY through NODES", "404 if there is no such key",
   +[](Runner& r, const Step& s) { r.client().ask_key(nodes_of(r, s), "DELETE", s.words[0]); }},
  {kClient, "finish the write/writes", "takes the responses to `begin to write`",
   +[](Runner& r, const Step&) { r.client().finish_writes(); }},
  {kClient, "log in through NODES", "begins a new session", +[](Runner& r, const Step& s) { r.client().log_in(nodes_of(r, s)); }},
  {kClient, "log out through NODES", "ends the session; the client goes on sending its token",
   +[](Runner& r, const Step& s) { r.client().ask(nodes_of(r, s), "POST", "/api/v1/auth/logout"); }},
  {kClient, "check the session through NODES", "200, 401, or 503 if the node can't know",
   +[](Runner& r, const Step& s) { r.client().ask(nodes_of(r, s), "GET", "/api/v1/auth/me"); }},
  {kClient, "get PATH through NODES", "any path of the API, such as /health/ready",
   +[](Runner& r, const Step& s) { r.client().ask(nodes_of(r, s), "GET", s.words[0]); }},
  {kClient, "force an election through NODES", "transfers leadership",
   +[](Runner& r, const Step& s) { r.client().ask(nodes_of(r, s), "POST", "/api/v1/admin/force-election"); }},
  {kClient, "rebuild NODES through NODES", "as `patronusctl node reinit`", rebuild_nodes},
  {kClient, "save a snapshot through NODES", "it survives whatever happens to the disk",
   +[](Runner& r, const Step& s) { r.client().save_snapshot(nodes_of(r, s)); }},
  {kClient, "restore the snapshot", "through the node that saved it; waits until that is done",
   +[](Runner& r, const Step&) { r.client().restore_snapshot(); }},
  {kClient, "create the administrator through NODES", "for a new cluster, after all disks were wiped",
   +[](Runner& r, const Step& s) { r.client().create_admin(nodes_of(r, s)); }},

  {kResponse, "expect status NUMBER", "this HTTP status",
   +[](Runner& r, const Step& s) { r.client().expect([&](const Response& x) { return x && std::cmp_equal(x->status, s.number); }); }},
  {kResponse, "expect value VALUE", "a read returns this value",
   +[](Runner& r, const Step& s) { r.client().expect([&](const Response& x) { return x && x->body == stored_text(s.words[0]); }); }},
  {kResponse, "expect a response with VALUE", "the body contains this text",
   +[](Runner& r, const Step& s) { r.client().expect([&](const Response& x) { return x && x->body.contains(s.words[0]); }); }},
  {kResponse, "expect success", "a status from 200 to 299",
   +[](Runner& r, const Step&) { r.client().expect(ScenarioClient::is_success); }},
  {kResponse, "expect failure", "any other status, or no response",
   +[](Runner& r, const Step&) { r.client().expect([](const Response& x) { return !ScenarioClient::is_success(x); }); }},
  {kResponse, "expect no response", "the connection is refused or closed, or silent for 6s",
   +[](Runner& r, const Step&) { r.client().expect([](const Response& x) { return !x; }); }},

  {kExpectation, "expect CONDITION", "now", +[](Runner& r, const Step& s) { r.expect_within(s, 0ms); }},
  {kExpectation, "expect CONDITION within TIME", "goes on as soon as it is true",
   +[](Runner& r, const Step& s) { r.expect_within(s, r.time_of(s)); }},
  {kExpectation, "expect CONDITION for TIME", "now, and after each event of that time",
   +[](Runner& r, const Step& s) { r.expect_for(s, r.time_of(s)); }},
  {kExpectation, "expect always CONDITION", "after each event from here to the end of the file",
   +[](Runner& r, const Step& s) { r.watch(s, true); }},
  {kExpectation, "expect never CONDITION", "after no event from here to the end of the file",
   +[](Runner& r, const Step& s) { r.watch(s, false); }},

  {kCondition, "leads/lead", "the node takes itself for the leader",
   +[](Runner&, const Step&, const Host& h) { return h.is_up() && h.node().raft().is_leader(); }},
  {kCondition, "follows/follow NODES", "it takes one of these for the leader", follows_one_of},
  {kCondition, "campaigns/campaign", "it is a candidate, and asks for votes or pre-votes",
   +[](Runner&, const Step&, const Host& h) { return h.is_up() && std::holds_alternative<Candidate>(h.node().raft().role()); }},
  {kCondition, "is/are ready", "load balancers send clients to it",
   +[](Runner&, const Step&, const Host& h) { return h.is_up() && !h.is_frozen() && status_of(h.node(), h.clock()).ready; }},
  {kCondition, "is/are up", "its process exists", +[](Runner&, const Step&, const Host& h) { return h.is_up(); }},
  {kCondition, "is/are down", "it was stopped, or has exited", +[](Runner&, const Step&, const Host& h) { return !h.is_up(); }},
  {kCondition, "has/have KEY = VALUE", "it runs, and its state has this value",
   +[](Runner&, const Step& s, const Host& h) { return h.is_up() && applied_value(h, s.words[0]) == s.words[1]; }},
  {kCondition, "has/have KEY = VALUE in the log", "the same, or the write is on its disk and not applied yet",
   +[](Runner&, const Step& s, const Host& h) { return h.is_up() && has_logged(h, s.words[0], s.words[1]); }},
  {kCondition, "has/have set the disk aside", "it has distrusted its data and begun again empty, at any time so far",
   +[](Runner&, const Step&, const Host& h) { return h.disks_quarantined() > 0; }},
  {kCondition, "reports/report a contradiction", "its status says that a member's log contradicts its own",
   reports_contradiction},
};
// clang-format on

// By Statement::Kind.
constexpr std::string_view kHeadings[] = {"Settings",
                                          "Names, time and load",
                                          "Faults and repairs",
                                          "Requests of the client",
                                          "Expectations of a response",
                                          "Expectations of nodes",
                                          "Conditions"};

}  // namespace

std::span<const Statement> statements() { return kStatements; }

std::string describe_statements() {
  std::string text;
  for (size_t kind = 0; kind < std::size(kHeadings); ++kind) {
    text += "### " + std::string(kHeadings[kind]) + "\n\n";
    for (const Statement& statement : statements()) {
      if (static_cast<size_t>(statement.kind) != kind) continue;
      text += std::string("- `") + (statement.kind == kCondition ? "NODES " : "") +
              std::string(statement.form) + "`: " + std::string(statement.help) + "\n";
    }
    text += "\n";
  }
  return text;
}

}  // namespace patronus::sim::language
