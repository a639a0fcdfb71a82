// Real data directories whose whole content the simulator knows. It opens them as production does, or writes
// them itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "core/wal/recovery.h"
#include "io/storage/data_directory.h"
#include "sim/world/disk.h"
#include "sim/world/files/tables.h"
#include "sim/world/tape.h"

namespace patronus::sim {

struct Opening {
  std::variant<OpenedData, std::string> data;  // or why a node can't start from it
  std::string said;                            // to the operator
};
// Opens a data directory as a node does at its start. `fresh` is the incarnation of a new one.
[[nodiscard]] Opening open_directory(const std::string& directory, Incarnation fresh, bool has_peers);

// Writes to the log that the node has joined this cluster. The directory must be closed.
void join_cluster(const std::string& directory, const wal::Recovered& log, const ClusterId& cluster);

// A log from the first entry on, and a checkpoint of the state at one of its entries.
class MadeDirectory {
 public:
  using State = Disk::CheckpointStore;

  MadeDirectory(std::string path, Track& tape);
  const std::string& path() const { return path_; }
  const ClusterId& cluster() const { return state_.end.base.configuration->cluster_id; }
  const State& state() const { return state_; }
  const std::vector<Entry>& entries() const { return entries_; }
  // The state after some more entries, perhaps more than the log has.
  State later_state();
  void write_state(const State& state);

  // Changes a byte of the last write, as if the power had failed. Its entries are gone then.
  void tear_last_write();
  // Changes a byte of an earlier one.
  void damage_log();
  // Removes the first segment, as if a checkpoint had made it superfluous. False if there is only one.
  [[nodiscard]] bool cut_log();
  // As a later version of the program does.
  void begin_segment_of_later_format();
  void damage_state();

 private:
  struct Written {
    uint64_t segment;
    uint64_t offset;
    size_t bytes;
    size_t entries;  // that the log has before it
  };
  State state_after(uint32_t changes);
  State current_state() const;
  void write_log(Index last);
  void add(const wal::Write& write);
  void damage(const Written& write);

  const std::string path_;
  Track& tape_;
  ChangingTables changing_;
  State state_;
  std::vector<Entry> entries_;
  std::vector<Written> writes_;
  std::map<uint64_t, std::string> segments_;
  wal::Position end_;
};

}  // namespace patronus::sim
