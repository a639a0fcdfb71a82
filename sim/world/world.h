// One simulated run: a cluster, its clients and its faults, from the first event to the verdict. A new fault
// needs a function here, a switch in Profile, and a line in make_trouble().
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/checkers/archive_checker.h"
#include "sim/checkers/auditor.h"
#include "sim/checkers/calm_checker.h"
#include "sim/checkers/change_checker.h"
#include "sim/checkers/checkers.h"
#include "sim/checkers/event_checker.h"
#include "sim/checkers/health_checker.h"
#include "sim/checkers/lock_checker.h"
#include "sim/checkers/loss_checker.h"
#include "sim/checkers/memory_checker.h"
#include "sim/checkers/stamp_checker.h"
#include "sim/checkers/states.h"
#include "sim/faults/rare_turns.h"
#include "sim/scenarios/procedures/examiner.h"
#include "sim/workload/cacher.h"
#include "sim/workload/client.h"
#include "sim/workload/courier.h"
#include "sim/workload/generator.h"
#include "sim/workload/joiner.h"
#include "sim/workload/locker.h"
#include "sim/workload/operator.h"
#include "sim/workload/restorer.h"
#include "sim/workload/session_client.h"
#include "sim/workload/watcher.h"
#include "sim/workload/workers.h"
#include "sim/world/events.h"
#include "sim/world/host.h"
#include "sim/world/lines.h"
#include "sim/world/network.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"
#include "sim/world/trace.h"

namespace patronus::sim {

inline constexpr HostId kScenarioHost = 2999;  // the client of a scenario file

struct Outcome {
  std::string violation;  // empty: none
  std::string checker;
  std::string profile;
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  uint64_t busiest = 0;  // the most events within a second of simulated time
  Duration simulated{};
  uint64_t operations = 0;
  uint64_t acknowledged = 0;
  uint64_t conditional = 0;  // conditional writes with a definite answer
  uint64_t unmet = 0;        // those whose condition didn't hold
  uint64_t committed = 0;
  uint64_t leaders = 0;
  uint64_t too_hard = 0;  // keys whose history was too hard to check
  SessionCounts sessions;
  std::map<std::string, uint64_t> faults;  // how often each kind happened
  std::map<std::string, Examiner::Count> trials;
  std::map<std::string, uint64_t> responses;  // see Generator::responses()
  StateCounts states;
  std::vector<std::string> trace;
  uint32_t hosts = 0;
  Recording recording;
  Decisions decisions;
  std::map<std::string, size_t> asked;  // decisions used of each track
};

class World;
namespace language {
class Runner;
}

// Called after each step of a node.
using Onlooker = std::function<void(const std::vector<std::unique_ptr<Host>>&)>;

// Runs a world to its end. `keep_trace` keeps readable lines; the hash is computed in any case. `replays`:
// checks that the events of each node repeat what it did (sim/checkers/replay.h).
[[nodiscard]] Outcome run_world(Tape tape, bool keep_trace, Onlooker onlooker = {}, bool replays = false);
// Calls `run`, which drives a world on this tape, and reports how that went.
[[nodiscard]] Outcome outcome_of(World& world, const Tape& tape, const std::function<void()>& run);

class World final : private Network::Hosts {
 public:
  World(Tape& tape, bool keep_trace) : World(tape, draw_profile(tape), keep_trace) {}
  // For tests that choose the profile themselves.
  World(Tape& tape, const Profile& profile, bool keep_trace);
  // Throws Violation.
  void run();
  void report(Outcome& outcome) const;

  void set_onlooker(Onlooker onlooker) { onlooker_ = std::move(onlooker); }
  // Call it before run().
  void replay_nodes() { profile_.replays = true; }

  // For tests that control time: start() begins the run, run_for() lets time pass.
  void start();
  void run_for(Duration time) { run_until(events_.now() + time); }
  Host& host(HostId id) { return *hosts_[id]; }
  const Checkers& checkers() const { return checkers_; }

