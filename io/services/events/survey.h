// What the leader sees to be wrong at one moment: the cluster's findings, or the bundled application's
// alarms.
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
  // The most serious first. They have no id, and a begin only if that is known.
  std::vector<contract::ClusterEvent> problems = {};
  size_t left_out = 0;        // further ones
  SubjectIds unheard = {};    // nodes whose problems can't be known
  bool is_upgrading = false;  // the nodes run different programs, or the cluster's version is held
};

// How the bundled application's alarms relate to each other at one moment.
class AlarmContext {
 public:
  virtual ~AlarmContext() = default;

  // Called first, with each open event and each present alarm.
  virtual void note_cause(const contract::ClusterEvent&) {}
  // It follows from another problem, and so gets no event.
  [[nodiscard]] virtual bool is_consequence(const contract::ClusterEvent&) const { return false; }
  // It may last although it isn't seen.
  [[nodiscard]] virtual bool is_hidden(const contract::ClusterEvent&) const { return false; }
  [[nodiscard]] virtual bool is_planned(const contract::ClusterEvent&) const { return false; }
  // How long it lasts before it is an event.
  [[nodiscard]] virtual Duration hold_down(const contract::ClusterEvent&) const {
    return limits::kEventHoldDown;
  }
};

struct Scanner {
  std::function<Scan()> findings;
  // Leaves out no alarm about these subjects, and has more than limits::kOpenEventsMax others if it does.
  std::function<Scan(const SubjectIds&)> alarms;
  std::unique_ptr<AlarmContext> context;
  size_t rows = 0;  // that `alarms` looks at
};

}  // namespace patronus::events
