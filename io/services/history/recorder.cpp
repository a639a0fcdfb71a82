#include "io/services/history/recorder.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace patronus::history {
namespace {

double ms_of(Duration duration) { return std::chrono::duration<double, std::milli>(duration).count(); }

Summary percent(bool holds) { return Summary::of(holds ? 100 : 0); }

}  // namespace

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
  const auto own = std::ranges::find(status.nodes, status.id, &NodeView::id);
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

std::vector<Record> Recorder::take(Now now, const Status& status, const Totals& totals) {
  std::vector<Record> records;
  records.push_back({std::string(kNodeTrack), {node_point(now, status, totals)}});
  for (const NodeView& node : status.nodes) {
    if (node.id == status.id || node.role == "expected") continue;
    records.push_back(
        {std::string(kPeerTracks) + node.id, {Point{now.wall.unix_ms / 1'000, {percent(node.healthy)}}}});
  }
  return records;
}

}  // namespace patronus::history
