// Trials about what nodes say of themselves and of the cluster: just what they know.
#include <algorithm>
#include <cstdlib>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "io/api/accounts.h"
#include "io/api/limits.h"
#include "io/json/json.h"
#include "io/json/members.h"
#include "io/limits.h"
#include "sim/trials/api_answers.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

picojson::value text_or_null(const std::string& text) {
  return text.empty() ? picojson::value() : picojson::value(text);
}

}  // namespace

std::vector<Trials::Trial> ApiAnswerTrials::all() {
  return quick({
      {"nodes say what they know", true, 120, [this] { nodes_say_what_they_know(); }},
  });
}

std::unique_ptr<Trials> api_answer_trials(Examination& shared) {
  return std::make_unique<ApiAnswerTrials>(shared);
}

// Also in states that are rare, or that no test world has.
void ApiAnswerTrials::nodes_say_what_they_know() {
  become_admin();
  front_ = make_front();
  for (int i = 0; i < 8; ++i) {
    draw_state();
    check_health();
    for (int j = 0; j < 3; ++j) check_readiness();
    check_cluster();
    check_drains();
  }
  check_reports();
  check_redirects();
  check_revocations();
  check_farewell();
  check_balancer();
  check_users();
  check_sessions();
  front_.reset();
}

NodeView ApiAnswerTrials::draw_node(const std::string& id) {
  static constexpr const char* kRoles[] = {"leader", "follower", "candidate", "nonmember", "expected"};
  static constexpr const char* kStandings[] = {"voter", "learner", "joining", "leaving", "expected"};
  NodeView node;
  node.id = id;
  node.address = id + ".sim:8442";
  node.role = kRoles[tape_.choose(5)];
  node.voter = tape_.chance(600);
  node.state = kStandings[tape_.choose(5)];
  node.healthy = tape_.chance(600);
  node.last_contact_ms = tape_.chance(300) ? -1 : int64_t{tape_.choose(3)};
  node.applied = Index{10 + tape_.choose(100)};
  node.lag_entries = 200 + tape_.choose(100);
  node.version = "v" + std::to_string(tape_.choose(9));
  node.draining = tape_.chance(400);
  node.room = static_cast<LogSpace>(1 + tape_.choose(4));
  node.if_lost = static_cast<IfLost>(tape_.choose(3));
  return node;
}

std::vector<ComponentView> ApiAnswerTrials::draw_components() {
  std::vector<ComponentView> components;
  for (const char* name : {"wal", "vote", "clock"}) {
    ComponentView one;
    one.name = name;
    one.ok = tape_.chance(600);
    one.tolerated = !one.ok && tape_.chance(500);
    if (!one.ok) one.reason = std::string(name) + " fails";
    one.since = WallTime{kMoments[tape_.choose(std::size(kMoments))].first};
    components.push_back(std::move(one));
  }
  return components;
}

