// Receives an uploaded snapshot part by part, into a file beside the snapshots that the node keeps. It
// becomes one of them once its content matches its name. Only one upload at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "io/storage/file.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus {

class SnapshotIntake {
 public:
  // Writes the part in the query and answers which offset comes next. An upload continues where it stopped,
  // also after a restart.
  void take(const std::string& directory, const SnapshotQuery& query, SnapshotAnswer& out);

 private:
  // Opens the incomplete file of this snapshot, or creates it. False if `out` contains the answer already.
  bool open(const std::string& directory, const SnapshotQuery& query, SnapshotAnswer& out);
  bool make_way(const std::string& directory, const SnapshotQuery& query, SnapshotAnswer& out);
  // Checks the next bytes of the file. If they are wrong, deletes the file and sets `out.damage`.
  void feed(std::string_view bytes, SnapshotAnswer& out);
  void complete(const std::string& directory, bool is_temporary, SnapshotAnswer& out);
  void throw_away();

  std::string id_;  // empty if no upload is open
  std::string path_;
  File file_;
  std::unique_ptr<snapshot::Decoder> decoder_;
  uint64_t bytes_ = 0;
  size_t unsynced_ = 0;
};

}  // namespace patronus
