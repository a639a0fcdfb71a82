#include "io/programs/sdwan/site/liveness.h"

#include <algorithm>
#include <string_view>

#include "io/services/sdwan/probes/limits.h"

namespace patronus::ctl::agent {
namespace {

constexpr Duration kDeadAfter = std::chrono::seconds(2);
// An uplink is dead after this many unanswered probes in a row to any peers. Its paths then fail over without
// waiting for their own timeouts.
constexpr size_t kMissesOfDeadLine = 64;
// Quick rounds last until the path counts as dead, and then long enough to try each other path.
constexpr size_t kQuickRounds = (kDeadAfter - kPeerProbeInterval) / limits::kQuickProbeSpacing + 2;
// If the selected path fails again within this time, it must respond twice as long before the next failback.
constexpr Duration kRelapseWithin = std::chrono::minutes(10);
constexpr size_t kAnswersToReturnMax = 8 * limits::kProbesHeardToRise;
static_assert(kQuickRounds > limits::kProbesMissedToFall);

template <typename Paths>
std::optional<size_t> position_of_path(const Paths& paths, std::string_view id) {
  const auto at = std::find_if(paths.begin(), paths.end(), [&](const auto& path) { return path.id == id; });
  return at == paths.end() ? std::nullopt : std::optional(static_cast<size_t>(at - paths.begin()));
}

}  // namespace

void Liveness::follow(const std::vector<WatchedPair>& pairs, Instant now) {
  const std::vector<Pair> before = std::exchange(pairs_, {});
  std::unordered_map<std::string_view, const Pair*> by_key;
  for (const Pair& pair : before) by_key.emplace(pair.key, &pair);
  positions_.clear();
  rounds_.clear();
  const auto count = static_cast<int64_t>(pairs.size());
  interval_ = std::max<Duration>(kPeerProbeInterval, Duration(std::chrono::seconds(2)) * count /
                                                         static_cast<int64_t>(kPeerProbesPerSecond));
  pairs_.reserve(pairs.size());
  for (size_t index = 0; index < pairs.size(); ++index) {
    const auto old = by_key.find(pairs[index].key);
    Pair& pair =
        pairs_.emplace_back(carried_over(pairs[index], old == by_key.end() ? nullptr : old->second, now));
    if (old == by_key.end()) pair.round = now + interval_ * static_cast<int64_t>(index) / count;
    enter(index);
  }
}

void Liveness::update(size_t pair, const WatchedPair& watched, Instant now) {
  rounds_.erase({pairs_[pair].round, pair});
  for (const Path& path : pairs_[pair].paths) positions_.erase(path.token);
  pairs_[pair] = carried_over(watched, &pairs_[pair], now);
  enter(pair);
}

void Liveness::enter(size_t index) {
  const Pair& pair = pairs_[index];
  for (size_t path = 0; path < pair.paths.size(); ++path)
    positions_.emplace(pair.paths[path].token, Place{index, path});
  if (pair.in_use) rounds_.emplace(pair.round, index);
}

Liveness::Pair Liveness::carried_over(const WatchedPair& watched, const Pair* old, Instant now) {
  Pair pair = old != nullptr ? *old : Pair{};
  pair.key = watched.key;
  pair.paths.clear();
  for (const WatchedPath& path : watched.paths) {
    const std::optional<size_t> known = old != nullptr ? position_of_path(old->paths, path.id) : std::nullopt;
    pair.paths.push_back(known ? old->paths[*known] : Path{.id = path.id, .token = ++last_token_});
    pair.paths.back().line = line_of(path.line);
  }
  const auto moved = [&](std::optional<size_t> position) {
    return position ? position_of_path(pair.paths, old->paths[*position].id) : std::nullopt;
  };
  pair.selected = position_of_path(pair.paths, watched.selected);
  if (old == nullptr) {
    pair.in_use = position_of_path(pair.paths, watched.used_before);
    if (!pair.in_use) pair.in_use = pair.selected;
    pair.answers_to_return = limits::kProbesHeardToRise;
    return pair;
  }
  pair.in_use = moved(old->in_use);
  if (pair.selected && (!pair.in_use || pair.selected != moved(old->selected))) take_selection(pair, now);
  return pair;
}

// Adopts the cluster's newly selected path. The cluster may not yet know of a failure that this site has just
// seen, so a path that missed its last probe must answer one probe before it replaces a working path.
void Liveness::take_selection(Pair& pair, Instant now) const {
  pair.returned.reset();
  pair.round = pair.next_probe = now;
  Path& selected = pair.paths[*pair.selected];
  const bool works =
      pair.in_use && pair.paths[*pair.in_use].answered && !is_dead(pair.paths[*pair.in_use], now);
  const bool must_answer = works && pair.in_use != pair.selected && selected.silence.probes > 0;
  pair.answers_to_return = must_answer ? 1 : limits::kProbesHeardToRise;
  if (must_answer || pair.in_use == pair.selected) return;
  selected.silence = {};
  pair.in_use = pair.selected;
}

// Returns the uplink's position in lines_, and adds it if it is new. Entries are never removed, since a site
// has few uplinks.
size_t Liveness::line_of(const std::string& name) {
  const auto at = std::ranges::find(lines_, name, &std::pair<std::string, Silence>::first);
  if (at != lines_.end()) return static_cast<size_t>(at - lines_.begin());
  lines_.emplace_back(name, Silence{});
  return lines_.size() - 1;
}

std::vector<Liveness::Probe> Liveness::due(Instant now) {
  std::vector<Probe> probes;
  while (deadline() <= now && pace_.allows(now)) {
    auto round = rounds_.extract(rounds_.begin());
    const size_t index = round.value().second;
    run_round(index, now, probes);
    round.value().first = pairs_[index].round;
    rounds_.insert(std::move(round));
  }
  return probes;
}

void Liveness::run_round(size_t index, Instant now, std::vector<Probe>& probes) {
  leave_if_dead(index, now);
  Pair& pair = pairs_[index];
  const Path& used = pair.paths[*pair.in_use];
  const size_t missed = used.silence.probes;
  const bool is_quick = missed > 0 && missed < kQuickRounds + pair.paths.size();
  if (!is_quick && now < pair.next_probe) {
    pair.round = pair.next_probe;
    return;
  }
  if (missed == 0) pair.next_candidate = 0;
  const bool searches = missed >= limits::kProbesToSuspect || (missed > 0 && is_line_dead(used, now));
  send({index, *pair.in_use}, now, probes);
  if (searches && pair.paths.size() > 1) {
    if (pair.next_candidate % pair.paths.size() == pair.in_use) ++pair.next_candidate;
    send({index, pair.next_candidate++ % pair.paths.size()}, now, probes);
  } else if (pair.selected && pair.selected != pair.in_use && (!is_quick || pair.answers_to_return == 1)) {
    send({index, *pair.selected}, now, probes);
  }
  pair.next_probe = now + interval_;
  pair.round = now + (is_quick ? limits::kQuickProbeSpacing : kPeerProbeInterval);
}

void Liveness::send(Place position, Instant now, std::vector<Probe>& probes) {
  note_probe(position, now);
  probes.push_back({position, token_of(position)});
}

void Liveness::note_probe(Place position, Instant now) {
  Path& path = pairs_[position.pair].paths[position.path];
  if (path.silence.probes > 0) path.answers_in_a_row = 0;
  path.silence.add(now);
  pairs_[position.pair].silence.add(now);
  lines_[path.line].second.add(now);
  pace_.sent(now);
}

bool Liveness::is_silent(size_t pair, Instant now) const {
  const Pair& watched = pairs_[pair];
  return watched.in_use && watched.silence.probes >= kQuickRounds + 2 * watched.paths.size() &&
         now - watched.silence.since >= kDeadAfter + limits::kProbeTimeout;
}

bool Liveness::is_steady(size_t pair) const {
  const Pair& watched = pairs_[pair];
  return watched.in_use && watched.paths[*watched.in_use].answers_in_a_row >= limits::kProbesHeardToRise;
}

bool Liveness::is_line_dead(const Path& path, Instant now) const {
  const Silence& line = lines_[path.line].second;
  return line.probes >= kMissesOfDeadLine && now - line.since >= kDeadAfter;
}

bool Liveness::is_dead(const Path& path, Instant now) const {
  if (path.silence.probes > 1 && is_line_dead(path, now)) return true;
  return path.silence.probes >= limits::kProbesMissedToFall && now - path.silence.since >= kDeadAfter;
}

void Liveness::leave_if_dead(size_t index, Instant now) {
  Pair& pair = pairs_[index];
  const Path& used = pair.paths[*pair.in_use];
  if (!is_dead(used, now)) return;
  const auto other = std::find_if(pair.paths.begin(), pair.paths.end(), [&](const Path& path) {
    return &path != &used && path.answered && *path.answered > used.silence.since;
  });
  if (other == pair.paths.end()) return;
  if (pair.in_use == pair.selected) {
    const bool is_relapse = pair.returned && now - *pair.returned < kRelapseWithin;
    pair.answers_to_return =
        is_relapse ? std::clamp(2 * pair.answers_to_return, limits::kProbesHeardToRise, kAnswersToReturnMax)
                   : limits::kProbesHeardToRise;
  }
  const auto to = static_cast<size_t>(other - pair.paths.begin());
  switches_.push_back({index, *pair.in_use, to, false});
  pair.in_use = to;
  pair.next_candidate = 0;
}

std::optional<Liveness::Place> Liveness::find(uint64_t token) const {
  const auto at = positions_.find(token);
  return at == positions_.end() ? std::nullopt : std::optional(at->second);
}

void Liveness::answered(uint64_t token, Instant sent, Instant now) {
  const std::optional<Place> position = find(token);
  if (!position || sent > now || sent < now - limits::kProbeTimeout) return;
  Pair& pair = pairs_[position->pair];
  Path& path = pair.paths[position->path];
  if (path.answered && sent <= *path.answered) return;
  path.answered = sent;
  path.silence = pair.silence = {};
  lines_[path.line].second = {};
  if (++path.answers_in_a_row < pair.answers_to_return || position->path != pair.selected ||
      pair.in_use == pair.selected)
    return;
  switches_.push_back({position->pair, *pair.in_use, position->path, true});
  pair.in_use = pair.selected;
  pair.returned = now;
}

}  // namespace patronus::ctl::agent
