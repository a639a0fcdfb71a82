// What patronus-sim counts over all runs, and prints.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sim/world/world.h"

namespace patronus::sim {

struct Totals {
  void add(uint64_t seed, Outcome&& outcome);
  void print_progress(uint64_t wanted, double seconds) const;
  void print(double seconds, uint32_t jobs) const;
  // A check that ends without a result shows nothing. Says where that has happened too often; empty if
  // nowhere.
  std::vector<std::string> undecided() const;

  uint64_t seeds = 0;
  uint64_t events = 0;
  uint64_t busiest = 0;
  uint64_t operations = 0;
  uint64_t acknowledged = 0;
  uint64_t conditional = 0;
  uint64_t unmet = 0;
  uint64_t leaders = 0;
  SessionCounts sessions;
  uint64_t too_hard = 0;
  uint64_t checked_twice = 0;
  Duration simulated{};
  std::map<std::string, uint64_t> faults;
  std::map<std::string, Examiner::Count> trials;
  std::map<std::string, uint64_t> responses;
  StateCounts states;
  std::vector<std::pair<uint64_t, Outcome>> failures;
};

}  // namespace patronus::sim
