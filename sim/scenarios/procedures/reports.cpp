// Trials that compare what nodes report about themselves, each other and the cluster with what the simulator
// knows to be true.
#include <algorithm>
#include <set>
#include <utility>

#include "core/raft/quorum.h"
#include "io/base/json/members.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

using json::array_of;
using json::text_of;

constexpr const char* kStatus = "/api/v1/cluster/status";
constexpr const char* kNodes = "/api/v1/cluster/nodes";

class ReportTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void the_cluster_is_shown_as_it_is();
  void what_is_wrong_is_found();
  void health_checks_tell_the_truth();
  void who_is_left_says_so();
  void the_leader_is_where_nodes_say();

  using Fields = std::vector<std::pair<std::string, std::string>>;
  // Takes one node out in some way, or none.
  void make_trouble();
  // Each of these returns what is wrong; empty if all is true.
  std::string wrong_in(const picojson::value& shown, const Fields& truth) const;
  std::string wrong_status(const Host& asked);
  std::string wrong_nodes(const picojson::value& shown, const Host& asked);
  std::string wrong_node(const picojson::value& shown, const Host& asked);
  std::string wrong_contact(const picojson::value& shown, const Host& one, const Host& asked) const;
  std::string wrong_findings(const Host& asked);
  std::string wrong_health(const Host& asked);
  HttpAnswer ask_without_token(const Host& one, const std::string& path) {
    return ask({one.id(), "GET", path, "", "", ""});
  }

  size_t left() const { return nodes_.size() - (down_ == nullptr ? 0 : 1); }
  size_t majority() const { return quorum::majority(nodes_.size()); }

  const Host* down_ = nullptr;
  const Host* drained_ = nullptr;
  Instant since_;       // when it went down
  Index last_of_down_;  // what it had applied by then
};

}  // namespace

std::vector<Trials::Trial> ReportTrials::all() {
  const auto apart = [this](void (ReportTrials::*trial)()) {
    return [this, trial] { try_apart(calm_profile(1 + tape_.choose(5)), Special{}, trial); };
  };
  return {
      {"the cluster is shown as it is", true, apart(&ReportTrials::the_cluster_is_shown_as_it_is)},
      {"what is wrong is found", true, apart(&ReportTrials::what_is_wrong_is_found)},
      {"health checks tell the truth", true, apart(&ReportTrials::health_checks_tell_the_truth)},
      {"who is left says so", true,
       [this] {
         try_apart(calm_profile(2 + tape_.choose(4)), Special{}, &ReportTrials::who_is_left_says_so);
       }},
      {"the leader is where nodes say", true, apart(&ReportTrials::the_leader_is_where_nodes_say)},
  };
}

std::unique_ptr<Trials> report_trials(Examination& shared) { return std::make_unique<ReportTrials>(shared); }

void ReportTrials::make_trouble() {
  mend();
  const Host& first = *leader();
  const uint32_t what = nodes_.size() < 3 ? 0 : tape_.choose(4);
  if (what == 0) return;
  Host& one = host(one_of(others(first.id())));
  if (what == 1) {
    expect(ask(ask_as_admin(one.id(), "POST", "/api/v1/admin/drain")), 200, "a drain");
    drained_ = &one;
    return;
  }
  last_of_down_ = one.node().store().applied();
  since_ = events_.now();
  one.crash(what == 2);
  down_ = &one;
  for (uint32_t i = tape_.choose(6); i > 0; --i)
    expect_written(ask(put(first.id(), "missed", "x")), "a write");
  pass(tape_.between(1s, 4s));
}

std::string ReportTrials::wrong_in(const picojson::value& shown, const Fields& truth) const {
  for (const auto& [field, value] : truth) {
    if (const std::string told = text_of(shown, field); told != value)
      return field + " is " + told + ", not " + value + ", in " + shown.serialize();
  }
  return {};
}

