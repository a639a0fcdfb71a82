// Checks what nodes keep in memory. During a run, that is at most what the clients can have in flight. Once
// all faults are healed and no client waits, it must be nothing but the part of the log that is retained:
// anything else would never be freed.
#pragma once

#include <cstddef>
#include <string>

#include "sim/world/host.h"
#include "sim/world/profile.h"

namespace patronus::sim {

class MemoryChecker {
 public:
  explicit MemoryChecker(const Profile& profile) : profile_(profile) {}

  void after_step(const Host& host) const;
  // Describes what this node keeps without need; empty if nothing.
  std::string kept_without_need(const Host& host) const;

 private:
  size_t askers() const;

  const Profile& profile_;
};

}  // namespace patronus::sim
