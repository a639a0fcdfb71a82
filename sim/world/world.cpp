#include "sim/world/world.h"

#include <utility>

#include "core/base/assert.h"
#include "io/base/unicode.h"
#include "sim/world/violation.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

[[noreturn]] void throw_violation(const char* expression, const char* reason, const char* file, int line) {
  const std::string path = file;
  throw Violation("assertion", std::string(reason) + " (" + expression + ", " +
                                   path.substr(path.rfind('/') + 1) + ":" + std::to_string(line) + ")");
}

}  // namespace

World::World(Tape& tape, const Profile& profile, bool keep_trace)
    : whole_tape_(tape),
      tape_(tape.track("world")),
      troubles_(tape.track("troubles")),
      trace_(keep_trace),
      profile_(profile),
      rare_(profile_, tape),
      low_ceilings_(profile_.ceilings),
      network_(events_, tape, profile_, *this),
      lines_(profile_, events_, tape, [this]() -> const Tables& { return checkers_.tables(); }),
      operator_(profile_, events_, tape, network_, trace_,
                [this](uint64_t term) { return checkers_.leader_of(Term{term}); }),
      restorer_(profile_, events_, tape, network_, trace_,
                [this](uint64_t revision) { return checkers_.was_restored_at(revision); }),
      auditor_(profile_),
      generator_(profile_, events_, tape, network_, trace_, auditor_.model()),
      joiner_(profile_, events_, tape, network_, trace_),
      courier_(profile_, events_, tape, network_, trace_),
      examiner_(profile_, events_, tape, network_, trace_,
                {[this] { return wanted_hosts(); }, [this] { wait_until_ready(wanted_hosts()); }}),
      checkers_(hosts_, events_, profile_.responses,
                [this](const Entry& entry, const Applied& applied, const Store& state) {
                  auditor_.after_commit(entry, applied, state, checkers_.state(), events_.now());
                  history_of_events_.after_commit(state);
                  if (!workers_.empty()) work_.after_commit(entry, applied, state.kv());
                }),
      locks_(profile_, [this]() -> const Keys& { return checkers_.keys(); }),
      changes_(profile_, hosts_),
      stamps_(profile_, hosts_),
      readiness_(profile_, hosts_),
      memory_(profile_),
      calm_(profile_, hosts_, network_, checkers_, courier_) {
  if (profile_.archive.is_on) archive_.emplace(profile_, events_, tape, hosts_);
  for (HostId id = 0; id < profile_.nodes + profile_.extras; ++id) {
    hosts_.push_back(std::make_unique<Host>(
        id, profile_, events_, tape, network_, trace_,
        [this](const Host& host) {
          const Raft& raft = host.node().raft();
          trace_.fold(static_cast<uint64_t>(events_.now().ns) * 31 + host.id(),
                      raft.term().value * 4 + raft.role().index(),
                      raft.log().last_index().value * 65'537 + raft.commit().value);
          if (trace_.keeps()) record(host);
          if (onlooker_) onlooker_(hosts_);
          if (profile_.loses) losses_.after_step(host);
          if (is_losing_) return;
          checkers_.after_step(host);
          if (archive_) archive_->after_step(host);
          locks_.after_step(host, events_.now());
          changes_.after_step(host);
          stamps_.after_step(host, events_.now());
          memory_.after_step(host);
          states_.after_step(host);
          readiness_.after_step(host, events_.now(),
                                network_.is_calm_since(events_.now() - 4 * profile_.election_timeout));
          if (profile_.strike_elections) strike_election(host);
          if (profile_.strike_commits) strike_commit(host);
          if (profile_.ask_new_leaders) ask_new_leader(host);
        },
        [this] { return checkers_.committed() > 0; },
        [this](const Host& host) {
          if (is_losing_) return;
          checkers_.after_removal(host);
          count("removed");
        },
        snapshot_terms_));
    hosts_.back()->use_lines(lines_);
    if (archive_) hosts_.back()->use_archive(archive_->target());
    hosts_.back()->set_on_write(
        [this](const Node& node, const ClientWrite& write) { auditor_.before_write(node, write); });
    if (trace_.keeps()) hosts_.back()->set_on_down([this](const Host& host) { record_down(host); });
  }
  for (HostId id = 0; id < profile_.clients + profile_.nodes + profile_.extras; ++id) {
    clients_.push_back(std::make_unique<Client>(kFirstClient + id, profile_, events_, tape, network_, trace_,
                                                history_, next_value_, [this](const Op& op) {
                                                  trace_.fold(static_cast<uint64_t>(events_.now().ns),
                                                              op.value, static_cast<uint64_t>(op.end));
                                                  checkers_.after_answer(op);
                                                }));
  }
  for (uint32_t i = 0; i < profile_.users; ++i) {
    users_.push_back(std::make_unique<SessionClient>(i, profile_, events_, tape, network_, trace_,
                                                     [this] { return setup_token(); }));
  }
  for (uint32_t i = 0; i < profile_.lockers; ++i)
    lockers_.push_back(std::make_unique<Locker>(i, profile_, events_, tape, network_, trace_, locks_));
  for (uint32_t i = 0; i < kWatchers; ++i)
    watchers_.push_back(std::make_unique<Watcher>(i, profile_, events_, tape, network_, trace_,
                                                  auditor_.model(), generator_));
  for (uint32_t i = 0; profile_.workers && i < kWorkers; ++i)
    workers_.push_back(
        std::make_unique<Worker>(i, profile_, events_, tape, network_, trace_, generator_, work_));
  if (profile_.caches) {
    cacher_.emplace(profile_, events_, tape, network_, trace_, generator_, hosts_,
                    Cacher::Truth{checkers_.keys(), [this] { return checkers_.committed(); }});
  }
  history_.reserve(4096);
}

// Records the host's role if it has changed.
void World::record(const Host& host) {
  const Raft& raft = host.node().raft();
  Activity activity = host.is_frozen() ? Activity::kFrozen : Activity::kFollower;
  if (activity == Activity::kFollower && raft.is_leader()) activity = Activity::kLeader;
  if (activity == Activity::kFollower && std::holds_alternative<Candidate>(raft.role()))
    activity = Activity::kCandidate;
  const std::pair now{activity, raft.term().value};
  const auto at = recorded_.find(host.id());
  if (at == recorded_.end() || at->second != now) {
    recorded_[host.id()] = now;
    trace_.recording().changes.push_back({host.id(), events_.now(), activity, raft.term().value});
  }
  uint64_t& commit = recorded_commit_[host.id()];
  if (raft.commit().value > commit) {
    commit = raft.commit().value;
    trace_.recording().commits.push_back({host.id(), events_.now(), commit});
  }
}

void World::record_down(const Host& host) {
  recorded_.erase(host.id());
  recorded_commit_.erase(host.id());
  trace_.recording().changes.push_back({host.id(), events_.now(), Activity::kDown, 0});
}

void World::start_nodes() {
  if (trace_.keeps()) network_.record(&trace_.recording());
  for (auto& host : hosts_) {
    Host* one = host.get();
    if (profile_.clock_skew) one->set_wall_skew(draw_wall_skew(tape_));
    if (profile_.clock_rate_ppm != 0) draw_clock_rate(*one);
    if (one->id() < profile_.nodes) events_.after(tape_.between(0ms, 300ms), [one] { one->start(); });
  }
}

void World::start() {
  start_nodes();
  start_clients();
  for (auto& user : users_) user->start();
  schedule_trouble();
  if (profile_.churn) schedule_churn();
}

// Clients need an administrator to log in as.
void World::start_clients() {
  if (!users_[0]->admin_exists()) {
    events_.after(10ms, [this] { start_clients(); });
    return;
  }
  for (uint32_t i = 0; i < profile_.clients; ++i) clients_[i]->start();
  for (auto& locker : lockers_) locker->start();
  restorer_.start();
  generator_.start();
  for (auto& watcher : watchers_) watcher->start();
  for (auto& worker : workers_) worker->start();
  if (cacher_) cacher_->start();
  joiner_.start();
  courier_.start();
}

// Idle clients read at once: a leader that doesn't know yet what is committed must not answer.
void World::ask_new_leader(const Host& host) {
  const Raft& raft = host.node().raft();
  if (!raft.is_leader() || raft.term() <= asked_) return;
  asked_ = raft.term();
  for (auto& client : clients_) client->read_now();
}

std::string World::setup_token() const {
  for (const auto& host : hosts_) {
    if (!host->setup_token().empty()) return host->setup_token();
  }
  return {};
}

void World::run_until(Instant end) {
  while (events_.next() <= end) events_.step();
}

void World::run() {
  start();
  run_until(Instant{} + profile_.length);
  finish();
  if (profile_.loses) lose_disks();
}

void World::finish() {
  heal();
  if (profile_.uncapped) {
    // Perhaps no node can serve any more, but the safety rules must still hold.
    run_until(events_.now() + 40 * profile_.election_timeout);
  } else {
    demand_progress();
    if (profile_.examined) examine();
    if (profile_.trusts_reports) trust_reports();
    demand_ended_events();
    no_lock_outlives_its_lease();
    if (archive_) archive_->demand_complete_archive();
  }
  if (archive_) archive_->at_end();
  no_flapping();
  too_hard_ = checkers_.at_end(history_);
  for (const auto& host : hosts_) host->finish_files();
}

std::optional<ConnId> World::on_accept(HostId host, ListenPort listen_port) {
  return machine(host).accept(listen_port);
}

void World::on_dialled(HostId host, ConnId conn) {
  if (host >= kFirstSession) {
    tab(host).dialled(conn);
  } else if (host >= kFirstClient) {
    clients_[host - kFirstClient]->dialled(conn);
  } else {
    machine(host).dialled(conn);
  }
}

void World::on_bytes(HostId host, ConnId conn, std::string bytes) {
  if (host >= kFirstSession) {
    tab(host).received(conn, std::move(bytes));
  } else if (host >= kFirstClient) {
    clients_[host - kFirstClient]->received(conn, bytes);
  } else {
    machine(host).received(conn, std::move(bytes));
  }
}

void World::on_end_of_input(HostId host, ConnId conn) {
  if (host >= kFirstSession) {
    tab(host).ended(conn);
  } else if (host >= kFirstClient) {
    network_.close(host, conn);
    clients_[host - kFirstClient]->ended(conn);
  } else {
    machine(host).end_of_input(conn);
  }
}

void World::on_ended(HostId host, ConnId conn, LinkEnd how) {
  if (host >= kFirstSession) {
    tab(host).ended(conn);
  } else if (host >= kFirstClient) {
    clients_[host - kFirstClient]->ended(conn);
  } else {
    machine(host).ended(conn, how);
  }
}

void World::report(Outcome& outcome) const {
  outcome.profile = profile_.describe();
  outcome.trace_hash = trace_.hash();
  outcome.events = events_.count();
  outcome.busiest = events_.busiest();
  outcome.simulated = events_.now() - Instant{};
  outcome.operations = history_.size();
  for (const Op& op : history_) {
    outcome.acknowledged += op.end == OpEnd::kOk ? 1 : 0;
    if (op.guard == Guard::kNone) continue;
    outcome.conditional += op.end == OpEnd::kOk || op.end == OpEnd::kFailed ? 1 : 0;
    outcome.unmet += op.end == OpEnd::kFailed ? 1 : 0;
  }
  outcome.committed = checkers_.committed();
  outcome.leaders = checkers_.leaders();
  outcome.too_hard = too_hard_;
  for (const auto& user : users_) {
    const SessionCounts& counts = user->counts();
    outcome.sessions.logins += counts.logins;
    outcome.sessions.checks += counts.checks;
    outcome.sessions.refreshes += counts.refreshes;
    outcome.sessions.double_refreshes += counts.double_refreshes;
    outcome.sessions.logouts += counts.logouts;
    outcome.sessions.reuses += counts.reuses;
    outcome.sessions.refusals_after_end += counts.refusals_after_end;
  }
  outcome.states = states_;
  outcome.responses = generator_.responses();
  // A cluster that has lost its majority for good responds to nothing, whatever the generator draws.
  std::erase_if(outcome.responses, [&](const auto& one) {
    return profile_.uncapped && (one.first.ends_with(": not done") || one.first.ends_with(": unknown"));
  });
  report_counts(outcome);
  outcome.trace = trace_.lines();
  outcome.hosts = static_cast<uint32_t>(hosts_.size());
  outcome.recording = trace_.recording();
}

// How often each fault happened, and each thing that clients did.
void World::report_counts(Outcome& outcome) const {
  outcome.faults = faults_;
  if (operator_.moved() > 0) outcome.faults["leadership moved"] = operator_.moved();
  if (checkers_.transfers() > 0) outcome.faults["handed over"] = checkers_.transfers();
  if (operator_.refused() > 0) outcome.faults["move refused"] = operator_.refused();
  if (restorer_.begun() > 0) outcome.faults["restore begun"] = restorer_.begun();
  for (const auto& watcher : watchers_) {
    outcome.faults["event watched"] += watcher->received();
    outcome.faults["watch resumed"] += watcher->resumed();
  }
  if (restorer_.done() > 0) outcome.faults["restore done"] = restorer_.done();
  if (readiness_.elections() > 0) outcome.faults["calm election"] = readiness_.elections();
  if (joiner_.tokens() > 0) outcome.faults["join token"] = joiner_.tokens();
  if (courier_.written() > 0) outcome.faults["letter"] = courier_.written();
  for (const auto& [trial, count] : examiner_.counts()) {
    outcome.trials[trial] = count;
    outcome.faults["trial"] += count.done;
  }
  if (joiner_.joined() > 0) outcome.faults["machine joined"] = joiner_.joined();
  for (const auto& locker : lockers_) {
    outcome.faults["lock acquired"] += locker->acquired();
    outcome.faults["lease lost"] += locker->lost();
  }
  for (const auto& worker : workers_) outcome.faults["message heard"] += worker->messages();
  work_.report(outcome.faults);
  if (cacher_) cacher_->report(outcome.faults);
  if (locks_.handovers() > 0) outcome.faults["lock passed on at the end"] = locks_.handovers();
  if (checkers_.restores() > 0) outcome.faults["restored"] = checkers_.restores();
  for (const auto& host : hosts_) {
    host->report_files(outcome.faults);
    outcome.faults["checkpoint"] += host->checkpoints();
    outcome.faults["segment removed"] += host->segments_removed();
    outcome.faults["state installed"] += host->installs();
    outcome.faults["install struck"] += host->struck_installs();
    outcome.faults["sync failed"] += host->failed_syncs();
    outcome.faults["database lost"] += host->database().losses();
    outcome.faults["database transaction"] += host->database().transactions();
    outcome.faults["disk set aside"] += host->disks_quarantined();
    outcome.faults["rot found out"] += host->rot_found();
    outcome.faults["rolled back disk found out"] += host->rollbacks_found_out();
  }
  if (archive_) archive_->report(outcome.faults);
  rare_.report(outcome.faults);
  outcome.faults["frame lost"] = network_.frames_lost();
  outcome.faults["frame damaged"] = network_.frames_damaged();
  outcome.faults["frame doubled"] = network_.frames_doubled();
  outcome.faults["frame overtaken"] = network_.frames_overtaken();
}

Outcome outcome_of(World& world, const Tape& tape, const std::function<void()>& run) {
  set_assertion_handler(throw_violation);
  Outcome outcome;
  try {
    run();
  } catch (const Violation& violation) {
    outcome.violation = for_terminal(violation.what(), "\n");  // it may quote any bytes of a response
    outcome.checker = violation.checker;
  }
  world.report(outcome);
  outcome.decisions = tape.decisions();
  outcome.asked = tape.asked();
  return outcome;
}

Outcome run_world(Tape tape, bool keep_trace, Onlooker onlooker, bool replays) {
  World world(tape, keep_trace);
  world.set_onlooker(std::move(onlooker));
  if (replays) world.replay_nodes();
  return outcome_of(world, tape, [&] { world.run(); });
}

}  // namespace patronus::sim
