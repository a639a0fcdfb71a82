// Restores real snapshot files into new data directories, as operators do after the loss of a cluster, and
// compares what comes back (sim/world/files/files.h).
#pragma once

#include <map>
#include <string>
#include <utility>

#include "core/snapshot/snapshot.h"
#include "core/state/checkpoint.h"
#include "io/storage/directory/data_directory.h"
#include "sim/world/tape.h"

namespace patronus::sim {

// A snapshot's file, and what is in it.
struct Backup {
  std::string file;
  Snapshot snapshot;
  CheckpointEnd end;
  std::map<std::string, std::string> rows;
};
[[nodiscard]] Backup read_backup(const std::string& file);

class Restores {
 public:
  // The new directories are in `scratch`.
  Restores(std::string scratch, Track& tape) : scratch_(std::move(scratch)), tape_(tape) {}

  // An empty directory with a note that its node bootstraps the cluster.
  void found_first();
  // Throws a violation if something else comes back than was in the snapshot.
  void restore(const Backup& backup);
  // The same with the dashboard's database, which is as of `latest`, and an older snapshot.
  void restore_merged(const Backup& latest, const Backup& older);

 private:
  using Rows = std::map<std::string, std::string>;
  // A new directory, which may be a file system of its own.
  std::string new_directory(const std::string& name);
  static OpenedData open(const std::string& directory);
  static void expect(const std::string& directory, Rows rows, Index index);

  const std::string scratch_;
  Track& tape_;
};

}  // namespace patronus::sim
