// The parameters of a simulated world: size, timings, and fault families. Families that are not selected are
// completely off (swarm testing: Groce and others, 2012).
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/buggify.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/node/boot.h"
#include "core/node/event.h"
#include "io/services/backups/archive_pace.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// The nodes' archive, and the faults of its target (sim/world/archive_target.h).
struct ArchiveProfile {
  bool is_on = false;
  ArchivePace pace;
  Duration sync_interval{};
  Duration latency_max = std::chrono::milliseconds(1);  // of one operation
  Duration list_delay_max{};
  uint32_t failure_permille = 0;  // of operations
  uint32_t outage_permille = 0;   // of jobs
  uint32_t damage_permille = 0;   // of merged segments, which are stored with a wrong byte
};

struct Profile {
  uint32_t nodes = 3;
  uint32_t extras = 0;        // nodes that are not there at the bootstrap
  bool has_replicas = false;  // the extras are replicas
  uint32_t zones = 0;         // nodes are in z1, z2 and so on, in turn
  uint32_t clients = 4;
  uint32_t users = 2;    // with sessions that are checked
  uint32_t lockers = 0;  // clients that compete for locks
  uint32_t keys = 3;
  Duration length{};  // of the part with faults
  Duration election_timeout{};
  Duration heartbeat_interval{};
  std::optional<Duration> paper_elections;  // see Boot::paper_elections
  Duration latency_min{};
  Duration latency_max{};
  Duration distance{};  // added to the latency between nodes, until the faults are healed
  Duration sync_min{};
  Duration sync_max{};
  Duration think_max{};
  Duration session_idle{};
  size_t segment_bytes = 0;
  Duration epoch_interval = limits::kEpochInterval;
  Duration comparison_interval = limits::kComparisonInterval;
  CheckpointPace checkpoint_pace;
  LogRetention log_retention;
  ResponseLimits responses;  // to keyed writes

  Duration request_timeout = std::chrono::seconds(4);  // of nodes
  // Largest size of clients' values; 0: as short as possible.
  size_t value_bytes = 0;
  Ceilings ceilings{};
  ArchiveProfile archive;
  Duration work_time = std::chrono::nanoseconds(25);  // for each step of counted work

  // Fault families.
  bool partitions = false;
  bool one_way = false;
  bool frame_loss = false;
  bool duplication = false;
  bool reordering = false;
  bool slow_links = false;
  bool resets = false;
  bool refused_redials = false;
  bool crashes = false;
  bool power_cuts = false;
  bool wipes = false;
  bool rollbacks = false;  // disks are replaced by an older copy
  bool freezes = false;
  bool drains = false;
  bool chunks = false;
  bool clock_skew = false;
  bool slow_disks = false;
  bool full_disks = false;
  bool failed_syncs = false;
  bool by_name = false;      // nodes find each other by a DNS name
  bool clock_jumps = false;  // wall clocks are set, forward or back
  // One wall clock at a time is off by days. This must have no effect.
  bool wrong_clock = false;
  // All wall clocks are off by days, and are then right again. Tokens may have to be refreshed.
  bool wrong_clocks = false;
  bool rot = false;  // bits of checkpoint stores flip while nodes run
  // More disks are lost than the voters can survive. Only safety is checked.
  bool uncapped = false;
  bool versions = false;   // each node starts as this release or the previous one; upgrades are held
  bool operators = false;  // leadership is transferred; nodes are drained and undrained
  bool churn = false;      // an operator adds and removes nodes
  std::array<uint8_t, limits::kMembersMax> leader_priorities{};  // of each node; all 0: no priorities
  Duration trouble_interval{};                                   // between two faults, at most
  Duration leave_grace{};         // how long a node that is taken out still serves requests
  Duration churn_interval{};      // between two membership changes, at most
  Duration down_max{};            // how long a killed node stays down, at most
  bool strike_leaders = false;    // faults prefer the leader
  bool strike_elections = false;  // nodes are crashed during elections
  bool strike_commits = false;    // leaders are cut off just after they learn a new commit index
  bool ask_new_leaders = false;   // idle clients read as soon as there is a new leader
  bool suspensions = false;       // machines are suspended and resumed
  bool flapping = false;          // links fail and recover quickly
  int64_t clock_rate_ppm = 0;     // largest error of clock rates, in parts per million
  bool restores = false;          // snapshots are taken and restored during the run
  // The budget for stored responses is so small that keyed writes are refused.
  bool few_responses = false;
  // Responses are kept for less time than clients retry, so clients don't retry.
  bool short_responses = false;
  bool frame_damage = false;
  bool clones = false;     // copies of machines run at other addresses for a while
  bool loses = false;      // in a last phase any disks are rolled back, and clones may take part
  bool joins = false;      // machines join with join tokens
  bool generates = false;  // clients send random requests that the model checks (sim/workload/generator.h)
  Duration generator_pause_max{};
  bool fills_quota = false;   // their values are so large that the state is often full
  bool small_quotas = false;  // they give namespaces quotas that a few keys fill
  bool workers = false;       // clients compete by Redis (sim/workload/workers.h)
  bool caches = false;        // a Redis client caches keys (sim/workload/cacher.h)
  bool tables = false;        // they create, change and delete sites and policies too
  bool probes = false;        // nodes measure the lines of sites
  Duration probe_interval = std::chrono::milliseconds(100);
  // Each rare turn happens about once in this many calls; 0: never, except by itself.
  std::array<uint32_t, kRareTurns> rare_turns{};
  bool examined = false;  // after healing, an examiner tests what users rely on
  uint32_t trials = 3;    // at most
  // At the end an operator replaces disks and takes nodes down, guided only by what the nodes report.
  bool trusts_reports = false;
  bool certificates = false;  // they identify the other end of a stream between nodes
  bool watches = false;       // clients watch what the generator writes
  bool courier = false;       // a client reads at all nodes what it has just written
  bool databases = false;     // each node copies rows to a database, which is sometimes lost
  bool files = false;         // beside the first node's simulated disk, production writes real files

  bool has_low(Ceiling which) const { return ceilings[static_cast<size_t>(which)] != 0; }

  // How long `time` may last if it is measured by the slowest clock.
  Duration by_slowest_clock(Duration time) const {
    return time + Duration{time.count() / 1'000'000 * clock_rate_ppm};
  }

  // The cluster's time may follow clocks that are wrong by days. The one wrong clock of a world can be the
  // last voter's, once the others have lost their disks.
  bool time_may_be_wrong() const { return wrong_clocks || (wrong_clock && wipes); }
  // The voters' wall clocks may differ so much that the cluster's time follows some of them first and others
  // later. Then it is set back, and older tokens must be refreshed.
  bool time_may_be_corrected() const {
    return time_may_be_wrong() || clock_jumps || clock_skew || clock_rate_ppm != 0;
  }

  // What each node does is repeated by a second one, see sim/checkers/replay.h. Not drawn: it changes no run.
  bool replays = false;

  std::string describe() const;
};

// If set, the examiner runs only trials whose name contains this text, all of them, after a moment without
// faults. Set it before the first world.
inline std::string wanted_trial;

// Draws a short world with many faults, or another kind if the tape gives the track "shape".
[[nodiscard]] Profile draw_profile(Tape& tape);
// The decisions of that track for long worlds.
[[nodiscard]] Decisions long_worlds();
// And for short worlds that are all about clones and rolled-back disks.
[[nodiscard]] Decisions losing_worlds();

}  // namespace patronus::sim