void ApiAnswerTrials::draw_state() {
  Status& status = front_->status;
  const NodeId self = status.id;
  status = {};
  status.id = self;
  status.cluster_id = ClusterId{{tape_.choose(2), tape_.choose(2)}};
  status.leader = tape_.chance(300) ? "" : tape_.chance(500) ? self : "node-9";
  status.role = status.leader == self ? "leader" : "follower";
  status.term = Term{1 + tape_.choose(100)};
  status.commit = Index{200 + tape_.choose(100)};
  status.applied = Index{300 + tape_.choose(100)};
  status.quorum = 1 + tape_.choose(4);
  status.failure_tolerance = tape_.chance(200) ? 0 : 5 + tape_.choose(4);
  status.state_quota_bytes = 9'000;
  status.state_bytes = tape_.chance(200) ? status.state_quota_bytes : tape_.choose(8'000);
  status.writes = static_cast<WriteService>(tape_.choose(4));
  status.nodes = {draw_node(self), draw_node("node-8"), draw_node("node-9")};
  // So that the cluster is often well, or has just one fault.
  if (tape_.chance(500)) {
    status.writes = WriteService::kServed;
    for (NodeView& node : status.nodes) {
      node.healthy = tape_.chance(950);
      node.draining = tape_.chance(50);
      if (tape_.chance(900)) node.room = LogSpace::kPlenty;
      if (tape_.chance(900)) node.state = "voter";
    }
  }
  status.ready = tape_.chance(500);
  status.draining = tape_.chance(400);
  status.components = draw_components();
  if (tape_.chance(300)) status.waits_for = "other nodes";
  if (tape_.chance(300)) status.responses_refused_to = "somebody";
  status.needs_admin = tape_.chance(300);
  status.protocol = protocol::kNewest;
  status.is_version_held = tape_.chance(300);
}

void ApiAnswerTrials::expect_json(const Question& question, int status, const JsonObject& wanted) {
  const HttpAnswer answer = at_once(*front_, question);
  expect(answer, status, said(question));
  expect_same(json_in(answer, said(question)), picojson::value(wanted), said(question));
  if (answer.headers.find("\r\nCache-Control: no-store\r\n") == std::string::npos)
    fail(said(question) + " may be answered from a cache: " + answer.headers);
}

void ApiAnswerTrials::check_health() {
  const Status& status = front_->status;
  const picojson::value leader = text_or_null(status.leader);
  const bool leads = status.role == "leader";
  const char* const word = status.draining ? "draining" : status.ready ? "ok" : "degraded";
  expect_json({0, "GET", "/health", "", "", ""}, 200,
              {{"status", picojson::value(word)},
               {"node", picojson::value(status.id)},
               {"role", picojson::value(status.role)},
               {"leader", leader},
               {"term", json_integer(status.term.value)},
               {"version", picojson::value("front")}});
  expect_json({0, "GET", "/health/live", "", "", ""}, 200,
              {{"status", picojson::value("live")}, {"node", picojson::value(status.id)}});
  expect_json({0, "GET", "/health/leader", "", "", ""}, leads ? 200 : 503,
              {{"is_leader", picojson::value(leads)}, {"leader", leader}});
}

// 404 means that the node drains: load balancers then leave it the clients that it has.
void ApiAnswerTrials::check_readiness() {
  const Status& status = front_->status;
  const bool is_verbose = tape_.chance(500);
  const std::string excluded =
      tape_.chance(500) ? "" : status.components[tape_.choose(3)].name;  // empty: none
  bool is_ready = true;
  picojson::array shown;
  for (const ComponentView& one : status.components) {
    is_ready = is_ready && (one.ok || one.tolerated || one.name == excluded);
    if (one.ok && !is_verbose) continue;
    const auto since = std::find_if(std::begin(kMoments), std::end(kMoments),
                                    [&](const auto& moment) { return moment.first == one.since.unix_ms; });
    JsonObject part{{"name", picojson::value(one.name)},
                    {"ok", picojson::value(one.ok)},
                    {"reason", picojson::value(one.reason)},
                    {"since", picojson::value(since->second)}};
    if (one.name == excluded) part["excluded"] = picojson::value(true);
    if (one.tolerated) part["tolerated"] = picojson::value(true);
    shown.emplace_back(part);
  }
  const std::string path = "/health/ready?" + std::string(is_verbose ? "verbose&" : "") +
                           (excluded.empty() ? "" : "exclude=" + excluded);
  const char* const word = status.draining ? "draining" : is_ready ? "ready" : "unready";
  expect_json({0, "GET", path, "", "", ""},
              status.draining ? 404
              : is_ready      ? 200
                              : 503,
              {{"status", picojson::value(word)},
               {"node", picojson::value(status.id)},
               {"components", picojson::value(shown)}});
}

JsonObject ApiAnswerTrials::node_json(const NodeView& node) const {
  static constexpr const char* kRooms[] = {"", "none", "low", "unknown", "plenty"};
  static constexpr const char* kLosses[] = {"continues", "no_spare", "stops"};
  const bool was_heard = node.last_contact_ms >= 0;
  return {{"id", picojson::value(node.id)},
          {"address", picojson::value(node.address)},
          {"role", picojson::value(node.role)},
          {"voter", picojson::value(node.voter)},
          {"standing", picojson::value(node.state)},
          {"healthy", picojson::value(node.healthy)},
          {"last_contact_ms", was_heard ? picojson::value(node.last_contact_ms) : picojson::value()},
          {"applied_index", json_integer(node.applied.value)},
          {"lag_entries", json_integer(node.lag_entries)},
          {"version", picojson::value(node.version)},
          {"draining", picojson::value(node.draining)},
          {"log_room", picojson::value(kRooms[static_cast<size_t>(node.room)])},
          {"if_lost", picojson::value(kLosses[static_cast<size_t>(node.if_lost)])}};
}

picojson::value ApiAnswerTrials::nodes_json() const {
  picojson::array nodes;
  for (const NodeView& node : front_->status.nodes) nodes.emplace_back(node_json(node));
  return picojson::value(nodes);
}

bool ApiAnswerTrials::is_degraded() const {
  const Status& status = front_->status;
  bool is_well = status.writes == WriteService::kServed && status.state_bytes < status.state_quota_bytes;
  size_t voters = 0;
  for (const NodeView& node : status.nodes) {
    const bool has_room = node.room == LogSpace::kPlenty || node.room == LogSpace::kUnknown;
    const bool has_arrived = node.state != "learner" && node.state != "joining";
    is_well = is_well && node.healthy && !node.draining && has_room && has_arrived;
    voters += node.voter ? 1 : 0;
  }
  return !is_well || (voters > 1 && status.failure_tolerance == 0);
}

// The cluster's nodes are shown only to users who are logged in.
void ApiAnswerTrials::check_cluster() {
  static constexpr const char* kServices[] = {"served", "no_leader", "no_quorum", "disks_full"};
  const Status& status = front_->status;
  JsonObject known{
      {"degraded", picojson::value(is_degraded())},
      {"cluster_id", status.cluster_id ? picojson::value(status.cluster_id.hex()) : picojson::value()},
      {"leader", text_or_null(status.leader)},
      {"healthy", picojson::value(status.writes == WriteService::kServed)},
      {"writes", picojson::value(kServices[static_cast<size_t>(status.writes)])},
      {"term", json_integer(status.term.value)}};
  if (!status.waits_for.empty()) known["waits_for"] = picojson::value(status.waits_for);
  if (status.needs_admin) known["needs_admin"] = picojson::value(true);
  expect_json({0, "GET", "/api/v1/cluster/status", "", "", ""}, 200, known);
  known["protocol"] = json_integer(status.protocol);
  known["cluster_version"] = json_integer(status.cluster_version);
  if (status.is_version_held) known["upgrade_held"] = picojson::value(true);
  known["state_bytes"] = json_integer(status.state_bytes);
  known["state_quota_bytes"] = json_integer(status.state_quota_bytes);
  known["quorum"] = json_integer(status.quorum);
  known["failure_tolerance"] = json_integer(status.failure_tolerance);
  known["commit_index"] = json_integer(status.commit.value);
  known["applied_index"] = json_integer(status.applied.value);
  if (!status.responses_refused_to.empty())
    known["keyed_writes_refused_to"] = picojson::value(status.responses_refused_to);
  known["nodes"] = nodes_json();
  expect_json(as_admin("GET", "/api/v1/cluster/status"), 200, known);
  expect_json(as_admin("GET", "/api/v1/cluster/nodes"), 200,
              {{"leader", text_or_null(status.leader)},
               {"term", json_integer(status.term.value)},
               {"nodes", nodes_json()}});
}

// What another node said about itself counts for a while.
void ApiAnswerTrials::check_reports() {
  const Now now = front_->now();
  const NodeView& other = front_->status.nodes.back();
  const auto say = [&](int64_t number, Duration ago) {
    front_->server().services().reports.heard(other.id, "{\"said\":" + std::to_string(number) + "}",
                                              now.mono - ago);
  };
  JsonObject wanted = node_json(other);
  wanted["report"] = picojson::value();
  expect_json(as_admin("GET", kOtherNode), 200, wanted);
  say(1, limits::kNodeReportValid + 1ms);
  expect_json(as_admin("GET", kOtherNode), 200, wanted);
  for (const auto& [number, ago] :
       {std::pair{int64_t{2}, limits::kNodeReportValid}, {int64_t{3}, Duration{0}}}) {
    say(number, ago);
    wanted["report"] = picojson::value(JsonObject{{"said", picojson::value(number)}});
    expect_json(as_admin("GET", kOtherNode), 200, wanted);
  }
  expect_problem(at_once(*front_, as_admin("GET", "/api/v1/cluster/nodes/node-7")), 404, "unknown_node",
                 "a node that is not there");
}

// A node may only drain if another one takes new clients, or if an operator insists.
void ApiAnswerTrials::check_drains() {
  const Status& status = front_->status;
  const bool others_serve =
      std::any_of(status.nodes.begin() + 1, status.nodes.end(),
                  [](const NodeView& node) { return node.voter && node.healthy && !node.draining; });
  const picojson::value self(status.id);
  const std::string by = "user " + own_id_;
  front_->drains.clear();
  const Question drain = as_admin("POST", "/api/v1/admin/drain");
  const bool is_possible = others_serve || status.draining;
  const JsonObject drains{
      {"node", self}, {"draining", picojson::value(true)}, {"until", picojson::value("undrain or restart")}};
  if (is_possible) {
    expect_json(drain, 200, drains);
  } else {
    expect_problem(at_once(*front_, drain), 409, "last_node", "draining the last node");
  }
  expect_json(as_admin("POST", "/api/v1/admin/drain?force=1"), 200, drains);
  expect_json(as_admin("POST", "/api/v1/admin/undrain"), 200,
              {{"node", self}, {"draining", picojson::value(false)}});
  std::vector<std::string> wanted{"on " + by, "off " + by};
  if (is_possible) wanted.insert(wanted.begin(), "on " + by);
  if (front_->drains != wanted) fail("an operator's drain, or its end, is not what is done");
  front_->may_drain = false;
  for (const char* path : {"/api/v1/admin/drain?force=1", "/api/v1/admin/undrain"})
    expect_problem(at_once(*front_, as_admin("POST", path)), 409, "stopping", "draining a node that stops");
  front_->may_drain = true;
}

void ApiAnswerTrials::check_redirects() {
  Status& status = front_->status;
  const std::string site = R"({"name":"s","endpoints":[]})";
  for (const char* scheme : {"http://", "https://"}) {
    for (const Question& question : {as_admin("DELETE", std::string(kOneKey) + "?redirect=1"),
                                     as_admin("POST", "/api/v1/sites?redirect=1", site),
                                     as_admin("DELETE", std::string(kOtherNode) + "?force=1&redirect=1"),
                                     as_admin("POST", std::string(kHandover) + "?redirect=1")}) {
      status.leader = "node-9";
      status.leader_address = "node-9.sim:8440";
      const HttpAnswer answer = at_once(*front_, question);
      expect(answer, 307, said(question) + " at a follower");
      const std::string place = text_between(answer.headers, "Location: ", "\r\n");
      if (place != scheme + status.leader_address + question.path)
        fail(said(question) + " is sent to " + place);
      status.leader_address.clear();
      expect_problem(at_once(*front_, question), 503, "no_leader", said(question) + " without a leader");
      status.leader = status.id;
      const std::optional<HttpAnswer> own = front_->ask(question);
      if (own && (own->status == 307 || own->status == 503))
        fail(said(question) + " is sent away by the leader");
    }
    front_->server().services().redirect_scheme = "https://";
  }
}

// Programs that check certificates get the list of those that don't count any more. A new list replaces it.
void ApiAnswerTrials::check_revocations() {
  const Question question{0, "GET", "/pki/ca.crl", "", "", ""};
  for (const char* list : {"", "the first list", "a second list", "", "a third list"}) {
    front_->server().services().revocations = list;
    const HttpAnswer answer = at_once(*front_, question);
    if (std::string_view(list).empty()) {
      expect_problem(answer, 404, "no_revocation_list", "a list that is not there");
      continue;
    }
    expect(answer, 200, "the list of revoked certificates");
    if (answer.body != list) fail("instead of " + std::string(list) + " there is " + answer.body);
    for (const char* line : {"Content-Type: application/pkix-crl", "Cache-Control: public, max-age=300"}) {
      if (answer.headers.find(line) == std::string::npos)
        fail("the list of revoked certificates comes without " + std::string(line));
    }
  }
}

// While a node drains, clients are sent elsewhere with each answer, and afterwards they may stay again.
void ApiAnswerTrials::check_farewell() {
  for (const bool drains : {false, true, false}) {
    front_->server().set_draining(drains);
    const HttpAnswer answer = at_once(*front_, {0, "GET", "/health/live", "", "", ""});
    if ((answer.headers.find("\r\nConnection: close\r\n") != std::string::npos) != drains)
      fail(std::string("a node that ") + (drains ? "drains keeps" : "doesn't drain closes") +
           " a connection");
    if (!drains) continue;
    const std::optional<HttpAnswer> watch =
        front_->ask_caught_up(as_admin("GET", "/api/v1/state/exam/watch"));
    if (!watch) fail("a watch waits for something");
    expect_problem(*watch, 503, "busy", "a watch through a node that drains");
  }
}

// A load balancer says with each write when its certificate ends. Others can't say it for it, or of
// themselves.
void ApiAnswerTrials::check_balancer() {
  struct Saying {
    const char* end;  // YYMMDDhhmmssZ
    const char* method;
    const char* ip;
    double shown;  // afterwards
  };
  constexpr double kFirst = 1'901'188'805;
  constexpr double kSecond = 1'835'481'598;
  constexpr Saying kSayings[] = {
      {"300331120005Z", "GET", "127.0.0.1", 0},         {"300331120005Z", "DELETE", "192.0.2.1", 0},
      {"300331120005Z", "DELETE", "127.0.0.1", kFirst}, {"280229235958Z", "GET", "127.0.0.1", kFirst},
      {"280229235958", "DELETE", "127.0.0.1", kFirst},  {"270229235958Z", "DELETE", "127.0.0.1", kFirst},
      {"281329235958Z", "DELETE", "127.0.0.1", kFirst}, {"280229235958Z", "DELETE", "192.0.2.1", kFirst},
      {"280229235958Z", "DELETE", "127.0.0.1", kSecond}};
  for (const auto& [end, method, ip, shown] : kSayings) {
    front_->client.ip = ip;
    const Question question =
        as_admin(method, kOneKey, "", "X-Patronus-Certificate-End: " + std::string(end) + "\r\n");
    (void)front_->ask(question);
    const HttpAnswer metrics = at_once(*front_, {0, "GET", "/metrics", "", "", ""});
    const std::string told =
        text_between(metrics.body, "\npatronus_balancer_cert_not_after_timestamp_seconds{", "\n");
    const std::string wanted = "balancer=\"127.0.0.1\"} ";
    const bool is_right =
        told.starts_with(wanted) && std::strtod(told.c_str() + wanted.size(), nullptr) == shown;
    if (shown == 0 ? !told.empty() : !is_right)
      fail(said(question) + " from " + ip + " makes the certificate of the load balancer end at " + told);
  }
}

}  // namespace patronus::sim
