// Decides which target (an uplink or a path) is probed when. A round goes through all targets once. It is
// stretched beyond the probe interval if the rate limit requires that. Spare paths, which no policy has
// selected, are then left out of some rounds, and unexpected results get follow-up probes.
#include <algorithm>
#include <chrono>
#include <utility>

#include "core/state/sdwan/path_selection.h"
#include "io/services/sdwan/probes/engine.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/metering.h"

namespace patronus::sdwan {

Duration Engine::time_to_send(size_t probes) const {
  return static_cast<int64_t>(probes) *
         (Duration(std::chrono::seconds(1)) / static_cast<int64_t>(options_.rate));
}

bool Engine::is_stretched() const {
  return options_.interval > Duration{0} && time_to_send(targets_.size()) > options_.interval;
}

// Plans the next round, assuming one selected path for each pair of sites.
Engine::Round Engine::round() const {
  const size_t spare = targets_.paths() - targets_.links();
  Round plan{targets_.size()};
  while (plan.spare_every < limits::kSparePathRoundsMax && time_to_send(plan.probes) > options_.interval)
    plan.probes = targets_.size() - spare + spare / ++plan.spare_every;
  plan.duration = std::max(options_.interval, time_to_send(plan.probes));
  return plan;
}

// True for a path that no policy has selected. If no path between two sites is selected, the path between
// their first uplinks doesn't count as spare.
bool Engine::is_spare(const Target& target) const {
  if (!target.is_path) return false;
  const Tables& tables = world_.tables();
  bool has_selected = false;
  for (const PolicyPair& pair :
       tables.pairs_of(SiteLink{target.path.source_site, target.path.destination_site})) {
    const PathKey* selected = selected_path(tables, pair);
    if (selected != nullptr && *selected == target.path) return false;
    has_selected = has_selected || selected != nullptr;
  }
  return has_selected || !target.is_first_line;
}

void Engine::send_due(Now now) {
  if (options_.interval == Duration{0} || targets_.size() == 0) {
    next_probe_ = now.mono;
    return;
  }
  const Round plan = round();
  // Don't send a burst for probes that could not be sent in time.
  if (now.mono - next_probe_ > plan.duration) next_probe_ = now.mono;
  const Duration spacing = plan.duration / static_cast<int64_t>(plan.probes);
  for (size_t i = 0;
       i < pace_.burst() * plan.spare_every && next_probe_ <= now.mono && pace_.allows(now.mono); ++i) {
    if (cursor_ >= targets_.size()) {
      cursor_ = 0;
      ++rounds_;
    }
    const std::shared_ptr<Target>& target = targets_.at(cursor_++);
    if (target->is_removed || ((cursor_ + rounds_) % plan.spare_every != 0 && is_spare(*target))) continue;
    if (!skips_idle(*target, now)) probe(target, world_.now());
    next_probe_ = next_probe_ + spacing;
  }
}

// Quick probes and follow-ups use at most half of the rate, so that the other targets are still probed if
// many fail at once.
void Engine::send_quick(Instant now) {
  for (size_t i = 0; i < pace_.burst() && !quick_.empty() && quick_.front().next <= now &&
                     quick_pace_.allows(now) && pace_.allows(now);
       ++i) {
    QuickProbes due = std::move(quick_.front());
    quick_.pop_front();
    if (due.target->reachability().missed_in_a_row() < limits::kProbesToSuspect) continue;
    if (is_stretched() && due.target->has_dead_end()) continue;
    quick_pace_.sent(now);
    probe(due.target, world_.now());
    due.next = now + limits::kQuickProbeSpacing;
    if (--due.left > 0) quick_.push_back(std::move(due));
  }
}

// Follow-ups are sent only once some target has responded and this node isn't cut off.
bool Engine::sends_follow_ups() const { return is_stretched() && !witnesses_.empty() && !is_cut_off_; }

void Engine::send_follow_ups(Instant now) {
  if (!sends_follow_ups()) return;
  for (size_t i = 0; i < pace_.burst() && quick_pace_.allows(now) && pace_.allows(now); ++i) {
    const std::shared_ptr<Target> target = follow_ups_.take(now, options_.interval);
    if (!target) return;
    quick_pace_.sent(now);
    probe(target, world_.now());
  }
}

// Probes a few targets that have responded before (witnesses). A long round, or a round with idle targets,
// may probe only dead targets for a while, and this node must not conclude that it is cut off.
void Engine::ask_witnesses(Instant now) {
  const Duration pause = is_cut_off_ && !is_stretched()
                             ? node_idle_interval(0, options_.interval) / kDeadLineSpeedup
                             : options_.interval;
  if (options_.interval == Duration{0} || now - std::max(last_heard_, witnesses_asked_) < pause) return;
  witnesses_asked_ = now;
  for (const std::shared_ptr<Target>& witness : witnesses_) {
    if (is_stretched() || witness->is_idle) probe(witness, world_.now());
  }
}

void Engine::follow_new(const std::shared_ptr<Target>& target) {
  if (target->is_followed) return;
  const bool is_first = target->is_path && target->is_first_line;
  follow_ups_.add(target, is_first ? Urgency::kFirstPathOfLink : Urgency::kOtherNew, limits::kProbesJudged);
}

void Engine::follow_up(const std::shared_ptr<Target>& target, bool answered, bool is_quality_unexpected) {
  const Reachability& reachability = target->reachability();
  const std::optional<bool> held = reachability.held();
  if (!held) return reachability.is_ready() ? note_change(target) : follow_new(target);
  if (!*held && !answered) target->follow_ups = 0;
  if (*held == answered && !(answered && is_quality_unexpected)) return;
  if (answered) note_change(target);
  const Urgency urgency = !target->is_path    ? Urgency::kEndpoint
                          : is_spare(*target) ? Urgency::kSparePath
                                              : Urgency::kSelectedPath;
  follow_ups_.add(target, urgency, limits::kProbesJudged);
  if (answered || !target->is_path) return;
  // Probe both uplinks too: if one of them is down, that settles the status of all its paths.
  for (const std::shared_ptr<Target>& end : {target->source, target->destination}) {
    if (!end->is_dead_endpoint()) follow_ups_.add(end, Urgency::kEndpoint, limits::kProbesToSuspect);
  }
}

// Called when an uplink has gone down or come up.
void Engine::reconsider_paths(const Target& endpoint) {
  const bool is_recovering = is_stretched() && !endpoint.is_dead_endpoint();
  for (const std::weak_ptr<Target>& known : endpoint.paths) {
    const std::shared_ptr<Target> path = known.lock();
    if (!path) continue;
    note_change(path);
    if (is_recovering) follow_ups_.add(path, Urgency::kSparePath, limits::kProbesJudged);
  }
}

Instant Engine::next_turn(Instant now) {
  const bool probes = options_.interval > Duration{0} && targets_.size() > 0;
  const Instant work = std::min({probes ? next_probe_ : Instant::never(),
                                 quick_.empty() ? Instant::never() : quick_.front().next,
                                 sends_follow_ups() ? follow_ups_.deadline(now) : Instant::never(),
                                 targets_.is_sweeping() ? now : Instant::never(), under_way_.deadline()});
  // Limit the number of wake-ups; everything that is due by then is done together.
  return std::min(next_second_, std::max(work, now + limits::kProbeTurn));
}

}  // namespace patronus::sdwan