 private:
  // Strikes with the faults that a scenario file names, instead of drawn ones.
  friend class language::Runner;

  // Network::Hosts
  std::optional<ConnId> on_accept(HostId host, ListenPort listen_port) override;
  void on_dialled(HostId host, ConnId conn) override;
  void on_bytes(HostId host, ConnId conn, std::string bytes) override;
  void on_end_of_input(HostId host, ConnId conn) override;
  void on_ended(HostId host, ConnId conn, LinkEnd how) override;
  bool is_up(HostId host) const override;

  void report_counts(Outcome& outcome) const;
  void record(const Host& host);
  void record_down(const Host& host);
  void start_nodes();
  void start_clients();
  // Heals all faults and makes the final checks.
  void finish();
  void ask_new_leader(const Host& host);
  void run_until(Instant end);
  // faults.cpp
  void schedule_trouble();
  void make_trouble();
  // How long a fault lasts: up to a few elections.
  Duration spell();
  // Selects the host that a fault hits.
  HostId victim();
  void reset_stream();
  void hold_or_finish_upgrade();
  void kill();
  void cut_power();
  void refuse_redials();
  void slow_link();
  void slow_disk();
  void fill_disk();
  void fail_sync() { hosts_[victim()]->fail_sync(); }
  // Ends all cuts. mend_network() also ends delays; heal() ends all faults for good.
  void heal_network();
  void mend_network();
  void partition();
  void one_way_cut();
  void cut_one_way(HostId from, HostId to);
  void crash(bool power_cut);
  void crash_host(HostId id, bool power_cut);
  // Called when a node is a candidate. With strike_elections, it may lose power now.
  void strike_election(const Host& host);
  void strike_commit(const Host& host);
  void freeze();
  void drain();
  void operate();
  void heal();
  void count(const char* fault) { ++faults_[fault]; }
  // disk_faults.cpp
  static constexpr HostId kNobody = UINT32_MAX;
  using Voters = std::map<NodeId, Incarnation>;
  void wipe();
  void roll_back();
  // Both cut the machine's power, and leave it down.
  void spoil_disk(Host& host, bool damage);
  void put_image_back(Host& host);
  bool others_know(HostId host) const;
  bool may_wipe(HostId host) const;
  bool removal_is_under_way() const;
  size_t lost_disks(const Voters& voters, HostId host) const;
  std::vector<Voters> voters_in_question(HostId host) const;
  // copied_disks.cpp
  Host& machine(HostId id) const;
  Host& clone_of(const Host& original);
  // Gives the clone, which must be down, a copy of the original's disk.
  Host& copy_machine(const Host& original);
  void clone();
  void take_images();
  void roll_back_any();
  void replace_by_clone();
  // From now on acknowledged writes may be lost, so that only LossChecker applies. Clients must be finishing.
  void allow_losses();
  void lose_disks();
  void pass(Duration time);
  bool is_whole_again() const;
  void follow_one_finding();
  void follow_findings();
  // churn.cpp
  void schedule_churn();
  void churn();
  void add_node();
  void remove_node();
  // machine_faults.cpp
  void suspend();
  void rot();
  void set_clock();
  void set_one_clock_wrong();
  void set_clocks_wrong();
  int64_t draw_days();
  void demand_right_time(Instant limit);
  void flap();
  void flap_on(HostId from, HostId to, uint32_t times);
  void draw_clock_rate(Host& host);
  // telling.cpp: notes for the trace.
  void tell(const std::string& who, const std::string& text);
  // Describes which nodes reach each other.
  std::string describe_ways() const;

