#include "io/services/events/recorder.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <vector>

#include "core/base/haste.h"
#include "core/base/limits.h"
#include "core/node/limits.h"
#include "io/services/events/event_write.h"
#include "io/services/events/limits.h"
#include "io/services/events/maintenance.h"
#include "io/services/events/records.h"

namespace patronus::events {
namespace {

using contract::ClusterEvent;
using contract::EventSeverity;
using contract::SubjectKind;

Duration first_quiet(const ClusterEvent& event) {
  if (event.subject.is_of_network()) return limits::kAlarmQuiet;
  return event.code == "backup" ? limits::kBackupQuiet : hastened(limits::kEventQuiet);
}

ClusterEvent rest_of(SubjectKind whole, size_t count, EventSeverity severity) {
  const bool is_network = whole == SubjectKind::kNetwork;
  const std::string what = is_network ? "alarms" : "findings";
  const std::string command = is_network ? "patronusctl alarm list" : "patronusctl doctor";
  return {.code = "more_" + what,
          .subject = {whole},
          .severity = severity,
          .text = "too many " + what + " to record individually; omitted: " + std::to_string(count),
          .remedy = "to list them, run: " + command,
          .command = command};
}

}  // namespace

struct Recorder::Tick {
  const RecordingNode& node;
  Scan findings;
  AlarmContext& context;
  std::map<std::string, StoredEvent> open = {};  // by identity
  std::set<std::string> seen = {};               // identities

