// What a drill and setup --restore share: from a kit's target to the data directory of a new cluster. All
// functions throw Stop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/programs/patronusctl/backups/archive_source.h"
#include "io/services/recovery/kit.h"
#include "io/services/recovery/restored_access.h"
#include "io/storage/directory/restore.h"

namespace patronus::ctl {

// The targets of the kit, or only the one with this name.
[[nodiscard]] std::vector<recovery::KitTarget> targets_of(const recovery::Kit& kit, const std::string& name);

class Recovery {
 public:
  // Lists the target. Without `cluster` it follows the line of descent from the kit's; the exit code is
  // kConflict if there is no single one.
  Recovery(const recovery::Kit& kit, const recovery::KitTarget& target, const std::string& cluster);

  const backup::Target& target() const { return source_.target(); }
  // The latest is last.
  const std::vector<recovery::Generation>& line() const { return line_; }
  // Whether the latest cluster has uploaded since it was listed.
  [[nodiscard]] bool has_grown();

  struct State {
    ClusterId cluster;
    ReplayedState at;
    std::optional<ReplayedState> latest;  // if that is another
    std::string file;
  };
  // Writes a snapshot into the directory `scratch`.
  [[nodiscard]] State replay(const archive::Point& point, const std::string& scratch);
  // Of the latest cluster's archive.
  [[nodiscard]] archive::Verification verify();

 private:
  ArchiveSource source_;
  std::vector<recovery::Generation> line_;
};

// Creates the data directory of the first node of `cluster`.
SnapshotSummary write_restored(const Recovery::State& state, const recovery::AccessRows& access,
                               const std::string& directory, const ClusterId& cluster);

}  // namespace patronus::ctl
