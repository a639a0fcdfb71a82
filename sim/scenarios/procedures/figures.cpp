// Trials that compare the metrics of leader and followers, and the history of leaders, with what the
// simulator knows to be true.
#include <array>
#include <cmath>
#include <cstdlib>
#include <utility>

#include "core/base/protocol.h"
#include "core/raft/quorum.h"
#include "io/base/json/members.h"
#include "io/base/time_text.h"
#include "sim/scenarios/procedures/leading.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

using json::array_of;
using json::text_of;

double in_seconds(Duration time) { return static_cast<double>(time.count()) / 1e9; }

class FigureTrials final : public LeadingTrials {
 public:
  using LeadingTrials::LeadingTrials;
  std::vector<Trial> all() override;

 private:
  void metrics_show_the_truth();
  void metrics_count_what_happens();
  void the_history_of_leaders_is_true();

  // A node's metrics, and how many bytes it had written to its log by then.
  struct Figures {
    std::string text;
    Instant when;
    uint64_t log_bytes = 0;

    // NaN if it is not there, or not known.
    double of(const std::string& name) const {
      const std::string line = "\n" + name + " ";
      const size_t at = text.find(line);
      return at == std::string::npos ? std::nan("") : std::strtod(text.c_str() + at + line.size(), nullptr);
    }
  };
  Figures figures_of(const Host& one);
  std::string wrong_figures(const Host& one);
  void expect_growth(const Figures& from, const Figures& to, const std::string& name, double least,
                     double most) const;
  std::string wrong_history(const Host& asked);
};

}  // namespace

std::vector<Trials::Trial> FigureTrials::all() {
  const auto apart = [this](uint32_t least, void (FigureTrials::*trial)()) {
    return
        [this, least, trial] { try_apart(calm_profile(least + tape_.choose(6 - least)), Special{}, trial); };
  };
  return {
      {"metrics show the truth", true, apart(1, &FigureTrials::metrics_show_the_truth)},
      {"metrics count what happens", true, apart(2, &FigureTrials::metrics_count_what_happens)},
      {"the history of leaders is true", true, apart(2, &FigureTrials::the_history_of_leaders_is_true)},
  };
}

std::unique_ptr<Trials> figure_trials(Examination& shared) { return std::make_unique<FigureTrials>(shared); }

FigureTrials::Figures FigureTrials::figures_of(const Host& one) {
  while (true) {
    const uint64_t before = one.log_bytes();
    const HttpAnswer answer = ask({one.id(), "GET", "/metrics", "", "", ""});
    expect(answer, 200, "metrics");
    if (one.log_bytes() == before) return {answer.body, events_.now(), before};
  }
}

std::string FigureTrials::wrong_figures(const Host& one) {
  const Figures shown = figures_of(one);
  const Node& node = one.node();
  const Raft& raft = node.raft();
  const Store& store = node.store();
  const auto number = [](auto value) { return static_cast<double>(value); };
  std::vector<std::pair<std::string, double>> truth{
      {"cluster_nodes_total", number(nodes_.size())},
      {"cluster_nodes_healthy", number(nodes_.size())},
      {"cluster_is_leader", serving() == &one ? 1 : 0},
      {"cluster_current_term", number(raft.term().value)},
      {"cluster_state_size_bytes", number(store.bytes())},
      {"cluster_elections_total", number(store.history().total)},
      {"patronus_writes_served", 1},
      {"patronus_failure_tolerance", number(quorum::failure_tolerance(nodes_.size()))},
      {"patronus_has_leader", 1},
      {"patronus_ready", 1},
      {"patronus_commit_index", number(raft.commit().value)},
      {"patronus_applied_index", number(store.applied().value)},
      {"patronus_log_bytes", number(raft.log().stored_bytes())},
      {"patronus_log_first_index", number(raft.log().stored_base().value + 1)},
      {"patronus_checkpoint_applied_index", number(node.checkpoint_applied().value)},
      {"patronus_sessions_active", number(store.accounts().session_count())},
      {"patronus_state_keys", number(store.keys())},
      {"patronus_idempotency_responses", number(store.responses().count())},
      {"patronus_idempotency_bytes", number(store.responses().bytes())},
      {"patronus_http_connections", 1},
      {"patronus_http_disconnected_total", 0},
      {"patronus_protocol_version", number(protocol::kNewest)},
      {"patronus_disk_full", 0},
      {"patronus_elections_started_total", number(raft.counters().elections_started)},
      {"patronus_checkpoint_damage_total", 0},
      {R"(patronus_build_info{version="sim",node=")" + one.name() + "\"}", 1}};
  for (const char* part : {"clients", "clock", "keys", "leader", "replication", "vote", "wal"})
    truth.emplace_back(std::string("patronus_component_ok{component=\"") + part + "\"}", 1);
  for (const HostId other : others(one.id()))
    truth.emplace_back("patronus_peer_lag_entries{peer=\"" + host(other).name() + "\"}", 0);
  for (const auto& [name, value] : truth) {
    if (shown.of(name) != value)
      return one.name() + " has " + name + " " + std::to_string(shown.of(name)) + ", not " +
             std::to_string(value);
  }
  return {};
}

void FigureTrials::metrics_show_the_truth() {
  mend();
  for (uint32_t i = 1 + tape_.choose(4); i > 0; --i) {
    const std::string name = std::to_string(++users_);
    expect_written(ask(put(any(), "counted" + name, "x", "Idempotency-Key: counted" + name + "\r\n")),
                   "a write");
    (void)log_in(any(), make_user(any(), "viewer"));
  }
  for (const Host* one : nodes_) expect_truth([&] { return wrong_figures(*one); });
}

