// Opens or quarantines a real data directory, and compares it with a simulated one.
#include <algorithm>
#include <filesystem>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/wal/judgement.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/rebuild.h"
#include "io/storage/limits.h"
#include "sim/world/files/checkpoint.h"
#include "sim/world/files/content.h"
#include "sim/world/files/directory.h"
#include "sim/world/files/files.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

namespace fs = std::filesystem;

void demand_same(bool holds, const char* what) {
  if (!holds) throw Violation("files", std::string("a start from real files differs: ") + what);
}

void demand_done(const Result<>& done) {
  if (!done.ok()) throw Violation("files", done.message());
}

void compare_recovered(const wal::Recovered& found, const wal::Recovered& wanted) {
  demand_same(found.verdict == wanted.verdict, "whether the log ends with a torn write");
  demand_same(found.incarnation == wanted.incarnation, "the directory's incarnation");
  demand_same(found.hard == wanted.hard, "term, vote or disk epochs");
  demand_same(found.extents.all() == wanted.extents.all(), "where the log's entries are");
  const Index stored = found.stored.empty() ? Index{} : found.stored.last();
  const auto first = std::ranges::upper_bound(wanted.entries, stored, {}, &Entry::index);
  demand_same(found.entries == std::vector(first, wanted.entries.end()), "the log's entries");
  demand_same(found.segments == wanted.segments, "what the log's segments hold");
  demand_same(found.position == wanted.position, "where the log goes on");
}

}  // namespace

void Files::follow(const Disk& disk) {
  const bool is_new = disk.segments() == 0 && !disk.note();
  if (is_new) {
    fs::remove_all(directory_);
    snapshots_.forget();
  }
  fs::create_directories(directory_);
  log_.follow(disk);
  const std::string checkpoint = checkpoint_path(directory_);
  if (!difference(checkpoint, disk.checkpoint_store()).empty())
    write_checkpoint(checkpoint, disk.checkpoint_store());
  follow_notes(disk);
}

void Files::follow_notes(const Disk& disk) const {
  const std::string arrived = transfer_paths(directory_).arrived;
  if (!disk.snapshot()) {
    fs::remove(arrived);
  } else if (bytes_in(arrived) != disk.snapshot()->bytes) {
    put_bytes(arrived, disk.snapshot()->bytes);
  }
  demand_done(disk.note() ? write_rebuild_note(directory_, {*disk.note()}) : remove_rebuild_note(directory_));
}

void Files::follow_new_cluster(const std::optional<ClusterId>& wanted) const {
  demand_done(wanted ? write_founding_note(directory_, *wanted) : remove_founding_note(directory_));
}

void Files::start(const Disk& disk, const wal::Recovered& recovered, const Store& state,
                  const std::optional<ClusterId>& new_cluster) {
  // Without any data the node can't force a new cluster.
  const bool has_data = state.applied() || !recovered.entries.empty();
  const std::optional<ClusterId> note = has_data ? new_cluster : std::nullopt;
  follow_new_cluster(note);
  const size_t aside = directories_aside();
  Result<OpenedData> opened = open_directory(directory_, recovered.incarnation, true);
  if (!opened.ok()) throw Violation("files", opened.message());
  auto& data = *opened;
  demand_same(directories_aside() == aside, "it is set aside");
  compare_recovered(data.directory.recovered, recovered);
  demand_same(data.state.store.base() == state.base(), "what the state is of");
  demand_same(data.state.store.hash() == state.hash(), "the state");
  const std::optional<ClusterId> rebuild = data.rebuild ? std::optional(data.rebuild->cluster) : std::nullopt;
  demand_same(rebuild == disk.note(), "whether the node waits for its data");
  const bool is_founded = note == recovered.hard.cluster_id;
  demand_same(data.forces_new_cluster == (is_founded ? std::nullopt : note),
              "whether the node founds a cluster");
  demand_same(!data.state_refused && !data.founds_first, "how the node joins its cluster");

  const Incarnation incarnation = data.directory.recovered.incarnation;
  log_.start(data.directory.recovered);
  log_.compare(disk);
  checkpoints_ = std::make_unique<CheckpointWriter>(checkpoint_path(directory_), kMapBytes,
                                                    std::move(data.state.checkpoint_store), incarnation,
                                                    kRetry, bell_.rope());
  is_checkpointing_ = false;
  snapshots_.start();
  if (profile_.databases) database_.start();
  lock_ = std::move(data.directory.lock);
  runs_ = true;
  ++starts_;
}

// The simulated node always gives up everything. Production keeps a log from which alone the state can be
// built.
void Files::refuse(const Disk& disk, const ClusterId& cluster) {
  ++refusals_;
  const std::vector<wal::SegmentBytes> segments = disk.segment_views();
  const wal::Recovered log = wal::recover(segments);
  const Disk::CheckpointStore& store = disk.checkpoint_store();
  const bool is_readable = log.verdict == wal::Verdict::kWhole || log.verdict == wal::Verdict::kTorn;
  const bool keeps_log =
      is_readable && judge_boot(log, {}).verdict == BootVerdict::kFits &&
      judge_boot(log, {store.incarnation, store.end.base, store.installed}).verdict == BootVerdict::kFits;
  const Incarnation fresh{1};
  if (!keeps_log) {
    demand_same(!open_directory(directory_, fresh, false).ok(),
                "a damaged directory is given up although no other node has its data");
  }
  if (directories_aside() == limits::kQuarantinedMax) {
    demand_same(!open_directory(directory_, fresh, true).ok(), "too many are set aside");
    empty_aside();
  }
  const size_t aside = directories_aside();
  {
    const Result<OpenedData> opened = open_directory(directory_, fresh, true);
    if (!opened.ok()) throw Violation("files", opened.message());
    const auto& data = *opened;
    demand_same(directories_aside() == aside + 1, "a damaged one is not set aside");
    demand_same(!data.state.store.applied(), "there is a state after damage");
    demand_same(data.directory.recovered.entries == (keeps_log ? log.entries : std::vector<Entry>()),
                "the log's entries after damage");
    demand_same(keeps_log || (data.rebuild && data.rebuild->cluster == cluster),
                "which cluster it waits for");
  }
  if (keeps_log) set_aside(cluster);
}

void Files::set_aside(const ClusterId& cluster) {
  if (directories_aside() == limits::kQuarantinedMax) {
    demand_same(!quarantine(directory_, cluster).ok(), "too many are set aside");
    empty_aside();
  }
  if (const auto failed = quarantine(directory_, cluster).failure())
    throw Violation("files", failed->message);
  demand_same(log_.segments().empty() && !fs::exists(checkpoint_path(directory_)), "what is left of it");
  const Result<std::optional<RebuildNote>> note = read_rebuild_note(directory_);
  const auto* found = note.if_ok();
  demand_same(found != nullptr && *found && (*found)->cluster == cluster, "the note about its cluster");
}

size_t Files::directories_aside() const {
  size_t count = 0;
  for (const fs::directory_entry& one : fs::directory_iterator(directory_))
    count += one.path().filename().string().starts_with("aside-") ? 1U : 0U;
  return count;
}

// As the message for the operator says.
void Files::empty_aside() const {
  for (size_t number = 1; number <= limits::kQuarantinedMax; ++number)
    fs::remove_all(directory_ + "/aside-" + std::to_string(number));
}

}  // namespace patronus::sim
