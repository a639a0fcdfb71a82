#include "core/state/sdwan/path_selection.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/state/sdwan/tables.h"

namespace patronus {
namespace {

// These determine what an entry does, so another value would need a new protocol version.
constexpr int64_t kHoldMs = 180'000;
constexpr int64_t kSettlingMs = 30'000;
constexpr int kScoreMargin = 10;
constexpr int64_t kLossMarginPpm = 30'000;
constexpr uint32_t kLatencyMarginUs = 5'000;  // or more: a fifth of the latency, or the jitter
constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kDayHours = 24;

uint64_t cost_of_line(const Site& site, const std::string& address) {
  const auto& lines = site.fields.endpoints;
  const auto line = std::ranges::find(lines, address, &SiteEndpoint::address);
  return line == lines.end() ? 0 : line->cost_per_gb_micros;
}

// Traffic leaves through the source's line and enters through the destination's.
uint64_t cost_between(const Site& source, const Site& destination, const PathKey& key) {
  return cost_of_line(source, key.source_endpoint) + cost_of_line(destination, key.destination_endpoint);
}

}  // namespace

std::optional<PathObstacle> obstacle_of(const PolicyFields& fields, const PathVerdict& path) {
  if (path.status == PathStatus::kDown) return PathObstacle{SwitchReason::kDown};
  if (path.latency_us > fields.max_latency_us.value_or(UINT32_MAX))
    return PathObstacle{SwitchReason::kLatency, path.latency_us};
  if (path.jitter_us > fields.max_jitter_us.value_or(UINT32_MAX))
    return PathObstacle{SwitchReason::kJitter, path.jitter_us};
  if (path.loss_ppm > fields.max_loss_ppm.value_or(UINT32_MAX))
    return PathObstacle{SwitchReason::kLoss, path.loss_ppm};
  return std::nullopt;
}

uint64_t cost_of(const Tables& tables, const PathKey& key) {
  return cost_between(*tables.site(key.source_site), *tables.site(key.destination_site), key);
}

// A path is clearly better if it leads by a margin in its score or in the preferred metric.
bool is_clearly_better(const Tables& tables, PathPreference prefer, const PathVerdict& best,
                       const PathVerdict& used) {
  if (used.score + kScoreMargin <= best.score) return true;
  if (prefer == PathPreference::kCost) return cost_of(tables, best.key) < cost_of(tables, used.key);
  if (prefer == PathPreference::kLoss) return best.loss_ppm + kLossMarginPpm <= used.loss_ppm;
  const int64_t margin_us = std::max({kLatencyMarginUs, used.latency_us / 5, used.jitter_us, best.jitter_us});
  return best.latency_us + margin_us <= used.latency_us;
}

namespace {

// Lower is better. If the first values are equal, the second ones decide.
using Badness = std::pair<uint64_t, uint64_t>;
Badness badness(const PolicyPair& pair, const PathVerdict& path) {
  const uint64_t by_score = 100 - static_cast<uint64_t>(path.score);
  switch (pair.policy->fields.prefer) {
    case PathPreference::kScore:
      return {by_score, path.latency_us};
    case PathPreference::kLatency:
      return {path.latency_us, by_score};
    case PathPreference::kLoss:
      return {path.loss_ppm, by_score};
    case PathPreference::kCost:
      return {cost_between(*pair.source, *pair.destination, path.key), by_score};
  }
  return {by_score, 0};
}

// Null if the path is no longer the pair's, or has no result.
const PathVerdict* verdict_of(const Tables& tables, const PolicyPair& pair, const PathKey& key) {
  if (!pair.policy->fields.enabled || key.source_site != pair.source->id ||
      key.destination_site != pair.destination->id)
    return nullptr;
  const auto at = tables.paths().find(key);
  return at == tables.paths().end() || !at->second ? nullptr : &at->second->verdict;
}

struct Decision {
  std::optional<PathObstacle> leaves;  // why the selection goes to the best path; nullopt: it stays
  int64_t due_lease_ms = 0;
};

Decision decide(const Tables& tables, const PolicyPair& pair, const Selection& before,
                const PathVerdict* best, Index at, int64_t lease_ms) {
  const PolicyFields& fields = pair.policy->fields;
  if (!before.path) return best == nullptr ? Decision{} : Decision{PathObstacle{SwitchReason::kUsable}};
  const PathVerdict* used = verdict_of(tables, pair, *before.path);
  if (used == nullptr) return {PathObstacle{SwitchReason::kChanged}};
  if (const std::optional<PathObstacle> obstacle = obstacle_of(fields, *used)) return {obstacle};
  PATRONUS_INVARIANT(best != nullptr, "there is a best path if the selected path is usable");
  if (pair.policy->mod_revision == at && best != used) return {PathObstacle{SwitchReason::kChanged}};
  if (!is_clearly_better(tables, fields.prefer, *best, *used)) return {};
  if (pair.source->mod_revision == at || pair.destination->mod_revision == at)
    return {PathObstacle{SwitchReason::kChanged}};
  const int64_t due = before.due_lease_ms != 0 ? before.due_lease_ms : lease_ms + kHoldMs;
  if (lease_ms < before.settled_lease_ms || lease_ms >= due) return {PathObstacle{SwitchReason::kBetter}};
  return {std::nullopt, due};
}

// Picks a fallback path while no path meets the limits. It goes by score, whatever the policy prefers: a
// cheap path that loses half of its packets is useless.
uint64_t second_choice_of(const Tables& tables, const PolicyPair& pair, uint64_t before) {
  const PathVerdict* best = nullptr;
  const PathVerdict* used = nullptr;
  for (const Tables::PathRow* row : tables.paths_of(*pair.source, *pair.destination)) {
    if (!row->second || row->second->verdict.status == PathStatus::kDown) continue;
    const PathVerdict& path = row->second->verdict;
    if (best == nullptr || path.score > best->score) best = &path;
    if (before != 0 && path_number(path.key) == before) used = &path;
  }
  if (best == nullptr) return 0;
  return used != nullptr && used->score + kScoreMargin > best->score ? before : path_number(best->key);
}

// Adds the time from since_wall_ms until `now_ms` to the lapses.
void close_period(Selection& selection, int64_t now_ms) {
  std::vector<Lapse>& lapses = selection.lapses;
  const int64_t first_hour = now_ms / kHourMs - static_cast<int64_t>(limits::kComplianceHoursKept);
  int64_t from = std::max(selection.since_wall_ms, first_hour * kHourMs);
  while (selection.compliance != Compliance::kWithin && from < now_ms) {
    const int64_t hour = from / kHourMs;
    const int64_t until = std::min(now_ms, (hour + 1) * kHourMs);
    if (lapses.empty() || lapses.back().hour < hour) lapses.push_back({hour});
    Lapse& lapse = lapses.back();
    (selection.compliance == Compliance::kOutside ? lapse.outside_ms : lapse.unmeasured_ms) +=
        static_cast<uint32_t>(until - from);
    from = until;
  }
  while (!lapses.empty() &&
         (lapses.front().hour < first_hour || lapses.size() > limits::kComplianceHoursKept + 1))
    lapses.erase(lapses.begin());
  selection.since_wall_ms = now_ms;
}

// Bounds a selection's row at about 2 KB. Lapses older than a day are merged per day, under the last hour of
// that day that had a lapse.
void shorten_history(Selection& selection, int64_t now_ms) {
  std::vector<Lapse> merged;
  for (const Lapse& lapse : selection.lapses) {
    const bool joins = !merged.empty() && lapse.hour < now_ms / kHourMs - kDayHours &&
                       lapse.hour / kDayHours == merged.back().hour / kDayHours;
    if (!joins) merged.emplace_back();
    merged.back() = {lapse.hour, merged.back().outside_ms + lapse.outside_ms,
                     merged.back().unmeasured_ms + lapse.unmeasured_ms};
  }
  selection.lapses = std::move(merged);
  std::vector<PathSwitch>& switches = selection.switches;
  const size_t kept = std::min(switches.size(), limits::kPathSwitchesKeptOfMany);
  switches = std::vector(switches.end() - static_cast<ptrdiff_t>(kept), switches.end());
}

void switch_path(Selection& selection, const PathVerdict* to, const PathObstacle& why, const Stamp& stamp) {
  const uint64_t from = selection.path ? path_number(*selection.path) : 0;
  if (!selection.path) selection.settled_lease_ms = stamp.lease_ms + kSettlingMs;
  selection.path = to == nullptr ? std::nullopt : std::optional(to->key);
  std::vector<PathSwitch>& switches = selection.switches;
  if (switches.size() >= limits::kPathSwitchesKept) switches.erase(switches.begin());
  switches.push_back({stamp.wall_ms, from, to == nullptr ? 0 : path_number(to->key), why.reason, why.value});
  ++selection.switch_count;
}

}  // namespace

std::optional<double> Selection::share_within(int64_t hours, int64_t now_wall_ms) const {
  Selection closed = *this;
  close_period(closed, now_wall_ms);
  const int64_t first_hour = now_wall_ms / kHourMs - hours;
  int64_t measured_ms = now_wall_ms - std::max(first_wall_ms, first_hour * kHourMs);
  int64_t outside_ms = 0;
  for (const Lapse& lapse : closed.lapses) {
    if (lapse.hour < first_hour) continue;
    measured_ms -= lapse.unmeasured_ms;
    outside_ms += lapse.outside_ms;
  }
  if (measured_ms <= 0) return std::nullopt;
  return 1 - static_cast<double>(std::min(outside_ms, measured_ms)) / static_cast<double>(measured_ms);
}

void Selection::set_back(int64_t wall_ms) {
  since_wall_ms = std::min(since_wall_ms, wall_ms);
  first_wall_ms = std::min(first_wall_ms, wall_ms);
  for (PathSwitch& change : switches) change.wall_ms = std::min(change.wall_ms, wall_ms);
  while (!lapses.empty() && lapses.back().hour > wall_ms / kHourMs) lapses.pop_back();
  if (lapses.empty() || lapses.back().hour < wall_ms / kHourMs) return;
  const auto passed_ms = static_cast<uint32_t>(wall_ms % kHourMs);
  lapses.back().outside_ms = std::min(lapses.back().outside_ms, passed_ms);
  lapses.back().unmeasured_ms = std::min(lapses.back().unmeasured_ms, passed_ms - lapses.back().outside_ms);
}

PathScan scan_paths(const Tables& tables, const PolicyPair& pair) {
  const PolicyFields& fields = pair.policy->fields;
  PathScan scan;
  if (!fields.enabled) return scan;
  bool is_complete = true;
  Badness of_best;
  for (const Tables::PathRow* row : tables.paths_of(*pair.source, *pair.destination)) {
    is_complete = is_complete && row->second;
    if (!row->second) continue;
    const PathVerdict& path = row->second->verdict;
    scan.is_any_up = scan.is_any_up || path.status != PathStatus::kDown;
    if (obstacle_of(fields, path)) continue;
    const Badness own = badness(pair, path);
    if (scan.best != nullptr && own >= of_best) continue;
    scan.best = &path;
    of_best = own;
  }
  if (scan.best != nullptr) {
    scan.compliance = Compliance::kWithin;
  } else if (is_complete) {
    scan.compliance = Compliance::kOutside;
  }
  return scan;
}

std::vector<const PathKey*> fallback_order(const Tables& tables, const PolicyPair& pair) {
  enum class Grade : uint8_t { kSelected, kUsable, kBeyondLimit, kUnmeasured, kDown };
  using Rank = std::pair<Grade, Badness>;
  const PathKey* selected = selected_path(tables, pair);
  const auto rank_of = [&](const Tables::PathRow& row) -> Rank {
    if (selected != nullptr && *selected == row.first) return {Grade::kSelected, {}};
    if (!row.second) return {Grade::kUnmeasured, {}};
    const PathVerdict& path = row.second->verdict;
    if (path.status == PathStatus::kDown) return {Grade::kDown, {}};
    return {obstacle_of(pair.policy->fields, path) ? Grade::kBeyondLimit : Grade::kUsable,
            badness(pair, path)};
  };
  std::vector<std::pair<Rank, const PathKey*>> ranked;
  for (const Tables::PathRow* row : tables.paths_of(*pair.source, *pair.destination))
    ranked.emplace_back(rank_of(*row), &row->first);
  std::ranges::stable_sort(ranked, {}, &std::pair<Rank, const PathKey*>::first);
  std::vector<const PathKey*> order;
  order.reserve(ranked.size());
  for (const auto& [rank, key] : ranked) order.push_back(key);
  return order;
}

std::optional<Selection> next_selection(const Tables& tables, const PolicyPair& pair, const Selection* before,
                                        Index at, const Stamp& stamp) {
  std::optional<Selection> next;
  if (before == nullptr) {
    before = &next.emplace();
    next->first_wall_ms = next->since_wall_ms = stamp.wall_ms;
  }
  const PathScan scan = scan_paths(tables, pair);
  const Decision decision = decide(tables, pair, *before, scan.best, at, stamp.lease_ms);
  const bool needs_second = scan.best == nullptr && scan.is_any_up && tables.has(protocol::kUplinks);
  const uint64_t second = needs_second ? second_choice_of(tables, pair, before->second_choice) : 0;
  if (!decision.leaves && second == before->second_choice && decision.due_lease_ms == before->due_lease_ms &&
      scan.compliance == before->compliance)
    return next;
  if (!next) next = *before;
  next->due_lease_ms = decision.due_lease_ms;
  next->second_choice = second;
  if (scan.compliance != next->compliance) close_period(*next, stamp.wall_ms);
  next->compliance = scan.compliance;
  if (decision.leaves) switch_path(*next, scan.best, *decision.leaves, stamp);
  if (tables.pair_count() > limits::kPairsWithLongHistoryMax) shorten_history(*next, stamp.wall_ms);
  return next;
}

const PathKey* selected_path(const Tables& tables, const PolicyPair& pair) {
  if (const Selection* selection = tables.selection(pair))
    return selection->path ? &*selection->path : nullptr;
  const PathVerdict* best = scan_paths(tables, pair).best;
  return best == nullptr ? nullptr : &best->key;
}

}  // namespace patronus