  // final_checks.cpp
  // Settled: all wanted members are voters, there are no other members, and removed nodes have exited.
  bool membership_is_settled() const;
  bool is_wanted(const Host& host) const;
  std::string describe_members() const;
  void demand_progress();
  void pass_locks_on();
  void settle_work(Instant limit);
  void no_lock_outlives_its_lease() const;
  void demand_rest(Instant limit);
  void compare_databases(Instant limit);
  void examine();
  void demand_ended_events();
  void no_flapping() const;
  // trust.cpp
  void trust_reports();
  void lose_as_many_as_reported(const std::vector<Host*>& hosts);
  void replace_disks(const std::vector<Host*>& hosts);
  std::vector<Host*> wanted_hosts() const;
  // Runs until `holds` returns true. Throws a violation with the text of `what` if that takes longer than an
  // election and the longest silence of a stream explain.
  void wait_until(const std::function<std::string()>& what, const std::function<bool()>& holds);
  void wait_until_ready(const std::vector<Host*>& hosts);
  void demand_write_through(const Host& host);
  // The simulated client with this id, if it isn't one of clients_.
  Exchange& tab(HostId host) {
    if (host == kScenarioHost) return scenario_client_;
    if (host == kOperatorHost) return operator_.exchange();
    if (host == kRestorerHost) return restorer_.exchange();
    if (host == kCacherHost) return cacher_->exchange();
    if (host >= kWorkerHost) return workers_[host - kWorkerHost]->exchange();
    if (host >= kGeneratorHost) return generator_.exchange(host - kGeneratorHost);
    if (host >= kWatcherHost) return watchers_[host - kWatcherHost]->exchange();
    if (host >= kExaminerHost && host < kExaminerHost + kExaminerHands)
      return examiner_.exchange(host - kExaminerHost);
    if (host >= kCourierHost && host <= kCourierHost + kCourierReaders)
      return courier_.exchange(host - kCourierHost);
    if (host >= kJoinerHost && host < kJoinerHost + 3) return joiner_.exchange(host - kJoinerHost);
    if (host >= kLockerHost && host < kLockerHost + profile_.lockers)
      return lockers_[host - kLockerHost]->exchange();
    return users_[(host - kFirstSession) / 2]->tab((host - kFirstSession) % 2);
  }
  std::string setup_token() const;

  Tape& whole_tape_;
  Track& tape_;
  Track& troubles_;
  Trace trace_;
  std::map<HostId, std::pair<Activity, uint64_t>> recorded_;  // the last recorded role and term of each host
  std::map<HostId, uint64_t> recorded_commit_;
  Events events_;
  Profile profile_;
  RareTurns rare_;
  LowCeilings low_ceilings_;
  Network network_;
  Lines lines_;
  SnapshotTerms snapshot_terms_;
  std::vector<std::unique_ptr<Host>> hosts_;
  std::map<HostId, Trace> clone_traces_;
  std::map<HostId, std::unique_ptr<Host>> clones_;
  Exchange scenario_client_{kScenarioHost, events_, network_};
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<SessionClient>> users_;
  std::vector<std::unique_ptr<Locker>> lockers_;
  Operator operator_;
  Restorer restorer_;
  Auditor auditor_;
  Generator generator_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  WorkerChecker work_;
  std::vector<std::unique_ptr<Worker>> workers_;
  Joiner joiner_;
  Courier courier_;
  Examiner examiner_;
  OpHistory history_;
  uint64_t next_value_ = 0;
  Onlooker onlooker_;
  EventChecker history_of_events_;
  Checkers checkers_;
  LockChecker locks_;
  ChangeChecker changes_;
  StampChecker stamps_;
  HealthChecker readiness_;
  MemoryChecker memory_;
  CalmChecker calm_;
  LossChecker losses_;
  std::optional<ArchiveChecker> archive_;
  std::optional<Cacher> cacher_;
  StateCounts states_;
  std::map<std::string, uint64_t> faults_;
  std::map<NodeId, Instant> doomed_;  // removals that were requested, and when last
  // Where strike_election(), ask_new_leader() and strike_commit() acted last.
  Term struck_;
  Term asked_;
  Index struck_commit_;
  bool troubled_ = true;
  bool is_losing_ = false;        // see lose_disks()
  bool has_wrong_clock_ = false;  // by days
  uint64_t too_hard_ = 0;
};

}  // namespace patronus::sim