// How long ago the leader heard a node.
std::string ReportTrials::wrong_contact(const picojson::value& shown, const Host& one,
                                        const Host& asked) const {
  const std::string told = text_of(shown, "last_contact_ms");
  if (&one == &asked || &one == serving())
    return told == "0" ? "" : one.name() + " was heard " + told + " ago";
  const Duration beat = profile_.heartbeat_interval + most_for(4, 4);
  const Duration silence = &one == down_ ? events_.now() - since_ : Duration{0};
  const auto said_ms = std::chrono::milliseconds(number_after(shown.serialize(), "\"last_contact_ms\":"));
  const bool is_true = told != "-" && said_ms + 1ms + beat >= silence && said_ms <= silence + beat;
  return is_true ? "" : one.name() + " was heard " + said(silence) + " ago, not " + told;
}

std::string ReportTrials::wrong_node(const picojson::value& shown, const Host& asked) {
  const std::string id = text_of(shown, "id");
  const auto at =
      std::find_if(nodes_.begin(), nodes_.end(), [&](const Host* one) { return one->name() == id; });
  const Host* first = serving();
  if (at == nodes_.end() || first == nullptr) return "there is no node " + id + ", or no leader";
  const Host& one = **at;
  const bool is_up = &one != down_;
  const size_t rest = left() - (is_up ? 1 : 0);  // if it is lost
  const Index last = first->node().raft().commit();
  const Index applied = is_up ? last : last_of_down_;
  Fields truth{{"address", id + ":8443"},
               {"role", &one == first ? "leader" : "follower"},
               {"voter", "true"},
               {"standing", "voter"},
               {"healthy", is_up ? "true" : "false"},
               {"applied_index", std::to_string(applied.value)},
               {"lag_entries", std::to_string(last.value - applied.value)},
               {"draining", &one == drained_ ? "true" : "false"},
               {"if_lost", rest < majority()    ? "stops"
                           : rest == majority() ? "no_spare"
                                                : "continues"}};
  if (is_up) truth.insert(truth.end(), {{"version", "sim"}, {"log_room", "plenty"}});
  const std::string wrong = wrong_in(shown, truth);
  return wrong.empty() ? wrong_contact(shown, one, asked) : wrong;
}

std::string ReportTrials::wrong_nodes(const picojson::value& shown, const Host& asked) {
  std::set<std::string> names;
  for (const picojson::value& node : array_of(shown, "nodes")) {
    names.insert(text_of(node, "id"));
    if (std::string wrong = wrong_node(node, asked); !wrong.empty()) return wrong;
  }
  return names.size() == nodes_.size() ? "" : "not all nodes are in " + shown.serialize();
}

std::string ReportTrials::wrong_status(const Host& asked) {
  const Host* first = serving();
  if (first == nullptr) return "nobody leads";
  const Raft& raft = first->node().raft();
  const std::string term = std::to_string(raft.term().value);
  const std::string last = std::to_string(raft.commit().value);
  const Fields known_to_all{{"cluster_id", raft.hard_state().cluster_id.hex()},
                            {"leader", first->name()},
                            {"healthy", "true"},
                            {"writes", "served"},
                            {"term", term},
                            {"waits_for", "-"},
                            {"needs_admin", "-"}};
  const picojson::value open = read(ask_without_token(asked, kStatus));
  if (open.contains("nodes")) return "who isn't logged in is shown " + open.serialize();
  const picojson::value status = read(ask(get(asked.id(), kStatus)));
  const picojson::value nodes = read(ask(get(asked.id(), kNodes)));
  for (std::string wrong :
       {wrong_in(open, known_to_all), wrong_in(status, known_to_all),
        wrong_in(status, {{"protocol", std::to_string(protocol::kNewest)},
                          {"quorum", std::to_string(majority())},
                          {"failure_tolerance", std::to_string(left() - majority())},
                          {"commit_index", last},
                          {"applied_index", last},
                          {"keyed_writes_refused_to", "-"}}),
        wrong_nodes(status, asked), wrong_in(nodes, {{"leader", first->name()}, {"term", term}}),
        wrong_nodes(nodes, asked)}) {
    if (!wrong.empty()) return asked.name() + " is wrong: " + wrong;
  }
  return {};
}

