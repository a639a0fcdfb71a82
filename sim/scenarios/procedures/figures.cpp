// Trials that compare metrics, the history of leaders, and what nodes say about their off-site copies with
// what the simulator knows to be true.
#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "core/base/protocol.h"
#include "core/raft/quorum.h"
#include "io/backup/limits.h"
#include "io/base/time_text.h"
#include "io/config/limits.h"
#include "io/json/members.h"
#include "io/limits.h"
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
  void copies_off_site_are_judged();
  void checkpoints_keep_nobody_waiting();
  void a_shortage_of_files_is_shown();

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
  backup::Report draw_report(const Host& one);
  void expect_judgement(const Host& one, const backup::Report& report);
  void expect_requests(const Host& one, const backup::Report& report);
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
      {"a shortage of files is shown", true, apart(1, &FigureTrials::a_shortage_of_files_is_shown)},
      {"checkpoints keep nobody waiting", true,
       [this] {
         Profile profile = calm_profile(3);
         profile.checkpoint_pace = {.interval = tape_.between(limits::kCheckpointIntervalMin, 800ms)};
         try_apart(profile, Special{}, &FigureTrials::checkpoints_keep_nobody_waiting);
       }},
      {"copies off site are judged", true, apart(1, &FigureTrials::copies_off_site_are_judged)},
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
      {"patronus_log_bytes", number(raft.log().bytes())},
      {"patronus_log_first_index", number(raft.log().base_index().value + 1)},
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

