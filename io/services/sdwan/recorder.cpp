#include "io/services/sdwan/recorder.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace patronus::history {
namespace {

double ms_of(Duration duration) { return std::chrono::duration<double, std::milli>(duration).count(); }

Summary percent(bool holds) { return Summary::of(holds ? 100 : 0); }

bool is_selected(const Tables& tables, const PathKey& path) {
  return std::ranges::any_of(tables.pairs_of(SiteLink{path.source_site, path.destination_site}),
                             [&](const PolicyPair& pair) {
                               const PathKey* selected = selected_path(tables, pair);
                               return selected != nullptr && *selected == path;
                             });
}

}  // namespace

Point point_of(const sdwan::Sample& sample) {
  const Summary none;
  return {sample.at.unix_ms / 1'000,
          {sample.answered ? Summary::of(sample.latency_us / 1e3) : none,
           sample.answered ? Summary::of(sample.jitter_us / 1e3) : none, Summary::of(sample.loss_ppm / 1e4),
           Summary::of(sample.score)}};
}

void Recorder::wrote_log(Duration took) { disk_.add(Summary::of(ms_of(took))); }

void Recorder::follow_leader(bool is_known, Instant now) {
  if (is_known == !pause_since_) return;
  if (is_known) longest_pause_ = std::max<Duration>(longest_pause_, now - *pause_since_);
  pause_since_ = is_known ? std::nullopt : std::optional(now);
}

Point Recorder::node_point(Now now, const Status& status, const Totals& totals) {
  const double seconds = std::max(0.001, std::chrono::duration<double>(now.mono - former_at_).count());
  const Duration pause = std::max<Duration>(std::exchange(longest_pause_, Duration{}),
                                            pause_since_ ? now.mono - *pause_since_ : Duration{});
  Summary disk = std::exchange(disk_, {});
  disk.seconds = std::min<uint32_t>(disk.seconds, 1);
  const auto own = std::find_if(status.nodes.begin(), status.nodes.end(),
                                [&](const NodeView& node) { return node.id == status.id; });
  Point point{now.wall.unix_ms / 1'000, {disk, Summary::of(ms_of(pause)), {}, {}, {}, {}, {}}};
  if (own != status.nodes.end()) point.values[2] = Summary::of(static_cast<double>(own->lag_entries));
  if (former_) {
    point.values[3] = Summary::of(static_cast<double>(totals.requests - former_->requests) / seconds);
    point.values[4] = Summary::of(100 * (totals.cpu_seconds - former_->cpu_seconds) / seconds);
    point.values[5] = Summary::of(ms_of(totals.loop_delay));
    if (const uint64_t timed = totals.timed_requests - former_->timed_requests; timed > 0) {
      point.values[6] =
          Summary::of(1e3 * (totals.request_seconds - former_->request_seconds) / static_cast<double>(timed));
    }
  }
  former_ = totals;
  former_at_ = now.mono;
  return point;
}

std::vector<Record> Recorder::take(Now now, const Status& status, const Totals& totals, const Tables& tables,
                                   const sdwan::Samples* samples) {
  std::vector<Record> records;
  records.push_back({std::string(kNodeTrack), {node_point(now, status, totals)}});
  for (const NodeView& node : status.nodes) {
    if (node.id == status.id || node.role == "expected") continue;
    records.push_back(
        {std::string(kPeerTracks) + node.id, {Point{now.wall.unix_ms / 1'000, {percent(node.healthy)}}}});
  }
  if (samples != nullptr) add_paths(now.wall, tables, *samples, records);
  return records;
}

// Each turn takes the next sixtieth of the paths, in the order of their keys.
void Recorder::add_paths(WallTime now, const Tables& tables, const sdwan::Samples& samples,
                         std::vector<Record>& records) {
  turn_ = (turn_ + 1) % recorded_ms_.size();
  int64_t& recorded_ms = recorded_ms_.at(turn_);
  // After a start or a jump of the clock, only the last minute.
  const int64_t turns_ms = limits::kHistoryPathTurns * 1'000;
  const bool is_known = recorded_ms > now.unix_ms - 2 * turns_ms && recorded_ms < now.unix_ms;
  const WallTime from{(is_known ? recorded_ms : now.unix_ms - turns_ms) + 1};
  recorded_ms = now.unix_ms;
  const auto& paths = tables.paths();
  auto at = turn_ == 0 ? paths.begin() : paths.upper_bound(last_path_);
  const size_t share = (paths.size() + recorded_ms_.size() - 1) / recorded_ms_.size();
  if (turn_ == 0) last_path_ = {};
  for (size_t taken = 0; taken < share && at != paths.end(); ++taken, ++at) {
    last_path_ = at->first;
    if (paths.size() > limits::kHistorySparePathsMax && !is_selected(tables, at->first)) continue;
    Record record{std::string(kPathTracks) + path_id(at->first), {}};
    for (const sdwan::Sample& sample : samples.since(at->first, from))
      record.points.push_back(point_of(sample));
    if (!record.points.empty()) records.push_back(std::move(record));
  }
}

}  // namespace patronus::history
