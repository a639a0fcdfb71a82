// Checks what nodes keep in memory. During a run, that is at most what the clients can have in flight, and
// what the node's budget allows. Once
// all faults are healed and no client waits, it must be nothing but the part of the log that is retained:
// anything else would never be freed.
#pragma once

#include <cstddef>
#include <map>
#include <string>

#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class MemoryChecker {
 public:
  explicit MemoryChecker(const Profile& profile) : profile_(profile) {}

  void after_step(const Host& host);
  // Describes what this node keeps without need; empty if nothing.
  std::string kept_without_need(const Host& host) const;

 private:
  // Since its last checkpoint.
  struct Excess {
    Index checkpointed;
    Index applied;
    Index base = {};
    int of_backlog = 0;  // steps that have applied entries
    int of_cache = 0;    // steps since the last one that moved as many entries as it may
  };

  size_t askers() const;
  void check_budget(const Host& host);

  const Profile& profile_;
  std::map<HostId, Excess> excess_;
};

}  // namespace patronus::sim
