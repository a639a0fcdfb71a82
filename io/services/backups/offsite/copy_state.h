// Brings a node's keys to every target that lacks them (patronusctl backup put-state).
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/services/backups/offsite/database_view.h"
#include "io/services/backups/offsite/mailbox.h"
#include "io/services/backups/offsite/states.h"

namespace patronus::backup {

struct StateTarget {
  std::string name;
  std::unique_ptr<Objects> objects;  // null if only Litestream can write there
  // The last entry that the target's archive can restore; 0 if there is none, or if it is unknown.
  std::function<Index()> archived;
};
[[nodiscard]] StateTarget open_state_target(const Target& target, const ClusterId& cluster);
// Returns StateTarget::archived. An archive with a base is usually a second behind the node, so this waits
// until it contains `wanted`, or until the deadline.
[[nodiscard]] Index await_archive(const StateTarget& target, Index wanted,
                                  std::chrono::steady_clock::time_point deadline);

struct StateWish {
  std::string data_directory;  // of a running node; its checkpoint store is read
  DatabaseMeta database;       // of that node, just read
  Index from;                  // wait for a checkpoint that contains this index
  std::string known;           // hash of the keys; if it hasn't changed, a target that has them gets no copy
  std::string file;            // for the snapshot
  StatePlace place;
  Duration archive_patience = limits::kBackupArchivePatience;
};
// A target gets no copy if its archive contains the last checkpoint, or if it has the same keys. Returns one
// result for each target. Call this in a separate process (node_state.h).
[[nodiscard]] std::vector<StatePut> copy_state(const StateWish& wish,
                                               const std::vector<StateTarget>& targets);

}  // namespace patronus::backup
