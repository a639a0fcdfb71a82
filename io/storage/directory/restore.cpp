#include "io/storage/directory/restore.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/state/rows.h"
#include "core/state/store.h"
#include "core/wal/format.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/file.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/log/segments.h"
#include "io/storage/snapshot/first_release.h"
#include "io/storage/snapshot/format.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

struct Content : StateContent {
  SnapshotSummary summary;
};

SnapshotSummary summary_of(const Base& base, const Store& store) {
  SnapshotSummary summary;
  summary.snapshot.index = base.index;
  summary.cluster = base.configuration->cluster_id;
  summary.term = base.term;
  summary.wall_ms = base.stamp.wall_ms;
  summary.sites = store.bundled_rows(RowKind::kSite);
  summary.policies = store.bundled_rows(RowKind::kPolicy);
  summary.keys = store.keys();
  summary.users = store.accounts().user_count();
  summary.sessions = store.accounts().session_count();
  return summary;
}

Result<> feed_file(const std::string& path, snapshot::Decoder& decoder) {
  const File file = TRY(File::open(path, O_RDONLY));
  std::string piece;
  for (uint64_t at = 0;; at += piece.size()) {
    TRY(file.read_at(at, limits::kMiB, piece));
    if (piece.empty()) break;
    TRY(decoder.feed(piece).prefixed(path + " is not a valid snapshot: "));
  }
  TRY(decoder.finish().prefixed(path + " is not a valid snapshot: "));
  return {};
}

// Builds the state from the rows, and updates its hash and the summary.
Result<> build(Content& content, const StateLook& look = {}) {
  StoreLoader loader(content.end.base);
  for (const auto& [key, value] : content.rows) TRY(loader.add(key, value));
  Store store = TRY(std::move(loader).finish(std::nullopt));
  if (look) look(store);
  content.end = store.checkpoint_end();
  const Snapshot snapshot = content.summary.snapshot;
  content.summary = summary_of(content.end.base, store);
  if (snapshot.bytes != 0) content.summary.snapshot = snapshot;
  return {};
}

// The first release hashed its state in another way, so only the file's own checksums protect its rows.
Result<Content> read_first_release(const std::string& path, const StateLook& look) {
  Content content;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) {
    content.rows.emplace_back(key, value);
    return Result<>();
  });
  TRY(feed_file(path, decoder));
  content.end = *decoder.end();
  content.summary.snapshot = decoder.snapshot();
  Result<> done = first_release::convert(content.rows, content.end.base.stamp);
  if (done.ok()) done = build(content, look);
  if (!done.ok()) return done.error().prefixed(path + " is not a valid snapshot: ");
  return content;
}

// Keeps the rows only if `keep_rows`: they take as much memory as the state.
Result<Content> read_all(const std::string& path, bool keep_rows, const StateLook& look = {}) {
  Content content;
  std::optional<StoreLoader> loader;
  Result<> done;
  bool is_of_first_release = false;
  snapshot::Decoder* decoding = nullptr;
  // The row that tells the release may come after one that makes no sense in this release.
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) {
    if (!loader) loader.emplace(decoding->end()->base);
    if (keep_rows && done.ok()) content.rows.emplace_back(key, value);
    if (done.ok()) done = loader->add(key, value);
    is_of_first_release = is_of_first_release || first_release::wrote(key, value);
    return Result<>();
  });
  decoding = &decoder;
  TRY(feed_file(path, decoder));
  if (is_of_first_release) return read_first_release(path, look);
  if (!loader) done = Error::corrupt("it contains no rows");
  if (!done.ok()) return done.error().prefixed(path + " is not a valid snapshot: ");
  content.end = *decoder.end();
  Store store =
      TRY(std::move(*loader).finish(content.end.state_hash).prefixed(path + " is not a valid snapshot: "));
  content.summary = summary_of(content.end.base, store);
  content.summary.snapshot = decoder.snapshot();
  if (look) look(store);
  return content;
}

void remove_rows(Content& content, RowKind kind) {
  std::erase_if(content.rows,
                [kind](const auto& row) { return static_cast<RowKind>(row.first.front()) == kind; });
}

// Clients may have seen revisions of the lost cluster that its backup doesn't have. So the new cluster's
// revisions begin above those, and no watch can resume from before the restore.
Result<> begin_above(Content& content, Index seen) {
  remove_rows(content, RowKind::kCompacted);
  remove_rows(content, RowKind::kChange);
  remove_rows(content, RowKind::kHistory);
  Index& index = content.end.base.index;
  index = Index{std::max(index, seen).value + kRevisionsSkipped};
  std::string compacted;
  Writer(compacted).u64(index.value);
  const StateRows::value_type row(row_key(RowKind::kCompacted), std::move(compacted));
  content.rows.insert(std::ranges::lower_bound(content.rows, row), row);
  return build(content);
}

