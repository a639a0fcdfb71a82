// The history of a simulated machine, which only trials record.
#include <algorithm>
#include <utility>

#include "sim/world/host.h"

namespace patronus::sim {

void Host::record_history() {
  run(process_, [this](Driver& driver) {
    for (const history::Record& record : driver.take_history(Duration{}))
      history_[record.track].push_back(history::encode_points(record.points));
  });
}

bool Host::query_history(history::Query&& query) {
  if (history_.empty()) return false;
  history::Answer answer{std::move(query), {}};
  const history::Query& asked = answer.query;
  for (const auto& [track, blocks] : history_) {
    const bool is_asked = std::any_of(asked.tracks.begin(), asked.tracks.end(), [&](const std::string& one) {
      return one.ends_with('/') ? track.starts_with(one) : track == one;
    });
    std::vector<history::Point> points;
    for (const std::string& block : blocks) {
      std::vector<history::Point> decoded = history::decode_points(block).value();
      for (history::Point& point : decoded) {
        if (is_asked && point.at >= asked.from && point.at < asked.to) points.push_back(std::move(point));
      }
    }
    if (!points.empty()) answer.tracks[track] = history::summarise(points, asked.step);
  }
  events_.after(delays_.between(profile_.sync_min, profile_.sync_max), [this, process = process_, answer] {
    run(process, [answer](Driver& driver) { driver.history_answered(answer); });
  });
  return true;
}

}  // namespace patronus::sim
