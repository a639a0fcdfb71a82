// A node's initial options and state. This is a separate header because it includes the whole Store, while
// many files need only the events.
#pragma once

#include <optional>
#include <string>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/node/log_compaction.h"
#include "core/node/memory/budget.h"
#include "core/raft/options.h"
#include "core/state/store.h"

namespace patronus {

// A checkpoint begins once `bytes` of log were applied since the last one began, or `interval` after the
// first entry applied since then.
struct CheckpointPace {
  size_t bytes = limits::kCheckpointBytes;
  Duration interval = limits::kCheckpointInterval;
  size_t piece_rows = limits::kCheckpointPieceRows;  // at least 1; bounds how long the event loop is blocked
};
struct Boot : RaftOptions {
  std::string peer_address;
  std::string api_address;
  size_t founding_nodes = 1;  // all of them must be present and empty to bootstrap; 0: this node only joins
  bool founding_by_name = false;  // nodes find each other by a DNS name, not from a list
  Duration leave_grace{};         // how long a removed node keeps serving, as unready, before it exits
  std::string worker = {};  // name of the bundled application's worker, which reports its health every second
  bool auto_join = true;    // admit empty nodes that connect, without asking an operator
  bool is_replica = false;  // it follows the log and serves clients, but never becomes a member
  // This node's disk was damaged, and its data directory was quarantined. The node is empty, doesn't
  // bootstrap, and joins only `lost_cluster`, if that is known.
  bool rebuilds = false;
  ClusterId lost_cluster;
  uint8_t leader_priority = 0;  // how much the operator wants this node to lead; 0 to 100
  // Force a new cluster with this id: the old one is lost, and this node continues alone with what it has.
  std::optional<ClusterId> forces_new_cluster;
  // The snapshot that was fetched before this start was unusable. The next fetch waits for a while.
  bool state_refused = false;
  protocol::Version protocol = protocol::kNewest;              // the highest version to speak, as configured
  Duration comparison_interval = limits::kComparisonInterval;  // the same on all nodes
  bool has_database = false;                                   // rows are copied to the dashboard's database
  // How often a new disk epoch begins while the process runs.
  Duration epoch_interval = limits::kEpochInterval;
  CheckpointPace pace;
  LogRetention retention;
  size_t memory_limit = MemoryBudget::kUnlimited;
  Store state;  // As loaded from the checkpoint store. judge_boot() has checked that it fits the log entries.
  ResponseLimits responses;
};

}  // namespace patronus
