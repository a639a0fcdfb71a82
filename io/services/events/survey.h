// What the leader sees to be wrong at one moment: the cluster's findings, or the network's alarms.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/cluster/events.h"

namespace patronus::events {

using SubjectIds = std::set<std::string, std::less<>>;

struct Survey {
  // The most serious first. They have no id, and a begin only if that is known.
  std::vector<contract::ClusterEvent> problems = {};
  size_t left_out = 0;        // further ones
  SubjectIds unheard = {};    // nodes whose problems can't be known
  bool is_upgrading = false;  // the nodes run different programs, or the cluster's version is held
};

struct Surveyor {
  std::function<Survey()> findings;
  // Leaves out no alarm about these subjects, and has more than limits::kOpenEventsMax others if it does.
  std::function<Survey(const SubjectIds&)> alarms;
};

}  // namespace patronus::events