void FigureTrials::expect_growth(const Figures& from, const Figures& to, const std::string& name,
                                 double least, double most) const {
  const double before = from.of(name);
  const double grown = to.of(name) - (std::isnan(before) ? 0 : before);
  if (grown >= least && grown <= most) return;
  fail(name + " has grown by " + std::to_string(grown) + ", which must be from " + std::to_string(least) +
       " to " + std::to_string(most));
}

void FigureTrials::metrics_count_what_happens() {
  mend();
  const Host& one = host(any());
  const bool leads = &one == leader();
  const Figures before = figures_of(one);
  const Instant since = events_.now();
  (void)make_user(one.id(), "viewer");
  const Duration took = events_.now() - since;
  pass(12 * profile_.heartbeat_interval);
  const Figures after = figures_of(one);

  // The client also counts the way to the node and back.
  const std::string made = R"({route="/api/v1/users",method="POST",code="201"})";
  const std::string requests = "patronus_http_request_duration_seconds";
  expect_growth(before, after, requests + "_count" + made, 1, 1);
  expect_growth(before, after, requests + "_sum" + made, in_seconds(took - 4 * profile_.latency_max - 1ms),
                in_seconds(took));
  const std::string syncs = "patronus_wal_fsync_duration_seconds";
  const double count = after.of(syncs + "_count") - before.of(syncs + "_count");
  if (count < 1) fail("a user is made without a write to the log");
  expect_growth(before, after, syncs + "_sum", count * in_seconds(profile_.sync_min) * 0.999,
                count * in_seconds(profile_.sync_max) * 1.001);
  const auto bytes = static_cast<double>(after.log_bytes - before.log_bytes);
  expect_growth(before, after, "patronus_wal_written_bytes_total", bytes, bytes);
  expect_growth(before, after, "cluster_state_replications_total", 1, 50);

  // Reads need a few more heartbeats.
  const double beats = in_seconds(after.when - before.when) / in_seconds(profile_.heartbeat_interval);
  const auto peers = static_cast<double>(nodes_.size() - 1);
  const double sent = leads ? peers : 0;
  const double received = leads ? 0 : 1;
  expect_growth(before, after, "cluster_heartbeats_sent_total", sent * (0.8 * beats - 2),
                sent * (beats + 30));
  expect_growth(before, after, "cluster_heartbeats_received_total", received * (0.8 * beats - 2),
                received * (beats + 30));

  const HostId next = one_of(others(leader()->id()));
  have_lead(host(next));
  expect_truth([&]() -> std::string {
    const Figures now = figures_of(one);
    for (const char* name : {"cluster_elections_total", "cluster_failovers_total"}) {
      if (now.of(name) != after.of(name) + 1)
        return std::string(name) + " goes from " + std::to_string(after.of(name)) + " to " +
               std::to_string(now.of(name)) + " when another node leads";
    }
    return {};
  });
}

std::string FigureTrials::wrong_history(const Host& asked) {
  static constexpr std::array<const char*, 7> kCauses{"",         "start", "timeout", "crash",
                                                      "transfer", "drain", "forced"};
  const History truth = leader()->node().store().history();
  const HttpAnswer answer = ask(get(asked.id(), "/api/v1/cluster/history"));
  const picojson::value shown = read(answer);
  const picojson::array& changes = array_of(shown, "changes");
  if (changes.size() != truth.changes.size() || text_of(shown, "total") != std::to_string(truth.total))
    return "there were " + std::to_string(truth.total) + " leaders, and the history is " + answer.body;
  for (size_t i = 0; i < changes.size(); ++i) {
    const LeaderChange& change = truth.changes[i];
    const bool is_true = text_of(changes[i], "index") == std::to_string(change.index.value) &&
                         text_of(changes[i], "term") == std::to_string(change.term.value) &&
                         text_of(changes[i], "leader") == change.leader &&
                         text_of(changes[i], "cause") == kCauses.at(static_cast<size_t>(change.cause)) &&
                         parse_time(text_of(changes[i], "time")) == change.stamp.wall_ms;
    if (!is_true) return "change " + std::to_string(i) + " is wrong in " + answer.body;
  }
  return {};
}

void FigureTrials::the_history_of_leaders_is_true() {
  // All clocks are right here.
  const auto wall_ms = [&] { return kEpochMs + in_ms(events_.now() - Instant{}); };
  for (uint32_t i = 1 + tape_.choose(3); i > 0; --i) {
    mend();
    const int64_t before = wall_ms();
    const Host& next = host(one_of(others(leader()->id())));
    have_lead(next);
    const int64_t after = wall_ms();
    expect_truth([&]() -> std::string {
      const picojson::value shown = read(ask(get(next.id(), "/api/v1/cluster/history")));
      const picojson::array& changes = array_of(shown, "changes");
      if (changes.empty()) return "the history is empty";
      const int64_t when = parse_time(text_of(changes.front(), "time")).value_or(0);
      const bool is_true = text_of(changes.front(), "leader") == next.name() &&
                           text_of(changes.front(), "cause") == "forced" && when >= before - 100 &&
                           when <= after + 100;
      return is_true ? ""
                     : next.name() + " was made to lead, and the history begins with " +
                           changes.front().serialize();
    });
  }
  for (const Host* one : nodes_) expect_truth([&] { return wrong_history(*one); });
}

}  // namespace patronus::sim
