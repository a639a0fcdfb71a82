// Opens a node's data directory: reads the log, and builds the state from the checkpoint store and the log. A
// directory that can't be trusted is quarantined if other nodes can restore the data.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/directory/rebuild.h"
#include "io/storage/log/log_directory.h"

namespace patronus {

struct OpenedData {
  LogDirectory directory;
  LoadedState state;
  std::optional<RebuildNote> rebuild;           // set if the node waits for its data from other nodes
  std::optional<ClusterId> forces_new_cluster;  // continue from this data, alone, as a new cluster
  bool founds_first = false;                    // bootstrap a cluster as its first node
  bool state_refused = false;                   // a state received from another node was unusable
};

struct OpenData {
  std::string path;
  size_t map_bytes = 0;
  bool has_peers = false;  // other nodes can restore lost data
  // Creates the incarnation of a new directory.
  std::function<Incarnation()> incarnation;
  LoadProgress progress;
  // Reports to the operator what was found and what was done about it, a line at a time.
  std::function<void(const std::string& line)> say;
};

// The error is one line for the operator: which process uses the directory, or what is damaged, and a remedy.
Result<OpenedData> open_data(const OpenData& how);

}  // namespace patronus