backup::Report FigureTrials::draw_report(const Host& one) {
  // Just before or after what is still well.
  const auto about = [this](Duration limit) {
    return in_ms(limit) + (tape_.chance(300) ? 1'000 : -1'000 - static_cast<int64_t>(tape_.choose(10'000)));
  };
  const int64_t now = one.clock().wall.unix_ms;
  backup::Report report;
  report.node = one.name();
  report.cluster = one.node().raft().hard_state().cluster_id.hex();
  report.at_ms = now - about(limits::kBackupReportStale);
  report.runs = tape_.chance(800);
  report.shadow = {17 + tape_.choose(500), tape_.choose(90'000)};
  report.now_done = 3 + tape_.choose(9);
  report.verify_done = 13 + tape_.choose(9);
  for (uint32_t i = 1 + tape_.choose(3); i > 0; --i) {
    backup::TargetReport target;
    target.name = "target" + std::to_string(i);
    target.url = "file:///copies/" + std::to_string(i);
    target.generation = "generation" + std::to_string(i);
    target.replica = {report.shadow.index - tape_.choose(17), tape_.choose(90'000)};
    target.covered_ms = tape_.chance(100) ? 0 : now - about(limits::kBackupLagMax);
    target.state_revision = 5 + tape_.choose(100);
    target.state_ms = now - 7'000 - static_cast<int64_t>(tape_.choose(90'000));
    if (tape_.chance(100)) target.state_fault = "no room";
    report.targets.push_back(target);
  }
  return report;
}

void FigureTrials::expect_judgement(const Host& one, const backup::Report& report) {
  const picojson::value status = read(ask(get(one.id(), "/api/v1/backup/status")));
  const Figures figures = figures_of(one);
  const int64_t now = one.clock().wall.unix_ms;
  const auto demand = [&](bool holds, const std::string& what) {
    if (!holds) fail(what + " is wrong in " + status.serialize());
  };
  const auto is_now = [](double shown, int64_t truth) {
    return std::abs(shown - static_cast<double>(truth)) < 500;
  };
  bool is_well = true;
  int64_t covered = now;
  const picojson::array& targets = array_of(status, "targets");
  demand(targets.size() == report.targets.size(), "the number of targets");
  for (size_t i = 0; i < targets.size(); ++i) {
    const backup::TargetReport& truth = report.targets[i];
    const picojson::value& shown = targets[i];
    std::array<char, 40> position{};
    std::snprintf(position.data(), position.size(), "%08llx:%llu",
                  static_cast<unsigned long long>(truth.replica->index),
                  static_cast<unsigned long long>(truth.replica->offset));
    const std::string lag = text_of(shown, "lag_ms");
    demand(text_of(shown, "name") == truth.name && text_of(shown, "url") == truth.url, "the target's name");
    demand(text_of(shown, "generation") == truth.generation, "the generation");
    demand(text_of(shown, "position") == position.data(), "the position");
    demand(truth.covered_ms == 0 ? lag == "-" : is_now(std::atof(lag.c_str()), now - truth.covered_ms),
           "the lag");
    demand(parse_time(text_of(shown, "last_success")).value_or(0) == truth.covered_ms, "the last success");
    demand(text_of(shown, "state_revision") == std::to_string(truth.state_revision), "the state's revision");
    demand(parse_time(text_of(shown, "state_at")) == truth.state_ms, "the state's time");
    demand(text_of(shown, "state_problem") == (truth.state_fault.empty() ? "-" : truth.state_fault),
           "the problem");
    is_well = is_well && truth.state_fault.empty() && now - truth.covered_ms <= in_ms(limits::kBackupLagMax);
    covered = std::min(covered, truth.covered_ms);
  }
  const bool works = report.runs && now - report.at_ms <= in_ms(limits::kBackupReportStale);
  demand((text_of(status, "problem") == "-") == works, "whether the backup runs");
  demand((text_of(status, "warning") == "-") == is_well, "whether the copies are well");
  demand(parse_time(text_of(status, "reported_at")) == report.at_ms, "the time of the report");
  demand(text_of(status.get("now"), "request") == std::to_string(report.now_done), "the last request");
  demand(text_of(status.get("verify"), "request") == std::to_string(report.verify_done),
         "the last verification");
  demand(figures.of("patronus_backup_ok") == (works && is_well ? 1 : 0), "the metric patronus_backup_ok");
  if (covered == 0) return;
  demand(is_now(1'000 * figures.of("patronus_backup_lag_seconds"), now - covered), "the metric of the lag");
  demand(is_now(1'000 * figures.of("patronus_backup_last_success_timestamp_seconds"), covered),
         "the metric of the last success");
}

// An administrator wants a copy of everything now, or wants the copies to be verified.
void FigureTrials::expect_requests(const Host& one, const backup::Report& report) {
  const bool is_heard = one.clock().wall.unix_ms - report.at_ms <= in_ms(limits::kBackupReportStale);
  const backup::Requests before = one.asked_of_backup();
  const Index applied = one.node().store().applied();
  for (const bool copies : {true, false}) {
    const HttpAnswer answer =
        ask(ask_as_admin(one.id(), "POST", copies ? "/api/v1/backup/now" : "/api/v1/backup/verify"));
    if (!is_heard) {
      expect_problem(answer, 503, "backup_not_running", "a request that nobody hears");
      continue;
    }
    expect(answer, 202, "a request to the backup");
    const backup::Requests& asked = one.asked_of_backup();
    const uint64_t number = copies ? asked.now : asked.verify;
    if (number != number_after(answer.body, "\"request\":") ||
        number <=
            (copies ? std::max(before.now, report.now_done) : std::max(before.verify, report.verify_done)))
      fail("the backup is asked for request " + std::to_string(number) + ", and the answer is " +
           answer.body);
    if (asked.now_revision < applied.value) fail("a copy of everything may lack what was written before");
    const auto is_ready = [&] { return one.node().checkpoint_applied() >= applied; };
    if (!within(5s, is_ready)) fail("a copy of everything waits for a checkpoint");
  }
}

void FigureTrials::copies_off_site_are_judged() {
  mend();
  for (int i = 0; i < 5; ++i) {
    Host& one = host(any());
    expect_written(ask(put(one.id(), "shipped", std::to_string(i))), "a write");
    const backup::Report report = draw_report(one);
    one.report_backup(report);
    expect_judgement(one, report);
    expect_requests(one, report);
    const std::string finding = R"("code":"backup","node":")" + one.name() + "\"";
    expect_truth([&]() -> std::string {
      const bool is_well = figures_of(one).of("patronus_backup_ok") == 1;
      const HttpAnswer found = ask(get(any(), "/api/v1/cluster/findings"));
      const bool is_found = found.body.find(finding) != std::string::npos;
      return is_found != is_well ? ""
                                 : "copies are " + std::string(is_well ? "" : "not ") + "well: " + found.body;
    });
  }
}

// Each takes as long as its write. A node that stops waits only for the one that is under way.
void FigureTrials::checkpoints_keep_nobody_waiting() {
  mend();
  Host& one = host(one_of(others(leader()->id())));
  for (uint32_t left = 4 + tape_.choose(4); left > 0; --left) {
    expect_written(ask(put(any(), "copied", std::to_string(left))), "a write");
    pass(profile_.checkpoint_pace.interval + most_for(2, 4));
  }
  const uint64_t least = one.checkpoints();
  const Figures shown = figures_of(one);
  const uint64_t most = one.checkpoints();
  const std::string name = "patronus_checkpoint_duration_seconds";
  const double count = shown.of(name + "_count");
  const double sum = shown.of(name + "_sum");
  if (one.boots() != 1) throw GiveUp{};  // its figures begin anew
  if (!(count >= static_cast<double>(least) && count <= static_cast<double>(most)))
    fail(one.name() + " counts " + std::to_string(count) + " checkpoints, not " + std::to_string(least));
  if (!(sum >= 0.999 * count * in_seconds(profile_.sync_min) &&
        sum <= count * in_seconds(4 * profile_.sync_max + 1ms)))
    fail(std::to_string(least) + " checkpoints of " + one.name() + " took " + std::to_string(sum) +
         " seconds by its metrics, and a write takes at most " + said(profile_.sync_max));
  one.drain(Duration{0}, [] {});
  if (!within(1s, [&] { return !one.is_up(); }))
    fail(one.name() + " does not stop within a second, and nobody needs it");
  mend();
}

// The status says that only few are left. Load balancers still send clients.
void FigureTrials::a_shortage_of_files_is_shown() {
  mend();
  Host& one = host(any());
  // It comes and goes, also because the limit is lifted.
  for (size_t i = 0; i < 6; ++i) {
    const bool is_limited = i != 3;
    const size_t left = limits::kDescriptorsSpare - 1 + (i == 3 ? 0 : i % 2);
    const bool is_short = is_limited && left < limits::kDescriptorsSpare;
    ProcessFigures truth;
    truth.cpu_seconds = 1 + tape_.choose(5'000);
    truth.resident_bytes = 6'000 + tape_.choose(90'000);
    truth.open_fds = 100 + tape_.choose(5'000);
    truth.max_fds = is_limited ? truth.open_fds + static_cast<double>(left) : 0;
    truth.start_time_seconds = 200'000 + tape_.choose(90'000);
    one.note_process(truth);
    const Figures shown = figures_of(one);
    for (const auto& [name, value] : {std::pair{"process_cpu_seconds_total", truth.cpu_seconds},
                                      {"process_resident_memory_bytes", truth.resident_bytes},
                                      {"process_open_fds", truth.open_fds},
                                      {"process_max_fds", truth.max_fds},
                                      {"process_start_time_seconds", truth.start_time_seconds}}) {
      if (shown.of(name) != value)
        fail(std::string(name) + " is " + std::to_string(shown.of(name)) + ", not " + std::to_string(value));
    }
    const HttpAnswer health = ask({one.id(), "GET", "/health/ready?verbose", "", "", ""});
    expect(health, 200, "the health of a node that has many files open");
    const std::string part = std::string(R"("name":"clients","ok":)") + (is_short ? "false" : "true");
    if (health.body.find(part) == std::string::npos)
      fail(std::to_string(left) + " more files may be open, and the health is " + health.body);
  }
}

}  // namespace patronus::sim
