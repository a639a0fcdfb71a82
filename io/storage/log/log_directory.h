// The directory of the write-ahead log: its lock, its segments and their recovery. Used by one thread, before
// the node runs.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/raft/base.h"
#include "core/wal/recovery.h"
#include "io/storage/file.h"

namespace patronus {

struct LogDirectory {
  std::string path;
  File lock;  // held until the process ends
  wal::Recovered recovered;
};

// Creates the directory if there is none, and takes its lock. The error is one line for the operator with the
// reason and a remedy.
Result<LogDirectory> lock_directory(const std::string& path);
// Deletes everything in the directory, unless a process uses it. For a replica's own directory only.
Result<> empty_directory(const std::string& path);
// Reads the log into `directory.recovered`, without its entries. If the verdict is kCorrupt, the files are
// unchanged. A new log gets the incarnation `fresh`. A torn last batch is truncated: overwritten with zeros.
// Returns disk errors only, as one line for the operator.
Result<> read_log(LogDirectory& directory, Incarnation fresh);
// Adds the entries that a node with this checkpoint needs in memory.
Result<> load_entries(LogDirectory& directory, Index checkpointed);
// For any thread, also while the node runs.
Result<std::vector<Entry>> read_entries(const std::string& directory, Incarnation incarnation,
                                        const wal::Extent& extent);
// Locks the directory and reads the whole log. Here a corrupt log is an error too.
Result<LogDirectory> open_log_directory(const std::string& path, Incarnation fresh);

// Restarts the log after a checkpoint that was received from another node and is ahead of the log
// (core/wal/judgement.h), and reads it again. The error is one line for the operator.
Result<> restart_log(LogDirectory& directory, const Base& checkpoint_store);

[[nodiscard]] std::string segment_path(const std::string& directory, uint64_t segment);

}  // namespace patronus
