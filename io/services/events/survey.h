// The recorder's input. A scan lists the problems that the leader sees at one moment: either the cluster's
// findings or the alarms of the bundled application (the SD-WAN).
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/cluster/events.h"
#include "io/services/events/limits.h"

namespace patronus::events {

using SubjectIds = std::set<std::string, std::less<>>;

struct Scan {
  // The most serious problem comes first. The entries have no id, and a start time only if it is known.
  std::vector<contract::ClusterEvent> problems = {};
  size_t left_out = 0;        // the number of problems that were omitted
  SubjectIds unheard = {};    // the unreachable nodes, whose problems are unknown
  bool is_upgrading = false;  // the nodes run different programs, or the cluster's version is held
};

// How the bundled application's alarms relate to each other at one moment.
class AlarmContext {
 public:
  virtual ~AlarmContext() = default;

  // Called first, with each open event and each present alarm.
  virtual void note_cause(const contract::ClusterEvent&) {}
  // True if the alarm is caused by another problem, and so gets no event.
  [[nodiscard]] virtual bool is_consequence(const contract::ClusterEvent&) const { return false; }
  // True if the problem can't be observed at the moment, so it may still exist.
  [[nodiscard]] virtual bool is_hidden(const contract::ClusterEvent&) const { return false; }
  [[nodiscard]] virtual bool is_planned(const contract::ClusterEvent&) const { return false; }
  // Returns how long the problem must last before it becomes an event.
  [[nodiscard]] virtual Duration hold_down(const contract::ClusterEvent&) const {
    return limits::kEventHoldDown;
  }
};

struct Scanner {
  std::function<Scan()> findings;
  // Returns all alarms about the given subjects. It may omit other alarms, but only after returning more than
  // limits::kOpenEventsMax of them.
  std::function<Scan(const SubjectIds&)> alarms;
  std::unique_ptr<AlarmContext> context;
  size_t rows = 0;  // the number of table rows that `alarms` scans
};

}  // namespace patronus::events
