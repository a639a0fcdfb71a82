// Counts in which states of the protocol the nodes have been, so that it shows which ones no world reaches.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/world/host.h"

namespace patronus::sim {

// A state is a role, a kind of configuration, and one thing that is under way in the node. It counts each
// time a node enters it. If several things are under way at once, each counts for itself, so that none hides
// another.
class StateCounts {
 public:
  // Call it after each step of a node.
  void after_step(const Host& host);
  // Adds the counts of another world.
  void add(const StateCounts& other);
  // The counts as lines of text, with "-" for states that never occurred.
  std::string table() const;

 private:
  static constexpr size_t kRoles = 5;
  static constexpr size_t kConfigurations = 6;
  static constexpr size_t kActivities = 10;

  // What was last seen of a node.
  struct Seen {
    uint32_t boots = 0;
    // The entry with the latest configuration in its log, and what kind of configuration that is.
    Index index;
    Term term;
    size_t configuration = 0;
    bool is_learner = false;
    size_t role = 0;
    uint32_t activities = 0;  // one bit each
  };

  static void note_configuration(const Raft& raft, Seen& seen);

  std::vector<Seen> seen_;  // by host
  std::array<std::array<std::array<uint64_t, kRoles>, kActivities>, kConfigurations> counts_{};
};

}  // namespace patronus::sim
