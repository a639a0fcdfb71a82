// The real files of one simulated machine. Production's storage code (io/storage) runs beside the simulated
// disk, database and snapshots: the same data goes to both, and they must always hold the same. Any
// difference is a violation.
//
// The files are in a directory of their own, in memory if possible, which is deleted in the end. Production's
// threads write them, and the simulator's thread waits for the results at fixed points. So nothing that
// depends on real time reaches the simulated world.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "core/state/store.h"
#include "core/wal/recovery.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/directory/data_directory.h"
#include "sim/world/database.h"
#include "sim/world/disk.h"
#include "sim/world/files/bell.h"
#include "sim/world/files/database.h"
#include "sim/world/files/log.h"
#include "sim/world/files/scratch.h"
#include "sim/world/files/snapshots.h"
#include "sim/world/profile.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class Files {
 public:
  // Null if this build can't have files: without PATRONUS_MUTANTS each segment of the log has its full size.
  [[nodiscard]] static std::unique_ptr<Files> make(const Profile& profile, Tape& tape, const NodeId& node);
  Files(const Profile& profile, Tape& tape, const NodeId& node);
  Files(const Files&) = delete;
  Files& operator=(const Files&) = delete;

  // start.cpp
  // A process starts. The files get what the simulated disk holds by now: a crash has lost some of it, and
  // somebody may have damaged, replaced or wiped the disk.
  void follow(const Disk& disk);
  // It has started from the disk. `new_cluster`: see Host::force_new_cluster().
  void start(const Disk& disk, const wal::Recovered& recovered, const Store& state,
             const std::optional<ClusterId>& new_cluster);
  // The node can't trust the disk, and will quarantine the data of that cluster.
  void refuse(const Disk& disk, const ClusterId& cluster);
  // A process has ended because its data directory must be quarantined.
  void set_aside(const ClusterId& cluster);

  // The disk is about to make a write or a checkpoint durable, or has removed a segment.
  void write(const Disk& disk) { log_.write(disk); }
  void checkpoint(const Disk& disk);
  void cut(const Disk& disk) { log_.cut(disk); }
  // This snapshot was made for other nodes, or for operators.
  void copy_state(const Snapshot& snapshot);
  void save_snapshot(const SnapshotInfo& info, const std::string& bytes);
  // The rest of what the node does with snapshots.
  SnapshotFiles& snapshots() { return snapshots_; }
  // The node writes to its database; the database has committed that; it is lost, or just opened again.
  void project(const Project& piece) { database_.write(piece); }
  void committed(const Database& database, const Store& state);
  void lose_database(bool is_damaged) { database_.lose(is_damaged); }

  // The process ends. Compares all that is durable.
  void stop(const Disk& disk);
  // The world ends: also tries what nodes rarely do.
  void finish(const Disk& disk);
  // Adds how often things happened.
  void report(std::map<std::string, uint64_t>& counts) const;

 private:
  // Until a writer tries again whether a full disk has room.
  static constexpr Duration kRetry = std::chrono::microseconds(200);

  void finish_checkpoint();
  void follow_notes(const Disk& disk) const;
  void follow_new_cluster(const std::optional<ClusterId>& wanted) const;
  size_t directories_aside() const;
  void empty_aside() const;
  // finish.cpp
  void try_restores();

  const Profile& profile_;
  Track& tape_;
  const Scratch scratch_;  // before the writers, since their threads must have ended when it is deleted
  const std::string directory_;
  Bell bell_;
  LogFiles log_;
  SnapshotFiles snapshots_;
  DatabaseFile database_;
  File lock_;  // of the data directory
  bool runs_ = false;
  bool is_checkpointing_ = false;
  uint64_t snapshots_saved_ = 0;
  uint64_t starts_ = 0;
  uint64_t refusals_ = 0;
  uint64_t checkpoints_written_ = 0;
  uint64_t transactions_ = 0;
  std::unique_ptr<CheckpointWriter> checkpoints_;  // last, since it rings the bell
};

}  // namespace patronus::sim