  // True if the problem can't be observed at the moment, so it may still exist.
  [[nodiscard]] bool is_hidden(const ClusterEvent& event) const {
    if (event.subject.kind == SubjectKind::kNode) return findings.unheard.contains(event.subject.id);
    return context.is_hidden(event);
  }
  [[nodiscard]] bool is_planned(const ClusterEvent& event) const {
    return is_drained(node.state, event.subject) || context.is_planned(event);
  }
};

std::optional<BatchOp> Recorder::look(const RecordingNode& node, const Scanner& scanner) {
  const bool has_stalled = node.now > next_tick_ + limits::kEventStall;
  next_tick_ = node.now + limits::kRecorderInterval;
  const Term term = node.state.base().term;
  // A process that was suspended hasn't heard the others for reasons of its own.
  if (has_stalled) {
    outages_ = {};
    absences_ = {};
  }
  outages_.observe(node);
  absences_.observe(node);
  const Term led = node.leads && node.is_current ? term : Term{};
  if (std::exchange(term_, led) != led || has_stalled) {
    leads_since_ = node.now;
    tracks_.clear();
    alarms_ = {};
    next_alarms_ = {};
  }
  if (!node.is_current || node.state.version() < protocol::kPrevious) return std::nullopt;
  EventWrite write(node.state);
  outages_.record(node, write);
  if (node.leads) follow_problems(node, scanner, write);
  if (write.is_empty()) absences_.record(node, outages_.estimated_start_ms(), write);
  const Index revision = write.head().revision;
  if (revision == written_after_ && node.now < next_write_) return std::nullopt;
  std::optional<BatchOp> batch = std::move(write).finish(node.wall_ms);
  if (batch) {
    written_after_ = revision;
    next_write_ = node.now + limits::kExpiryRetry;
  }
  return batch;
}

void Recorder::follow_problems(const RecordingNode& node, const Scanner& scanner, EventWrite& write) {
  Tick tick{node, scanner.findings(), *scanner.context};
  SubjectIds subjects;
  for (StoredEvent& stored : open_events(node.state)) {
    const std::string identity = identity_of(stored.event);
    // Assume that the previous leader saw the problem until now.
    tracks_.try_emplace(identity, Track{.seen = node.now, .flaps = stored.event.flaps});
    tick.context.note_cause(stored.event);
    subjects.insert(stored.event.subject.id);
    tick.open.emplace(identity, std::move(stored));
  }
  if (node.now >= next_alarms_) {
    const size_t seconds = std::min(scanner.rows / limits::kSitesPerSecond, limits::kAlarmScanSecondsMax);
    next_alarms_ = node.now + std::chrono::seconds(seconds);
    alarms_ = scanner.alarms(subjects);
  }
  for (const ClusterEvent& alarm : alarms_.problems) tick.context.note_cause(alarm);
  take(tick.findings, SubjectKind::kCluster, tick);
  take(alarms_, SubjectKind::kNetwork, tick);

  // The cluster's own events come first, if they don't all fit into one write.
  for (const bool of_network : {false, true}) {
    for (auto& [identity, track] : tracks_) {
      const auto open = tick.open.find(identity);
      const bool is_open = open != tick.open.end();
      if ((is_open ? open->second.event : track.event).subject.is_of_network() != of_network) continue;
      track.is_present = tick.seen.contains(identity);
      if (is_open) {
        continue_event(open->second, track, tick, write);
      } else if (track.is_due && !write.is_full()) {
        write.begin(track.event, first_quiet(track.event));
      }
    }
  }
  const bool are_many = tracks_.size() > limits::kProblemsTrackedMax;
  std::erase_if(tracks_, [&](const auto& entry) {
    const Track& track = entry.second;
    if (tick.open.contains(entry.first) || track.is_present || track.is_due) return false;
    return are_many || track.has_event || node.now - track.seen > limits::kEventEpisodeGap;
  });
}

void Recorder::take(const Scan& scan, SubjectKind whole, Tick& tick) {
  const auto has_slot = [&](const std::string& identity) {
    const auto track = tracks_.find(identity);
    return tick.open.contains(identity) || (track != tracks_.end() && track->second.is_due);
  };
  size_t slots = 0;
  for (const auto& [identity, track] : tracks_) {
    const auto open = tick.open.find(identity);
    const ClusterEvent& event = open != tick.open.end() ? open->second.event : track.event;
    const bool is_of_whole = event.subject.is_of_network() == (whole == SubjectKind::kNetwork);
    if (is_of_whole && has_slot(identity) && !event.code.starts_with("more_")) ++slots;
  }
  size_t rest = scan.left_out;
  EventSeverity severity = EventSeverity::kWarning;
  for (const ClusterEvent& problem : scan.problems) {
    const std::string identity = identity_of(problem);
    if (tick.seen.contains(identity) || tick.is_planned(problem)) continue;
    if (!has_slot(identity)) {
      if (tick.context.is_consequence(problem)) continue;
      if (++slots > limits::kOpenEventsMax) {
        ++rest;
        severity = std::max(severity, problem.severity);
        continue;
      }
    }
    observe(problem, tick);
  }
  if (rest > 0) observe(rest_of(whole, rest, severity), tick);
}

void Recorder::observe(const ClusterEvent& problem, Tick& tick) {
  const Instant now = tick.node.now;
  const std::string identity = identity_of(problem);
  const bool is_open = tick.open.contains(identity);
  tick.seen.insert(identity);
  Track& track = tracks_[identity];
  if (track.has_event && !is_open) track = {};
  contract::Time began = track.event.began_at;
  if (!track.is_present) {
    const bool was_away = track.episodes > 0 || now - leads_since_ > limits::kNewLeaderQuiet;
    if (is_open && was_away && !track.is_hidden) {
      ++track.flaps;
      track.quiet = std::max(track.quiet, quiet_after(now - track.seen));
    }
    track.since = now;
    track.hold_down = hold_down_of(problem, tick);
    // Planned restarts don't count as repeated episodes, however often they happen.
    if (!is_open && !track.is_due && track.hold_down > limits::kEventHoldDown) track.episodes = 0;
    if (track.episodes++ == 0)
      began = problem.began_at.unix_ms > 0 ? problem.began_at : contract::Time{tick.node.wall_ms};
  }
  track.event = problem;
  track.event.began_at = began;
  track.seen = now;
  if (is_open) return;
  track.event.flaps = track.flaps = track.episodes - 1;
  track.is_due =
      track.is_due || now - track.since >= track.hold_down || track.episodes >= limits::kEventEpisodes;
}

Duration Recorder::hold_down_of(const ClusterEvent& problem, const Tick& tick) const {
  if (!is_machine(problem.subject)) return tick.context.hold_down(problem);
  // A node drains before it stops, unless it fails.
  const auto drain =
      tracks_.find(identity_of({.code = "drains", .subject = {SubjectKind::kNode, problem.subject.id}}));
  const bool was_stopped =
      drain != tracks_.end() && tick.node.now - drain->second.seen <= limits::kEventHoldDown;
  if (was_stopped && tick.findings.is_upgrading) return limits::kUpgradeHoldDown;
  const bool is_usual = was_stopped || problem.code == "drains" || problem.code == "not_ready";
  return is_usual ? limits::kRestartHoldDown : limits::kEventHoldDown;
}

void Recorder::continue_event(StoredEvent stored, Track& track, const Tick& tick, EventWrite& write) const {
  const Instant now = tick.node.now;
  ClusterEvent& event = stored.event;
  const bool is_planned = tick.is_planned(event);
  track.has_event = true;
  track.is_due = false;
  track.is_hidden = !track.is_present && (is_planned || tick.is_hidden(event));
  if (track.is_hidden) track.seen = now;
  if (write.is_full()) return;
  stored.quiet = std::max(stored.quiet, track.quiet);
  const bool has_flapped = track.flaps > event.flaps && now >= track.written + limits::kFlapWriteInterval;
  event.flaps = std::max(event.flaps, track.flaps);
  if (now - std::max(track.seen, leads_since_ + limits::kNewLeaderQuiet) >= stored.quiet)
    return write.end(std::move(stored), tick.node.wall_ms - in_ms(now - track.seen));
  // After maintenance, the event stays marked until the problem is seen again or the event ends.
  const bool is_marked = is_planned || (event.in_maintenance && !track.is_present);
  const bool has_risen = track.is_present && track.event.severity > event.severity;
  if (!has_flapped && !has_risen && is_marked == event.in_maintenance) return;
  event.in_maintenance = is_marked;
  if (has_risen) {
    event.severity = track.event.severity;
    event.text = track.event.text;
    event.remedy = track.event.remedy;
    event.command = track.event.command;
    event.is_last_resort = track.event.is_last_resort;
  }
  track.written = now;
  write.change(std::move(stored));
}

}  // namespace patronus::events
