// Combines two backups into one state: the dashboard's database, which is copied every second, and a
// snapshot, which is written less often.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/node/effect.h"
#include "core/state/rows.h"

namespace patronus {

using StateRows = std::vector<std::pair<std::string, std::string>>;  // in ascending order of keys

// A complete state, as in a snapshot.
struct StateContent {
  CheckpointEnd end;
  StateRows rows;
};

// The part of a state that the database contains: the projected rows (core/state/rows.h) as of one index.
struct DatabaseContent {
  ClusterId cluster;
  Index index;
  Term term;
  Stamp stamp;
  StateRows rows;
};

// Returns the state as of the database's index. Projected rows and the keys that decide access come from the
// database, all others from the snapshot, which may be older. Sessions are left out. Without a snapshot the
// state contains only the database's rows, and its configuration is `founder` alone. Returns a reason if the
// snapshot is from another cluster or newer than the database, or if the rows contradict each other.
Result<StateContent> merge_states(DatabaseContent&& database, std::optional<StateContent>&& snapshot,
                                  const NodeId& founder, Incarnation incarnation);

}  // namespace patronus
