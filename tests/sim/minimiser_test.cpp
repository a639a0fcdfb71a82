// The minimiser, with runs that fail by a rule instead of simulated worlds.
#include "sim/runs/minimiser.h"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace patronus::sim::minimiser_test {
namespace {

const std::vector<std::string> kTracks{"client", "network", "node"};

// Decisions as a small world leaves them.
Decisions many(uint32_t value) {
  Decisions decisions;
  for (const std::string& track : kTracks) decisions[track].assign(200, value);
  return decisions;
}

// By track and position: the least value with which the run still fails.
using Needed = std::map<std::pair<std::string, size_t>, uint32_t>;

Minimiser::Run fails_with(const Needed& needed) {
  return [&needed](const Decisions& decisions) -> std::optional<Decisions> {
    for (const auto& [place, least] : needed) {
      const auto track = decisions.find(place.first);
      if (track == decisions.end() || track->second.size() <= place.second) return std::nullopt;
      if (track->second[place.second] < least) return std::nullopt;
    }
    return decisions;
  };
}

RC_GTEST_PROP(MinimiserProperty, LeavesExactlyWhatTheFailureNeeds, ()) {
  Needed needed;
  const size_t count_needed = *rc::gen::inRange<size_t>(1, 13);
  while (needed.size() < count_needed) {
    const std::string& track = kTracks[*rc::gen::inRange<size_t>(0, kTracks.size())];
    needed[{track, *rc::gen::inRange<size_t>(0, 200)}] = *rc::gen::inRange<uint32_t>(1, 900);
  }
  Minimiser minimiser(many(999), fails_with(needed), 20'000, [](uint64_t, size_t) {});
  const Decisions left = minimiser.run();
  RC_ASSERT(count(left) == needed.size());
  for (const auto& [place, least] : needed) RC_ASSERT(left.at(place.first).at(place.second) == least);
  // Two searches (dropping, cutting out) for each decision needed, some rounds of both, and its value.
  RC_ASSERT(minimiser.runs() < 100 + 120 * needed.size());
}

TEST(Minimiser, CutsOutDecisionsThatOnlyMoveOthers) {
  // Fails if any decision is 7, wherever it is.
  const auto run = [](const Decisions& decisions) -> std::optional<Decisions> {
    for (const auto& [name, track] : decisions) {
      for (const uint32_t decision : track) {
        if (decision == 7) return decisions;
      }
    }
    return std::nullopt;
  };
  Decisions decisions = many(3);
  decisions["network"][40] = 7;
  const Decisions left = Minimiser(decisions, run, 1000, [](uint64_t, size_t) {}).run();
  EXPECT_EQ(count(left), 1);
}

TEST(Minimiser, StopsWhenItsRunsAreSpent) {
  const Needed needed{{{"node", 10}, 5}, {{"client", 190}, 5}};
  Minimiser minimiser(many(999), fails_with(needed), 20, [](uint64_t, size_t) {});
  EXPECT_GE(count(minimiser.run()), 2);
  EXPECT_EQ(minimiser.runs(), 20);
}

}  // namespace
}  // namespace patronus::sim::minimiser_test
