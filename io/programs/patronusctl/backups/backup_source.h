// A backup target that patronusctl reads itself, with the credentials and the secrets of a recovery kit. All
// functions throw Stop, and show their progress.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "io/services/backups/offsite/fetch_copies.h"
#include "io/services/recovery/access_rows.h"
#include "io/services/recovery/kit.h"
#include "io/services/recovery/lineage.h"
#include "io/storage/archive/read_ahead.h"
#include "io/storage/archive/replay.h"

namespace patronus::ctl {

// A state that was read from a backup, and checked.
struct FetchedState {
  ClusterId cluster;
  backup::StateOrigin origin;
  bool is_last = false;  // the backup has no later state of this cluster
  recovery::AccessRows access;
};

[[nodiscard]] FetchedState read_snapshot_file(const std::string& file);
// Throws Stop, with advice on how to supply the cluster secret, if `secrets` is empty.
void require_secrets(const recovery::Secrets& secrets);

class BackupSource {
 public:
  BackupSource(const recovery::KitTarget& target, recovery::Secrets secrets);

  const backup::Target& target() const { return target_; }
  // Lists the clusters that have backups at this target, as recovery::generations_at() does. For a cluster
  // without an archive, `last` is the revision of its last full copy.
  [[nodiscard]] std::vector<recovery::Generation> generations(const ClusterId& origin);
  // Whether the cluster has uploaded further revisions since generations() listed it.
  [[nodiscard]] bool has_grown(const recovery::Generation& generation);
  // Writes the state to the snapshot file `copies.file`. It comes from Litestream's copies if `copies` names
  // nodes, or if only those copies reach the point.
  [[nodiscard]] FetchedState fetch(const archive::Point& point, backup::CopyRequest copies);
  [[nodiscard]] archive::Verification verify(const ClusterId& cluster);

 private:
  // The highest revision at which a node of the cluster has uploaded a full copy of the state.
  Index copied_through(const ClusterId& cluster);
  bool is_in_archive(const ClusterId& cluster, const archive::Point& point);
  archive::Archive archive_of(const ClusterId& cluster);
  FetchedState replay(const ClusterId& cluster, const archive::Point& point, const std::string& file);

  backup::Target target_;
  recovery::Secrets secrets_;
  std::unique_ptr<backup::Objects> objects_;  // null if only Litestream can read the target
  std::unique_ptr<archive::ReadAhead> read_ahead_;
};

}  // namespace patronus::ctl
