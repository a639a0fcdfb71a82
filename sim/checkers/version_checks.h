// Checks of upgrades, and of the nodes' own comparison of their states.
#pragma once

#include <memory>
#include <vector>

#include "core/raft/entry.h"
#include "core/state/store.h"

namespace patronus::sim {

class Host;

// A committed entry is of the version that `before`, the state before it, has; or it raises that version,
// without a hold, to one that every member has run.
void check_version(const Entry& entry, const Store& before, const std::vector<std::unique_ptr<Host>>& hosts);

// The states of simulated nodes never differ, so no node may believe that they do.
void check_no_alarm(const Host& host);

}  // namespace patronus::sim