Result<> write_content(const StateContent& content, const std::string& path) {
  return write_state(path, content.end, [&](const RowSink& add) {
    for (const auto& [key, value] : content.rows) add(key, value);
  });
}

// Writes the log of an empty node in the snapshot's cluster. The node then installs the snapshot like one
// that it received from another node, and restarts the log after it.
Result<> write_log(const Content& content, const std::string& directory, Incarnation incarnation) {
  const wal::Position first = wal::first_position(incarnation);
  TRY(create_segment(directory, incarnation, first));
  wal::Encoder encoder(incarnation, first, segment_bytes(), HardState{});
  const Persist hard{
      PersistId{1}, HardState{content.end.base.term, NodeId{}, content.summary.cluster, 1}, {}};
  const wal::Write write = encoder.encode({&hard, 1});
  File file = TRY(File::open(segment_path(directory, write.segment), O_RDWR));
  TRY(file.write_at(write.offset, write.bytes));
  return file.sync_data();
}

// Deletes everything but the notes.
Result<> clear(const std::string& directory) {
  std::error_code error;
  for (std::string name = data_in(directory); !name.empty(); name = data_in(directory)) {
    fs::remove_all(directory + "/" + name, error);
    if (error) return Error::failed("can't delete " + directory + "/" + name + ": " + error.message());
  }
  return {};
}

// Creates the data directory of a cluster's first node, which starts with this state.
Result<SnapshotSummary> found(const Content& content, const RestoreOptions& options) {
  LogDirectory locked = TRY(lock_directory(options.directory));
  if (has_restore_note(options.directory)) TRY(clear(options.directory));
  if (const std::string name = data_in(options.directory); !name.empty())
    return Error::failed(options.directory + " is not empty (" + name +
                         "); restore into an empty data directory");
  Result<> done = write_restore_note(options.directory, options.cluster);
  if (done.ok() && options.before_writing) done = options.before_writing();
  if (done.ok()) done = write_content(content, transfer_paths(options.directory).arrived);
  if (done.ok()) done = write_log(content, options.directory, options.incarnation);
  if (done.ok()) done = write_founding_note(options.directory, options.cluster);
  if (done.ok()) done = remove_restore_note(options.directory);
  if (done.ok()) return content.summary;
  // The directory was empty before. If it can't be emptied, the note stays, and the node doesn't start.
  if (clear(options.directory).ok() && !options.before_writing) (void)remove_restore_note(options.directory);
  return done.error();
}

Result<SnapshotSummary> install(Content&& content, const RestoreOptions& options) {
  if (!options.keep_sessions) remove_rows(content, RowKind::kSession);
  if (options.edit) options.edit(content.rows);
  if (options.is_copy) {
    // The new cluster remembers those that it continues. For a copy, that must be none that exists.
    remove_rows(content, RowKind::kFormer);
    content.end.base.configuration->cluster_id =
        ClusterId{{options.incarnation.value, options.incarnation.value}};
  }
  TRY(begin_above(content, options.seen_revision).prefixed("can't restore the backup: "));
  return found(content, options);
}

}  // namespace

Result<> drop_interrupted_restore(const std::string& directory) {
  if (!has_restore_note(directory)) return {};
  LogDirectory locked = TRY(lock_directory(directory));
  TRY(clear(directory));
  return remove_restore_note(directory);
}

Result<SnapshotSummary> check_snapshot(const std::string& file, const StateLook& look) {
  return TRY(read_all(file, false, look)).summary;
}

Result<SnapshotSummary> restore_snapshot(const RestoreOptions& options) {
  return install(TRY(read_all(options.file, true)), options);
}

Result<SnapshotSummary> restore_state(StateContent&& state, const RestoreOptions& options) {
  return install({std::move(state), {}}, options);
}

Result<> write_merged_snapshot(DatabaseContent&& database, const std::string& snapshot_file,
                               const NodeId& node, const std::string& to_file) {
  TRY(first_release::convert(database.rows, database.stamp));
  std::optional<StateContent> snapshot;
  if (!snapshot_file.empty()) snapshot = TRY(read_all(snapshot_file, true));
  if (snapshot && snapshot->end.base.index > database.index) return write_content(*snapshot, to_file);
  return write_content(TRY(merge_states(std::move(database), std::move(snapshot), node, Incarnation{1})),
                       to_file);
}

}  // namespace patronus