void ReportTrials::the_cluster_is_shown_as_it_is() {
  make_trouble();
  for (const Host* asked : nodes_) {
    if (asked == down_) continue;
    expect_truth([&] { return wrong_status(*asked); });
    const Host& one = host(any());
    const std::string path = std::string(kNodes) + "/" + one.name();
    expect_truth([&]() -> std::string {
      const picojson::value shown = read(ask(get(asked->id(), path)));
      if (std::string wrong = wrong_node(shown, *asked); !wrong.empty()) return wrong;
      if (&one == down_) return {};  // its last report counts for a while
      std::set<std::string> parts;
      for (const picojson::value& part : array_of(shown.get("report"), "components")) {
        if (text_of(part, "ok") == "true") parts.insert(text_of(part, "name"));
      }
      const std::set<std::string> all{"clients", "clock", "keys", "leader", "replication", "vote", "wal"};
      return parts == all ? "" : "not all parts are well in " + shown.serialize();
    });
    expect_problem(ask(get(asked->id(), std::string(kNodes) + "/nobody")), 404, "unknown_node",
                   "a node that isn't there");
  }
}

std::string ReportTrials::wrong_findings(const Host& asked) {
  std::set<std::string> truth;
  if (nodes_.size() == 1) truth.insert("ok one_voter -");
  if (nodes_.size() % 2 == 0) truth.insert("ok even_voters -");
  if (nodes_.size() > 1 && left() == majority()) truth.insert("warning no_spare -");
  if (down_ != nullptr) truth.insert("warning silent " + down_->name());
  if (drained_ != nullptr) truth.insert("warning drains " + drained_->name());
  const picojson::value shown = read(ask(get(asked.id(), "/api/v1/cluster/findings")));
  std::set<std::string> found;
  bool was_advice = false;
  for (const picojson::value& one : array_of(shown, "findings")) {
    const std::string severity = text_of(one, "severity");
    // These follow from earlier trials and faults, and not from the trouble that this one has made.
    const std::string code = text_of(one, "code");
    if (code != "writes_refused" && code != "old_token" && code != "slow_writes" && code != "leader_timeouts")
      found.insert(severity + " " + code + " " + text_of(one, "node"));
    if (was_advice && severity != "ok") return "the most serious is not first in " + shown.serialize();
    was_advice = severity == "ok";
    const std::string command = text_of(one, "command");
    const bool is_command = command.starts_with("patronusctl ") && text_of(one, "remedy").ends_with(command);
    if (command != "-" && !is_command) return "the remedy does not end with the command: " + one.serialize();
  }
  if (found == truth) return {};
  std::string wanted;
  for (const std::string& one : truth) wanted += one + "; ";
  return asked.name() + " should find " + wanted + "and finds " + shown.serialize();
}

void ReportTrials::what_is_wrong_is_found() {
  make_trouble();
  for (const Host* asked : nodes_) {
    if (asked != down_) expect_truth([&] { return wrong_findings(*asked); });
  }
}

