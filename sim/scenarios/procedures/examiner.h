// Once all faults are healed, the examiner runs some of the trials that are possible in this world
// (trials.h). Each of them is equally likely.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/scenarios/procedures/trials.h"

namespace patronus::sim {

class Examiner {
 public:
  Examiner(const Profile& profile, Events& events, Tape& tape, Network& network, Trace& trace,
           Examination::World world);
  Examiner(const Examiner&) = delete;
  Examiner& operator=(const Examiner&) = delete;

  // Throws Violation.
  void examine();
  Exchange& exchange(uint32_t number) { return *shared_.hands.at(number); }
  // How often each trial was run, and how often it gave up. Has all trials once examine() has begun.
  struct Count {
    uint64_t done = 0;
    uint64_t given_up = 0;
  };
  const std::map<std::string, Count>& counts() const { return counts_; }

 private:
  std::vector<Trials::Trial> draw();
  void run(const Trials::Trial& trial);

  Examination shared_;
  std::vector<std::unique_ptr<Trials>> groups_;
  std::map<std::string, Count> counts_;
};

}  // namespace patronus::sim
