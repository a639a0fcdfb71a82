// The one procedure by which patronusctl restores a backup. Its steps are:
//
//   source       a recovery kit, a target's URL, or a snapshot file
//   descent      the cluster at the target that the request means: usually the latest descendant
//   fetch        the verified state at the requested point
//   plan         refuses while the cluster runs, and applies the revocations after that point
//   install      writes the data directory of a new cluster's first node
//
// A restore into a running cluster ends after the fetch: that cluster keeps its own credentials. All
// functions throw Stop.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/programs/patronusctl/backups/backup_source.h"
#include "io/programs/patronusctl/backups/restore_report.h"
#include "io/programs/patronusctl/client/verb.h"
#include "io/services/recovery/restored_access.h"
#include "io/storage/directory/restore.h"

namespace patronus::ctl {

struct RestoreRequest {
  std::string from = {};  // a kit's file, <target> or <target>/<cluster id>
  std::string cluster = {};
  std::string target = {};
  std::string secret_file = {};
  std::string at = "latest";
  std::optional<uint64_t> revision = {};
  bool keeps_credentials = false;
  bool replaces_credentials = false;
  bool keeps_sessions = false;
  bool allows_partial = false;
  bool is_copy = false;       // the original may run, and the new cluster doesn't count as its descendant
  bool issues_tokens = true;  // false if the report goes to a log
  std::vector<std::string> nodes = {};  // restore these nodes' database copies, not the archive
  std::string litestream = "litestream";

  [[nodiscard]] archive::Point point() const;
  // Returns the command-line option with this name, bound to its member. All restore commands share these
  // descriptions.
  [[nodiscard]] Option option(std::string_view name);
};

// Reads the kit in the file `request.from`. If that is a URL, builds a kit with only this target and this
// machine's cluster secrets, if it has any.
[[nodiscard]] recovery::Kit kit_for(const RestoreRequest& request);
// The targets of the kit, or only the one with this name.
[[nodiscard]] std::vector<recovery::KitTarget> targets_of(const recovery::Kit& kit, const std::string& name);
// Throws Stop if the directory contains a node's data. Call it before the pipeline, which may take long.
void require_empty(const std::string& data_directory);

struct RestorePlan {
  std::string file;  // a snapshot
  FetchedState state;
  std::optional<recovery::AccessRows> later = {};  // at the end of the backups, if that is after `state`
  recovery::RestoredAccess access = {};            // replaces the snapshot's credentials
};

class RestorePipeline {
 public:
  // Lists the backups at the kit's targets, and chooses a target. Stops with kConflict if the line of descent
  // is ambiguous. If neither the kit nor the request names a cluster, and the target has backups of the
  // cluster `running`, the line starts at that cluster.
  RestorePipeline(recovery::Kit kit, RestoreRequest request, const ClusterId& running = {});
  // Restores from a snapshot file. Later revocations are read from the backup targets that are configured in
  // the snapshot.
  RestorePipeline(const std::string& snapshot_file, RestoreRequest request);

  // Whether a later cluster has taken over from the one that is restored.
  [[nodiscard]] bool has_successor() const { return chosen_ + 1 < line_.size(); }
  // Writes a snapshot file. `scratch` is an empty directory.
  [[nodiscard]] FetchedState fetch(const std::string& file, const std::string& scratch);
  [[nodiscard]] RestorePlan plan(const std::string& scratch);
  // Writes the data directory `options.directory`. The caller may also set the new cluster's id and
  // `before_writing`.
  [[nodiscard]] RestoreReport install(const RestorePlan& plan, RestoreOptions options) const;
  [[nodiscard]] archive::Verification verify() { return source_->verify(line_[chosen_].id); }

 private:
  void choose_source(const ClusterId& running);
  std::vector<recovery::Generation> line_at(BackupSource& source, ClusterId origin, const ClusterId& running);
  backup::CopyRequest copies_of(const ClusterId& cluster, const std::string& file,
                                const std::string& scratch) const;
  std::optional<recovery::AccessRows> later_access(const FetchedState& state, const std::string& scratch);
  void refuse_if_responding(const std::set<std::string>& endpoints) const;
  void refuse_if_uploading();

  recovery::Kit kit_;
  RestoreRequest request_;
  archive::Point point_;
  std::optional<RestorePlan> snapshot_;
  std::unique_ptr<BackupSource> source_;    // null for a snapshot without targets
  std::vector<recovery::Generation> line_;  // the line of descent, oldest cluster first
  // The position in line_ of the cluster that is restored.
  size_t chosen_ = 0;
  std::chrono::steady_clock::time_point listed_at_;
};

}  // namespace patronus::ctl
