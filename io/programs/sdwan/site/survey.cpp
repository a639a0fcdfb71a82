#include "io/programs/sdwan/site/survey.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/score.h"
#include "io/services/sdwan/probes/verdicts.h"

namespace patronus::ctl::agent {
namespace {

constexpr Duration kFindAgainAfter = std::chrono::seconds(5);
// Unchanged measurements are reported again at this interval: a node may lose a report, and the plan doesn't
// echo them.
constexpr Duration kFiguresRepeated = std::chrono::minutes(10);
// Each probe of a dead tunnel makes WireGuard try handshakes for 90 seconds.
constexpr int64_t kIdleDeadPathFactor = 4;

uint32_t distance_of(uint32_t a, uint32_t b) { return std::max(a, b) - std::min(a, b); }
bool is_noticeable(uint32_t reported_us, uint32_t now_us) {
  return distance_of(reported_us, now_us) >= std::max(limits::kLatencyFollowedUs, reported_us / 10);
}

}  // namespace

void Scan::watch(uint64_t token, const std::optional<Watch>& how, Instant now) {
  const auto known = tracks_.find(token);
  if (known != tracks_.end() && how == known->second.how) return;
  if (!how) {
    if (known == tracks_.end()) return;
    schedule_.erase({known->second.next, token});
    tracks_.erase(known);
    return;
  }
  Track& track = tracks_[token];
  // At the idle pace, the losses of an outage would keep the path out of its policies' limits for hours.
  if (how->is_idle() && !track.how.is_idle()) track.quick_probes_left = limits::kProbeWindow;
  track.how = *how;
  to_compare_.insert(token);
  schedule(token, track, now);
}

void Scan::keep_only(const std::function<bool(uint64_t)>& exists) {
  std::erase_if(tracks_, [&](const auto& track) { return !exists(track.first); });
  std::erase_if(schedule_, [&](const auto& due) { return !tracks_.contains(due.second); });
}

void Scan::schedule(uint64_t token, Track& track, Instant now) {
  const bool is_loss_rough = track.is_up == true && track.window.loss_ppm() > 0 &&
                             (!track.window.is_full() || track.quick_probes_left > 0);
  const bool is_in_doubt = track.is_up != track.was_answered || is_loss_rough;
  const bool is_idle_and_dead = track.is_up == false && track.how.is_idle();
  const Duration pause =
      is_in_doubt ? track.how.quick : track.how.usual * (is_idle_and_dead ? kIdleDeadPathFactor : 1);
  schedule_.erase({track.next, token});
  track.next = track.last_sent ? *track.last_sent + pause : now;
  schedule_.emplace(track.next, token);
}

std::vector<uint64_t> Scan::due(Instant now) {
  for (; !sent_.empty() && sent_.front().first + limits::kProbeTimeout <= now; sent_.pop_front()) {
    const auto [at, token] = sent_.front();
    const auto known = tracks_.find(token);
    if (known == tracks_.end() || std::erase(known->second.in_flight, at) == 0) continue;
    known->second.window.lost();
    take_result(token, known->second, false, now);
  }
  std::vector<uint64_t> tokens;
  for (auto at = schedule_.begin();
       at != schedule_.end() && at->first <= now && tokens.size() < limits::kProbesPerTurn; ++at)
    tokens.push_back(at->second);
  return tokens;
}

Instant Scan::deadline() const {
  return std::min(schedule_.empty() ? Instant::never() : schedule_.begin()->first,
                  sent_.empty() ? Instant::never() : sent_.front().first + limits::kProbeTimeout);
}

void Scan::sent(uint64_t token, Instant now) {
  const auto known = tracks_.find(token);
  if (known == tracks_.end()) return;
  known->second.in_flight.push_back(now);
  known->second.last_sent = now;
  if (known->second.quick_probes_left > 0) --known->second.quick_probes_left;
  sent_.emplace_back(now, token);
  schedule(token, known->second, now);
}

void Scan::answered(uint64_t token, Instant sent, Instant now) {
  const auto known = tracks_.find(token);
  if (known == tracks_.end() || std::erase(known->second.in_flight, sent) == 0) return;
  // On the first response, discard earlier losses. They happened before the path came up or the peer had the
  // tunnel.
  if (known->second.window.answers() == 0) {
    known->second.window.forget();
    std::erase_if(known->second.in_flight, [&](Instant earlier) { return earlier < sent; });
  }
  known->second.window.answered(static_cast<uint64_t>((now - sent).count() / 1'000));
  take_result(token, known->second, true, now);
}

void Scan::take_result(uint64_t token, Track& track, bool is_answered, Instant now) {
  track.reachability.follow(track.is_up ? track.is_up : track.how.is_up);
  track.reachability.note(is_answered);
  track.was_answered = is_answered;
  // Older results don't describe the path as it is now.
  if (track.reachability.has_turned()) track.window.keep_latest(limits::kProbesJudged);
  if (track.reachability.is_ready()) track.is_up = track.reachability.state();
  to_compare_.insert(token);
  schedule(token, track, now);
}

bool Scan::needs_report(const Track& track, const Finding& found, Instant now) {
  if (!track.reported || track.reported->is_up != found.is_up) return true;
  const Duration age = now - track.reported_at;
  if (track.how.is_up != found.is_up) return age >= kFindAgainAfter;
  if (!found.is_up || age < limits::kProbeTimeout) return false;
  const sdwan::PathFigures& reported = track.reported->figures;
  const uint32_t loss = distance_of(reported.loss_ppm, found.figures.loss_ppm);
  if (loss >= limits::kLossChangeFollowed ||
      sdwan::is_large_change(
          {{}, PathStatus::kUp, reported.latency_us, reported.jitter_us, reported.loss_ppm, reported.score},
          found.figures))
    return true;
  const bool is_change = loss > 0 || is_noticeable(reported.latency_us, found.figures.latency_us) ||
                         is_noticeable(reported.jitter_us, found.figures.jitter_us);
  return age >= (is_change ? limits::kFiguresFollowed : kFiguresRepeated);
}

std::vector<Scan::Finding> Scan::findings(Instant now, size_t most) {
  std::vector<Finding> all;
  for (auto at = to_compare_.begin(); at != to_compare_.end() && all.size() < most;) {
    const auto known = tracks_.find(*at);
    if (known == tracks_.end() || !known->second.how.is_reported || !known->second.is_up) {
      at = to_compare_.erase(at);
      continue;
    }
    Track& track = known->second;
    const sdwan::ProbeWindow& window = track.window;
    const Finding found{*at,
                        *track.is_up,
                        {window.smoothed_us(), window.jitter_us(), window.loss_ppm(),
                         sdwan::line_score(window.smoothed_us(), window.jitter_us(), window.loss_ppm())}};
    if (needs_report(track, found, now)) {
      track.reported = all.emplace_back(found);
      track.reported_at = now;
    }
    at = track.how.is_up == track.is_up ? to_compare_.erase(at) : std::next(at);
  }
  return all;
}

std::optional<bool> Scan::is_up(uint64_t token) const {
  const auto known = tracks_.find(token);
  return known == tracks_.end() ? std::nullopt : known->second.is_up;
}

}  // namespace patronus::ctl::agent
