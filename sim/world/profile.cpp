#include "sim/world/profile.h"

#include <algorithm>

#include "core/base/limits.h"

namespace patronus::sim {

using namespace std::chrono_literals;

namespace {

constexpr const char* kShape = "shape";

bool has_wishes(const Profile& profile) {
  const auto& priorities = profile.leader_priorities;
  return std::any_of(priorities.begin(), priorities.end(), [](uint8_t one) { return one > 0; });
}

// Most seeds write checkpoints often and keep little of the log, so that nodes start from many different
// positions. Half of them compact the log even if members still need it, so that these members receive
// snapshots.
void draw_checkpoint(Track& tape, Profile& p) {
  p.log_retention.bytes_max = limits::kLogBytesMax;
  if (tape.chance(200)) return;
  p.checkpoint_pace.bytes = 512 + tape.choose(16 * 1024);
  p.checkpoint_pace.interval = tape.between(20ms, 3s);
  p.log_retention.tail_entries = tape.choose(60);
  p.log_retention.tail_bytes = tape.choose(8 * 1024);
  if (tape.chance(500)) p.log_retention.bytes_max = p.log_retention.tail_bytes + tape.choose(16 * 1024);
  p.segment_bytes = 8 * limits::kKiB + tape.choose(24 * 1024);
}

// Limits that are low enough to be reached, but high enough for everything that is never refused.
void draw_ceilings(Track& tape, Ceilings& ceilings) {
  const auto set = [&](Ceiling which, size_t limit) { ceilings[static_cast<size_t>(which)] = limit; };
  set(Ceiling::kHistoryLeaders, 2 + tape.choose(10));
  set(Ceiling::kAuditRecords, 6 + tape.choose(40));
  set(Ceiling::kAppendBytes, 200 + tape.choose(4'000));
  set(Ceiling::kInflightBytes, 4'000 + tape.choose(20'000));
  set(Ceiling::kUncommittedBytes, 30'000 + tape.choose(30'000));
  set(Ceiling::kPendingBytes, 40'000 + tape.choose(30'000));
  set(Ceiling::kChangeLogBytes, 1'000 + tape.choose(30'000));
  set(Ceiling::kAdmittedWork, 2'000 + tape.choose(10'000));
  set(Ceiling::kFirstAllowance, 1 + tape.choose(300));
  set(Ceiling::kTurnWork, 500 + tape.choose(4'000));
  set(Ceiling::kLongStringBytes, 2 + tape.choose(20));
  set(Ceiling::kUsersPage, 1 + tape.choose(5));
  // As many as a simulated node reads of a snapshot at a time, at most (Host::reading_).
  set(Ceiling::kStagedPieceRows, 3);
  set(Ceiling::kPiecesDropped, 8 + tape.choose(30));
  set(Ceiling::kStateBytes, 150'000);
}

// Five nodes for ten minutes, with faults, and a load that leaves idle time: for problems that take long to
// appear.
void stretch(Track& tape, Profile& p) {
  p.nodes = 5;
  p.length = 10min;
  p.election_timeout = tape.between(500ms, 1s);
  p.heartbeat_interval = p.election_timeout / (5 + tape.choose(3));
  p.think_max = tape.pause(1s, 5s);
  p.generator_pause_max = p.think_max;
  p.trouble_interval = tape.between(2s, 20s);
  p.down_max = 10s;
  p.files = false;
  if (p.churn) p.churn_interval = tape.between(10s, 60s);
}

void draw_more_faults(Track& tape, Profile& p) {
  p.churn = tape.chance(500);
  if (p.churn) {
    p.extras = 1 + tape.choose(2);
    if (tape.chance(500)) p.leave_grace = p.election_timeout * tape.choose(4) / 2;
    p.churn_interval = p.election_timeout * (2 + tape.choose(8)) / 2;
  }
  p.strike_commits = (p.crashes || p.power_cuts) && tape.chance(300);
  p.ask_new_leaders = tape.chance(500);
  // The state of a simulated world is small. Its checkpoints should still have several pieces.
  if (tape.chance(500)) p.checkpoint_pace.piece_rows = 1 + tape.choose(8);
  p.rollbacks = tape.chance(300);
  if (p.rollbacks) p.epoch_interval = tape.between(50ms, 4s);
  p.suspensions = tape.chance(300);
  p.flapping = tape.chance(300);
  // Far more than the error of any quartz, so that problems show within seconds.
  if (tape.chance(300)) p.clock_rate_ppm = 1 + tape.choose(50'000);
  p.restores = tape.chance(350);
  p.failed_syncs = tape.chance(300);
  p.uncapped = tape.chance(80);
  if (p.uncapped) {
    p.wipes = true;
    p.rollbacks = false;
  }
  p.tables = tape.chance(400) && !p.uncapped;
  p.databases = tape.chance(500);
  p.rot = tape.chance(250);
  p.clock_jumps = tape.chance(250);
  p.by_name = tape.chance(250);
  if (tape.chance(400)) {
    for (uint32_t& gap : p.rare_turns) gap = tape.chance(250) ? 2U << tape.choose(6) : 0;
  }
}

// What clients use, and what is tried once the faults are healed.
void draw_features(Track& tape, Profile& p) {
  p.trusts_reports = tape.chance(300);
  p.few_responses = tape.chance(300) && !p.tables;
  if (p.few_responses) {
    p.responses.bytes_max = 500 + tape.choose(10'000);
    p.short_responses = tape.chance(500);
    if (p.short_responses) p.responses.kept_min_ms = tape.choose(2'000);
  }
  // With a single voter, its clock is always the reference. Configuration changes may leave just one.
  p.wrong_clock = tape.chance(400) && p.nodes > 1 && !p.churn;
  p.wrong_clocks = tape.chance(300);
  p.frame_damage = tape.chance(300);
  p.joins = tape.chance(300);
  // Trials compare what nodes say about their version.
  p.examined = !p.versions;
  // After a restore, the keys are older than what was confirmed.
  p.courier = tape.chance(600) && !p.restores;
  p.certificates = tape.chance(500);
  if (tape.chance(400)) p.request_timeout = tape.between(1500ms, 3s);
  if (tape.chance(300)) p.value_bytes = 50 + tape.choose(static_cast<uint32_t>(p.segment_bytes / 32));
  if (tape.chance(500)) {
    draw_ceilings(tape, p.ceilings);
    p.value_bytes = std::min<decltype(p.value_bytes)>(p.value_bytes, 8'000);  // a value for each key must fit
  }
  p.generates = true;
  p.generator_pause_max = tape.pause(5ms, 100ms);
  p.watches = tape.chance(700);
  if (p.has_low(Ceiling::kStateBytes) && tape.chance(250)) {
    p.fills_quota = true;
    p.ceilings[static_cast<size_t>(Ceiling::kStateBytes)] = 30'000;
    p.generator_pause_max = std::min<Duration>(p.generator_pause_max, 20ms);
    p.segment_bytes = std::max<size_t>(p.segment_bytes, 128 * limits::kKiB);
    p.value_bytes = std::min<size_t>(p.value_bytes, 500);
    p.examined = false;
  }
  if (p.has_low(Ceiling::kStateBytes))
    p.ceilings[static_cast<size_t>(Ceiling::kElementRowBytes)] = (p.fills_quota ? 1'500 : 2) + tape.choose(8);
  if (tape.chance(700)) p.comparison_interval = tape.between(200ms, 2s);
  // Nodes write their measurements. A trial demands that nothing is written in a cluster without a courier.
  p.probes = p.tables && p.courier && tape.chance(850);
  p.probe_interval = tape.between(200ms, 300ms);
  // Verdicts about many paths are one entry.
  if (p.probes) p.segment_bytes = std::max<size_t>(p.segment_bytes, 64 * limits::kKiB);
  // A quarter of the worlds has few faults and many trials.
  if (tape.chance(250)) {
    p.length = tape.between(500ms, 2s);
    p.trials = 12;
  }
  if (!wanted_trial.empty()) {
    p.lockers = 0;
    p.length = tape.between(300ms, 1s);
    p.trials = UINT32_MAX;
    p.examined = true;
    p.versions = false;
    p.uncapped = false;
    p.trusts_reports = false;
  }
  // Production's threads write the files, and they don't know a world's low limits.
  p.files = tape.chance(100) && p.ceilings == Ceilings{} && p.segment_bytes <= 256 * limits::kKiB;
  if (p.files) p.ceilings[static_cast<size_t>(Ceiling::kSegmentBytes)] = p.segment_bytes;
  p.small_quotas = tape.chance(400);
  if (tape.chance(400)) p.zones = 1 + tape.choose(3);
}

// The pace is so quick that a short world has many bases, parts, merges and prunings.
ArchiveProfile draw_archive(Track& tape) {
  ArchiveProfile archive;
  archive.is_on = tape.chance(250);
  if (!archive.is_on) return archive;
  ArchivePace& pace = archive.pace;
  pace.log_bytes_min = 1 + tape.choose(30'000);
  pace.base_interval_min = tape.pause(300ms, 3s);
  pace.base_interval_max = tape.pause(2s, 20s);
  pace.segment_bytes = 2'000 + tape.choose(50'000);
  pace.part_bytes = 4'000 + tape.choose(30'000);
  pace.survey_interval = tape.pause(300ms, 1s);
  pace.leader_survey_interval = 2 * pace.survey_interval;
  pace.idle_survey_interval = 10 * pace.survey_interval;
  pace.list_delay_max = 1s;
  pace.base_patience = 3s;
  pace.base_retry_min = 50ms;
  pace.prune_interval = tape.pause(500ms, 3s);
  archive.sync_interval = 100ms * (10 - tape.choose(10));
  pace.retention = tape.pause(200ms, 10s);
  if (tape.chance(400)) archive.latency_max = tape.between(1ms, 200ms);
  // Some targets are later than the nodes expect.
  if (tape.chance(400)) archive.list_delay_max = tape.between(0ms, 2s);
  if (tape.chance(400)) archive.failure_permille = tape.choose(100);
  if (tape.chance(400)) archive.outage_permille = tape.choose(100);
  pace.reported_survey_interval = 5 * pace.survey_interval;
  pace.inspection_interval = tape.pause(2s, 20s);
  pace.merging = {.span = tape.pause(500ms, 4s),
                  .originals_kept = tape.pause(500ms, 4s),
                  .settled = tape.pause(100ms, 1s),
                  .bytes_max = 16 * (1'000 + tape.choose(50'000))};
  if (tape.chance(500)) archive.damage_permille = tape.choose(700);
  // So that several merges fall into the few seconds of faults.
  if (tape.chance(600)) {
    archive.sync_interval = 100ms;
    pace.prune_interval = tape.pause(100ms, 500ms);
    pace.merging.span = tape.pause(200ms, 600ms);
    pace.merging.originals_kept = tape.pause(100ms, 500ms);
    pace.merging.settled = tape.pause(20ms, 100ms);
  }
  return archive;
}

// Most requests of Redis clients are staged, and many take several steps. The model knows only how a single
// entry meets a quota.
void draw_large_requests(Track& tape, Profile& p) {
  if (p.files || !tape.chance(400)) return;
  p.ceilings[static_cast<size_t>(Ceiling::kUnitBytes)] = 12 + tape.choose(50);
  if (p.fills_quota) return;
  p.ceilings[static_cast<size_t>(Ceiling::kLongStepWork)] = 20 + tape.choose(200);
  p.small_quotas = false;
}

// Deletions and the ends of leases with a few keys are long writes.
void draw_long_deletions(Track& tape, Profile& p) {
  if (!p.files && tape.chance(400))
    p.ceilings[static_cast<size_t>(Ceiling::kDeletedAtOnce)] = 1 + tape.choose(2);
}

// Memory is so short that the log leaves it at once, and that checkpoints hold entries back.
void draw_memory(Track& tape, Profile& p) {
  if (p.files) return;
  const auto set = [&](Ceiling which, size_t limit) { p.ceilings[static_cast<size_t>(which)] = limit; };
  if (tape.chance(500)) set(Ceiling::kCachedLogBytes, 1 + tape.choose(4'000));
  if (tape.chance(300)) set(Ceiling::kBacklogBytes, 20'000 + tape.choose(100'000));
  if (tape.chance(300)) set(Ceiling::kUnappliedBytes, 500 + tape.choose(10'000));
}

// Nodes are far from each other and clients ask often, so that several read rounds are under way at once.
void draw_distance(Track& tape, Profile& p) {
  if (!tape.chance(200) || p.election_timeout < 100ms || p.latency_max > p.election_timeout / 20) return;
  p.distance = tape.between(limits::kFarRoundTrip / 2, p.election_timeout / 16);
  p.clients = std::max(p.clients, 5U);
  p.think_max = std::min<Duration>(p.think_max, 20ms);
}

// A clone must not take part while the usual checkers run, so all nodes must know each other's addresses.
bool allows_clones(const Profile& p) { return !p.churn && !p.by_name && !p.uncapped && wanted_trial.empty(); }

// A low limit would let the nodes compare only the latest terms of their logs.
void let_lose(Profile& p) {
  p.loses = true;
  p.uncapped = false;
  p.files = false;
  p.restores = false;
  p.ceilings = {};
  p.comparison_interval = std::min<Duration>(p.comparison_interval, 2s);
}

void shorten_for_losses(Track& tape, Profile& p) {
  let_lose(p);
  p.clones = allows_clones(p);
  p.length = tape.between(500ms, 2s);
  p.clients = 1;
  p.users = 1;
  p.lockers = 0;
  p.think_max = std::max<Duration>(p.think_max, 100ms);
  for (bool* feature :
       {&p.examined, &p.trusts_reports, &p.courier, &p.probes, &p.tables, &p.watches, &p.joins, &p.generates})
    *feature = false;
}

Profile draw_short(Track& tape) {
  Profile p;
  p.nodes = tape.chance(300) ? 5 : 3;
  if (tape.chance(30)) p.nodes = 1;
  p.clients = 2 + tape.choose(4);
  p.keys = 1 + tape.choose(4);
  p.users = 1 + tape.choose(2);
  p.lockers = 3;
  p.length = tape.between(3s, 10s);
  p.election_timeout = tape.between(200ms, 1s);
  p.heartbeat_interval = p.election_timeout / (5 + tape.choose(3));
  p.latency_min = tape.between(20us, 500us);
  p.latency_max = p.latency_min + tape.between(100us, 8ms);
  p.sync_min = tape.between(50us, 1ms);
  p.sync_max = p.sync_min + tape.between(100us, 12ms);
  p.think_max = tape.pause(2ms, 300ms);
  p.session_idle = std::chrono::hours(2);
  p.segment_bytes = tape.chance(500) ? 256 * limits::kKiB : limits::kWalSegmentBytes;
  draw_checkpoint(tape, p);
  for (bool* family :
       {&p.partitions, &p.one_way, &p.frame_loss, &p.duplication, &p.reordering, &p.slow_links, &p.resets,
        &p.refused_redials, &p.crashes, &p.power_cuts, &p.wipes, &p.freezes, &p.drains, &p.chunks,
        &p.clock_skew, &p.slow_disks, &p.full_disks, &p.versions, &p.operators}) {
    *family = tape.chance(400);
  }
  if (tape.chance(400)) {
    for (uint8_t& priority : p.leader_priorities) priority = static_cast<uint8_t>(10 * tape.choose(3));
  }
  p.trouble_interval = tape.between(100ms, 2s);
  p.down_max = 2s;
  // Half of the seeds have short timeouts and quickly repeated faults at the worst moments.
  if (tape.chance(500)) {
    p.election_timeout = tape.between(50ms, 250ms);
    p.heartbeat_interval = p.election_timeout / (5 + tape.choose(3));
    p.trouble_interval = p.election_timeout * (2 + tape.choose(4)) / 2;
    p.down_max = p.election_timeout * (1 + tape.choose(4)) / 2;
    p.strike_leaders = tape.chance(800);
    p.strike_elections = tape.chance(500);
    p.length = tape.between(2s, 7s);
    p.sync_max = std::min<Duration>(p.sync_max, p.election_timeout / 20);
    p.sync_min = std::min<Duration>(p.sync_min, p.sync_max / 2);
    p.latency_max = std::min<Duration>(p.latency_max, p.election_timeout / 20);
    p.latency_min = std::min<Duration>(p.latency_min, p.latency_max / 2);
    if (tape.chance(300)) p.latency_max = p.election_timeout / 4;
    p.think_max = tape.pause(1ms, 40ms);
  }
  draw_more_faults(tape, p);
  draw_features(tape, p);
  return p;
}

}  // namespace

Profile draw_profile(Tape& tape) {
  Track& track = tape.track("profile");
  Profile profile = draw_short(track);
  const uint32_t shape = tape.given(kShape).choose(3);
  if (shape == 1) {
    stretch(track, profile);
  } else if (shape == 2 || (wanted_trial.empty() && track.chance(100))) {
    shorten_for_losses(track, profile);
  } else {
    profile.clones = allows_clones(profile) && track.chance(400);
    // A restore would take their elements and their counter back.
    profile.workers = !profile.restores && track.chance(350);
    draw_distance(tape.track("distance"), profile);
    draw_large_requests(tape.track("large-requests"), profile);
    profile.caches = !profile.clones && (profile.workers || tape.track("cacher-profile").chance(200));
    draw_long_deletions(tape.track("long-deletions"), profile);
    draw_memory(tape.track("memory"), profile);
  }
  // Where committed entries are lost, a revision has more than one state.
  if (!profile.loses) profile.archive = draw_archive(tape.track("archive-profile"));
  return profile;
}

Decisions long_worlds() { return {{kShape, {1}}}; }

Decisions losing_worlds() { return {{kShape, {2}}}; }

std::string Profile::describe() const {
  std::string text = std::to_string(nodes) + " nodes and " + std::to_string(extras) + " more, " +
                     std::to_string(clients) + " clients, " + std::to_string(length / 1ms) +
                     " ms, election timeout " + std::to_string(election_timeout / 1ms) + " ms;";
  const auto name = [&](bool on, const char* family) {
    if (on) text += std::string(" ") + family;
  };
  name(partitions, "partitions");
  name(one_way, "one-way");
  name(frame_loss, "loss");
  name(duplication, "duplication");
  name(reordering, "reordering");
  name(slow_links, "slow-links");
  name(distance > Duration{0}, "far");
  name(resets, "resets");
  name(refused_redials, "refused-redials");
  name(crashes, "crashes");
  name(power_cuts, "power-cuts");
  name(wipes, "wipes");
  name(rollbacks, "rollbacks");
  name(freezes, "freezes");
  name(drains, "drains");
  name(chunks, "chunks");
  name(clock_skew, "clock-skew");
  name(slow_disks, "slow-disks");
  name(full_disks, "full-disks");
  name(failed_syncs, "failed-syncs");
  name(clock_jumps, "clock-jumps");
  name(wrong_clock, "wrong-clock");
  name(wrong_clocks, "wrong-clocks");
  name(by_name, "by-name");
  name(rot, "rot");
  name(uncapped, "uncapped");
  name(versions, "versions");
  name(operators, "operators");
  name(tables, "tables");
  name(fills_quota, "full-quota");
  name(has_low(Ceiling::kUnitBytes), "large-requests");
  name(has_low(Ceiling::kDeletedAtOnce), "long-deletions");
  name(has_low(Ceiling::kCachedLogBytes), "log-on-disk");
  name(has_low(Ceiling::kBacklogBytes), "small-backlog");
  name(small_quotas, "small-quotas");
  name(workers, "workers");
  name(caches, "cacher");
  name(probes, "probes");
  name(few_responses, short_responses ? "short-responses" : "few-responses");
  name(has_wishes(*this), "priorities");
  name(zones > 0, "zones");
  name(churn, "churn");
  name(strike_leaders, "strike-leaders");
  name(strike_elections, "strike-elections");
  name(strike_commits, "strike-commits");
  name(ask_new_leaders, "ask-new-leaders");
  name(suspensions, "suspensions");
  name(flapping, "flapping");
  name(clock_rate_ppm != 0, "clock-rates");
  name(restores, "restores");
  name(databases, "databases");
  name(trusts_reports, "trusted-reports");
  name(frame_damage, "damage");
  name(clones, "clones");
  name(loses, "loses");
  name(joins, "joins");
  name(certificates, "certificates");
  name(courier, "courier");
  name(watches, "watches");
  name(files, "files");
  name(archive.is_on, "archive");
  name(ceilings != Ceilings{} && !files, "low-ceilings");
  name(value_bytes > 0, "large-values");
  const auto rare = std::count_if(rare_turns.begin(), rare_turns.end(), [](uint32_t gap) { return gap > 0; });
  if (rare > 0) text += " rare-turns(" + std::to_string(rare) + ")";
  return text;
}

}  // namespace patronus::sim
