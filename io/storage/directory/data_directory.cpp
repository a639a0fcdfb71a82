#include "io/storage/directory/data_directory.h"

#include <utility>

#include "core/node/belonging/epoch_store.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/bootstrap_note.h"

namespace patronus {
namespace {

// Why the node can't start from the directory as it is.
struct Distrust {
  std::string reason;
  bool checkpoint_alone = false;  // the log contains everything, so only the checkpoint store is quarantined
  ClusterId cluster;
};
using Attempt = std::variant<OpenedData, Distrust, std::string>;

Error no_trust(const std::string& path, const std::string& reason, const std::string& instead) {
  return Error::corrupt(reason + "; this node can't trust " + path + " and will not start: " + instead);
}

std::string how_to_migrate(const std::string& path) {
  return path +
         " was written by the first release of Patronus (0.0.1) and must be migrated with a snapshot. "
         "Nothing was changed. 1. Start the cluster with that release, stop its clients, and run "
         "`patronusctl snapshot save FILE`. 2. Stop all nodes and move their data directories and databases "
         "elsewhere. 3. With this release, run `patronusctl snapshot restore FILE "
         "--keep-sessions --data-dir " +
         path + "` on one node, start that node, then start the others";
}

bool is_whole_without_checkpoint(const wal::Recovered& recovered) {
  const bool has_log = recovered.verdict == wal::Verdict::kWhole || recovered.verdict == wal::Verdict::kTorn;
  return has_log && judge_boot(recovered, {}).verdict == BootVerdict::kFits;
}

// The cluster of the checkpoint store; zero if it can't be read.
ClusterId cluster_of_checkpoint(const OpenData& how) {
  const std::string path = checkpoint_path(how.path);
  if (!check_readable(path, how.map_bytes).ok()) return {};
  Result<CheckpointStore> opened = CheckpointStore::open(path, how.map_bytes);
  if (!opened.ok()) return {};
  const Result<std::optional<CheckpointInfo>> about = opened->about();
  if (!about.ok() || !*about || !(*about)->end.base.configuration) return {};
  return (*about)->end.base.configuration->cluster_id;
}

Attempt attempt(const OpenData& how, LogDirectory& directory, const std::optional<RebuildNote>& note,
                const std::optional<ClusterId>& founds) {
  if (const auto failed = read_log(directory, how.incarnation()).failure()) return failed->message;
  const wal::Recovered& recovered = directory.recovered;
  if (recovered.verdict == wal::Verdict::kCorrupt) {
    if (wal::is_of_first_release(recovered.newer_format.value_or(0))) return how_to_migrate(how.path);
    if (recovered.newer_format) return "the log in " + how.path + " can't be read: " + recovered.reason;
    const std::string reason = "the log in " + how.path + " is corrupt (" + recovered.reason + ")";
    return Distrust{reason, false,
                    recovered.hard.cluster_id ? recovered.hard.cluster_id : cluster_of_checkpoint(how)};
  }
  // Its checksum is right, so the disk isn't to blame, and the node must not start as if it had no epoch:
  // then nobody would notice a disk that was rolled back.
  if (!decode_epochs(recovered.hard.record.view()))
    return "this version of patronusd can't read the disk epoch record in " + how.path +
           "; start the version that wrote it, or move the directory elsewhere to resync this node from the "
           "others";
  if (recovered.verdict == wal::Verdict::kTorn) how.say(recovered.reason);
  const bool begins_from_it = founds && recovered.hard.cluster_id != *founds;
  const Result<bool> refused = install_arrived(how.path, recovered.incarnation, recovered.hard.cluster_id,
                                               begins_from_it, how.map_bytes, how.progress, how.say);
  if (!refused.ok()) return refused.message() + "; check the disk and its free space";
  auto state = load_state(directory, how.map_bytes, how.progress);
  if (auto* fault = state.if_error()) {
    if (fault->kind == StateFault::Kind::kNewer)
      return fault->reason + "; the upgrade can no longer be rolled back, so restart with that version";
    if (fault->kind == StateFault::Kind::kUnreadable)
      return fault->reason + "; check the disk and its free space";
    const ClusterId cluster =
        recovered.hard.cluster_id ? recovered.hard.cluster_id : cluster_of_checkpoint(how);
    // An intact checkpoint store that doesn't match the log can mean that the log has lost entries and votes.
    const bool damaged = fault->kind == StateFault::Kind::kDamaged;
    return Distrust{fault->reason, damaged && is_whole_without_checkpoint(recovered), cluster};
  }
  OpenedData data{std::move(directory), std::move(*state), note, {}};
  data.state_refused = *refused;
  return data;
}

// Sets forces_new_cluster, unless the node has bootstrapped that cluster already; then removes the note. An
// empty directory is an error, since there is no data to continue from.
Result<> take_founding_note(const OpenData& how, OpenedData& opened) {
  opened.forces_new_cluster = TRY(read_founding_note(how.path));
  if (!opened.forces_new_cluster) return {};
  const wal::Recovered& recovered = opened.directory.recovered;
  if (recovered.hard.cluster_id != *opened.forces_new_cluster) {
    if (opened.state.store.applied() || !recovered.entries.empty()) return {};
    return Error::failed(how.path +
                         " is marked to start a new cluster but contains no cluster data; restore the "
                         "snapshot again into an empty directory");
  }
  opened.forces_new_cluster.reset();
  return remove_founding_note(how.path);
}

Result<> take_first_node_note(const OpenData& how, OpenedData& opened) {
  if (!has_first_node_note(how.path)) return {};
  opened.founds_first = !opened.directory.recovered.hard.cluster_id;
  return opened.founds_first ? Result<>() : remove_first_node_note(how.path);
}

}  // namespace

Result<OpenedData> open_data(const OpenData& how) {
  LogDirectory directory = TRY(lock_directory(how.path));
  // At most two quarantines: of the checkpoint store, then of everything. An empty directory can be opened
  // unless the disk fails.
  for (int left = 2;; --left) {
    Result<std::optional<RebuildNote>> note = read_rebuild_note(how.path);
    if (!note.ok()) return note.error().suffixed("; check the disk and its free space");
    Result<std::optional<ClusterId>> founds = read_founding_note(how.path);
    if (!founds.ok()) return founds.error().suffixed("; check the disk and its free space");
    Attempt result = attempt(how, directory, *note, *founds);
    if (auto* failed = std::get_if<std::string>(&result)) return Error::failed(std::move(*failed));
    if (auto* opened = std::get_if<OpenedData>(&result)) {
      const bool joined = opened->rebuild && opened->directory.recovered.hard.cluster_id;
      if (joined) {
        if (const auto failed = remove_rebuild_note(how.path).failure())
          return failed->suffixed("; check the disk and its free space");
        opened->rebuild.reset();
      }
      TRY(take_founding_note(how, *opened));
      TRY(take_first_node_note(how, *opened));
      return std::move(*opened);
    }
    const auto& distrust = std::get<Distrust>(result);
    if (!distrust.checkpoint_alone && !how.has_peers)
      return no_trust(how.path, distrust.reason,
                      "no other node has this data; check the disk and restore the directory from a backup");
    if (left == 0) return no_trust(how.path, distrust.reason, "check the disk");
    const Result<std::string> aside =
        distrust.checkpoint_alone ? quarantine_checkpoints(how.path) : quarantine(how.path, distrust.cluster);
    if (!aside.ok()) return no_trust(how.path, distrust.reason, aside.message());
    how.say(distrust.reason + "; quarantined as " + *aside + "; " +
            (distrust.checkpoint_alone ? "rebuilding the state from the log, which is intact"
                                       : "this node will start empty and resync from the other nodes"));
  }
}

}  // namespace patronus