std::string ReportTrials::wrong_health(const Host& asked) {
  const Host* first = serving();
  if (first == nullptr) return "nobody leads";
  const bool leads = first == &asked;
  const bool drains = drained_ == &asked;
  const int ready = drains ? 404 : 200;
  const std::string term = std::to_string(first->node().raft().term().value);
  const Fields health{{"status", drains ? "draining" : "ok"},
                      {"node", asked.name()},
                      {"role", leads ? "leader" : "follower"},
                      {"leader", first->name()},
                      {"term", term},
                      {"version", "sim"}};
  for (const auto& [path, status, truth] :
       {std::tuple{std::string("/health"), 200, health},
        {"/health/live", 200, {{"status", "live"}, {"node", asked.name()}}},
        {"/health/leader",
         leads ? 200 : 503,
         {{"is_leader", leads ? "true" : "false"}, {"leader", first->name()}}},
        {"/health/ready", ready, {{"status", drains ? "draining" : "ready"}, {"node", asked.name()}}},
        {"/health/ready?verbose&exclude=wal", ready, {{"status", drains ? "draining" : "ready"}}},
        {"/health/ready?exclude=nothing", 400, {{"code", "bad_parameter"}}}}) {
    const HttpAnswer answer = ask_without_token(asked, path);
    const picojson::value shown = read(answer);
    const std::string wrong = wrong_in(shown, truth);
    if (answer.status != status || !wrong.empty())
      return asked.name() + " answers " + path + " with " + std::to_string(answer.status) + " " + answer.body;
    const bool is_verbose = path.find("verbose") != std::string::npos;
    if (array_of(shown, "components").size() != (is_verbose ? 7 : 0))
      return "all is well, and " + asked.name() + " shows " + answer.body;
  }
  return {};
}

void ReportTrials::health_checks_tell_the_truth() {
  make_trouble();
  for (const Host* asked : nodes_) {
    if (asked != down_) expect_truth([&] { return wrong_health(*asked); });
  }
}

// With too few nodes writes fail at once. Requests for the cluster's status are still answered.
void ReportTrials::who_is_left_says_so() {
  mend();
  std::vector<HostId> up;
  for (const Host* one : nodes_) up.push_back(one->id());
  while (up.size() >= majority()) {
    const HostId lost = one_of(up);
    std::erase(up, lost);
    host(lost).crash(tape_.chance(500));
  }
  pass(6 * profile_.election_timeout + 1s);
  for (const HostId id : up) {
    const Host& one = host(id);
    const Instant since = events_.now();
    expect(ask(put(id, "nobody", "x")), 503, "a write without a majority");
    if (const Duration took = events_.now() - since; took > most_for(6, 2))
      fail("that there is no leader is said only after " + said(took));
    const picojson::value status = read(ask(get(id, kStatus)));
    const std::string wrong = wrong_in(
        status, {{"leader", "-"}, {"healthy", "false"}, {"writes", "no_leader"}, {"failure_tolerance", "0"}});
    if (!wrong.empty()) fail(one.name() + " has no majority, and " + wrong);
    expect(ask(get(id, "/api/v1/cluster/history")), 200, "the history without a majority");
    const HttpAnswer found = ask(get(id, "/api/v1/cluster/findings"));
    if (found.body.find(R"("severity":"critical","code":"no_quorum")") == std::string::npos)
      fail(one.name() + " does not find that there is no majority: " + found.body);
    for (const auto& [path, health] :
         {std::pair{"/health", 200}, {"/health/live", 200}, {"/health/ready", 503}, {"/health/leader", 503}})
      expect(ask_without_token(one, path), health, std::string(path) + " without a majority");
  }
  mend();
  for (const Host* one : nodes_)
    expect_written(ask(put(one->id(), "again", "x")), "a write, now that all are back");
}

void ReportTrials::the_leader_is_where_nodes_say() {
  mend();
  const Host& first = *leader();
  const std::string path = "/api/v1/state/exam/elsewhere?redirect=1";
  for (const Host* one : nodes_) {
    const HttpAnswer answer = ask(ask_as_admin(one->id(), "PUT", path, "x"));
    if (one == &first) {
      expect_written(answer, "a write at the leader");
      continue;
    }
    expect(answer, 307, "a write that wants to be redirected");
    const std::string place = text_between(answer.headers, "Location: ", "\r\n");
    if (place != "http://" + first.name() + ":8443" + path)
      fail(one->name() + " sends a client to " + place + ", and " + first.name() + " leads");
  }
}

}  // namespace patronus::sim
