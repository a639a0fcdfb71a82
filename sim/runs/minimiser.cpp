#include "sim/runs/minimiser.h"

#include <algorithm>
#include <utility>

namespace patronus::sim {

Minimiser::Minimiser(Decisions decisions, Run run, uint64_t runs_max, Progress progress)
    : decisions_(std::move(decisions)),
      run_(std::move(run)),
      runs_max_(runs_max),
      progress_(std::move(progress)) {}

// Decisions that the run no longer uses are dropped.
bool Minimiser::still_fails() {
  ++runs_;
  std::optional<Decisions> used = run_(decisions_);
  if (!used) return false;
  decisions_ = std::move(*used);
  return true;
}

bool Minimiser::is_there(const Place& place) const {
  const auto track = decisions_.find(place.track);
  return track != decisions_.end() && place.at < track->second.size() && track->second[place.at] != 0;
}

std::vector<Minimiser::Place> Minimiser::places() const {
  std::vector<Place> all;
  for (const auto& [name, track] : decisions_) {
    for (size_t at = 0; at < track.size(); ++at) {
      if (track[at] != 0) all.push_back({name, at});
    }
  }
  return all;
}

bool Minimiser::attempt(const std::vector<Place>& places, uint32_t decision) {
  std::vector<uint32_t> before;
  before.reserve(places.size());
  for (const Place& place : places) {
    uint32_t& there = decisions_.at(place.track).at(place.at);
    before.push_back(there);
    there = decision;
  }
  const bool fails = still_fails();
  if (!fails) {
    for (size_t i = 0; i < places.size(); ++i) decisions_[places[i].track][places[i].at] = before[i];
  }
  progress_(runs_, count(decisions_));
  return fails;
}

// Most tracks are irrelevant for the failure.
bool Minimiser::empty_tracks() {
  bool any = false;
  std::vector<std::string> names;
  for (const auto& [name, track] : decisions_) names.push_back(name);
  for (const std::string& name : names) {
    std::vector<Place> of_track;
    for (Place& place : places()) {
      if (place.track == name) of_track.push_back(std::move(place));
    }
    if (!of_track.empty() && !is_spent()) any = attempt(of_track, 0) || any;
  }
  return any;
}

bool Minimiser::drop_places() {
  bool any = false;
  std::vector<Place> open = places();
  for (size_t piece = open.size(); !open.empty() && !is_spent();) {
    piece = std::min(piece, open.size());
    const auto begin = open.end() - static_cast<std::ptrdiff_t>(piece);
    if (attempt({begin, open.end()}, 0)) {
      any = true;
      open.erase(begin, open.end());
      std::erase_if(open, [this](const Place& place) { return !is_there(place); });
      piece *= 2;
    } else if (piece == 1) {
      open.pop_back();
    } else {
      piece /= 2;
    }
  }
  return any;
}

bool Minimiser::attempt_cut(const std::string& track, size_t begin, size_t end) {
  const Decisions before = decisions_;
  std::vector<uint32_t>& cut = decisions_.at(track);
  const auto at = [&](size_t place) { return cut.begin() + static_cast<std::ptrdiff_t>(place); };
  if (std::all_of(at(begin), at(end), [](uint32_t decision) { return decision == 0; })) return false;
  cut.erase(at(begin), at(end));
  const bool fewer = still_fails() && count(decisions_) < count(before);
  if (!fewer) decisions_ = before;
  progress_(runs_, count(decisions_));
  return fewer;
}

bool Minimiser::cut_out(const std::string& track) {
  const auto size = [&] {
    const auto there = decisions_.find(track);
    return there == decisions_.end() ? size_t{0} : there->second.size();
  };
  bool any = false;
  size_t end = size();
  for (size_t piece = end; end > 0 && !is_spent();) {
    piece = std::min(piece, end);
    if (attempt_cut(track, end - piece, end)) {
      any = true;
      end = std::min(end - piece, size());
      piece *= 2;
    } else if (piece == 1) {
      --end;
    } else {
      piece /= 2;
    }
  }
  return any;
}

// An operation draws several decisions in a row. If only the first one is dropped, the others get another
// meaning.
bool Minimiser::cut_out() {
  bool any = false;
  std::vector<std::string> names;
  for (const auto& [name, track] : decisions_) names.push_back(name);
  for (const std::string& name : names) any = cut_out(name) || any;
  return any;
}

bool Minimiser::lower_values() {
  bool any = false;
  for (const Place& place : places()) {
    // Binary search between a value that is too small and one that is large enough. Usually 1 is enough.
    for (uint32_t too_small = 0; is_there(place) && !is_spent();) {
      const uint32_t enough = decisions_.at(place.track).at(place.at);
      if (enough <= too_small + 1) break;
      const uint32_t value = too_small == 0 ? 1 : too_small + (enough - too_small) / 2;
      if (!attempt({place}, value)) {
        too_small = value;
        continue;
      }
      any = true;
      // The run may have replaced the value, and then the search would not end.
      if (is_there(place) && decisions_.at(place.track).at(place.at) >= enough) break;
    }
  }
  return any;
}

Decisions Minimiser::run() {
  for (bool fewer = true; fewer && !is_spent();) {
    fewer = empty_tracks();
    fewer = drop_places() || fewer;
    fewer = cut_out() || fewer;
    // Lower values lead to other runs, in which more decisions may be dropped.
    fewer = fewer || lower_values();
  }
  for (auto at = decisions_.begin(); at != decisions_.end();) {
    std::vector<uint32_t>& track = at->second;
    while (!track.empty() && track.back() == 0) track.pop_back();
    at = track.empty() ? decisions_.erase(at) : std::next(at);
  }
  return decisions_;
}

}  // namespace patronus::sim
