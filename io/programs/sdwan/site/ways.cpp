#include "io/programs/sdwan/site/ways.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace patronus::ctl::agent {

void WayChooser::succeeded() {
  std::ranges::fill(endpoint_failures_, 0);
  way_failures_.clear();
  tried_.clear();
}

bool WayChooser::failed(bool was_reached, std::vector<Way> lines) {
  std::vector<Way> ways = std::move(lines);
  ways.emplace_back();
  ++endpoint_failures_[current_.endpoint];
  tried_.insert(current_);
  if (was_reached) {
    for (const Way& way : ways) tried_.insert({way, current_.endpoint});
    ways.insert(ways.begin(), current_.way);
  } else {
    ++way_failures_[current_.way];
  }
  const std::optional<Attempt> next = best_untried(ways);
  if (!next) succeeded();
  current_ = next.value_or(Attempt{{}, (current_.endpoint + 1) % endpoint_failures_.size()});
  return next.has_value();
}

std::optional<Attempt> WayChooser::best_untried(const std::vector<Way>& ways) {
  std::optional<Attempt> best;
  size_t least = SIZE_MAX;
  for (const Way& way : ways) {
    for (size_t step = 1; step <= endpoint_failures_.size(); ++step) {
      const Attempt attempt{way, (current_.endpoint + step) % endpoint_failures_.size()};
      const size_t failures = way_failures_[way] + endpoint_failures_[attempt.endpoint];
      if (failures >= least || tried_.contains(attempt)) continue;
      best = attempt;
      least = failures;
    }
  }
  return best;
}

}  // namespace patronus::ctl::agent
