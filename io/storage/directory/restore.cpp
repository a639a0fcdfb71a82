#include "io/storage/directory/restore.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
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
#include "io/storage/snapshot/restore_source.h"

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
  summary.sites = store.tables().sites().size();
  summary.policies = store.tables().policies().size();
  summary.keys = store.keys();
  summary.users = store.accounts().user_count();
  summary.sessions = store.accounts().session_count();
  return summary;
}

template <typename Decoder>
std::optional<std::string> feed_file(const std::string& path, Decoder& decoder) {
  std::variant<File, std::string> opened = File::open(path, O_RDONLY);
  if (auto* error = std::get_if<std::string>(&opened)) return std::move(*error);
  const auto& file = std::get<File>(opened);
  std::string piece(limits::kMiB, '\0');
  for (off_t at = 0;;) {
    const ssize_t n = ::pread(file.fd(), piece.data(), piece.size(), at);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return error_text("read", path);
    if (n == 0) break;
    at += n;
    if (auto fault = decoder.feed(std::string_view(piece).substr(0, static_cast<size_t>(n))))
      return path + " is no sound snapshot: " + *fault;
  }
  if (auto fault = decoder.finish()) return path + " is no sound snapshot: " + *fault;
  return std::nullopt;
}

// Builds the state from the rows, and updates its hash and the summary.
std::optional<std::string> build(Content& content) {
  StoreLoader loader(content.end.base);
  for (const auto& [key, value] : content.rows) {
    if (auto fault = loader.add(key, value)) return fault;
  }
  std::variant<Store, std::string> store = std::move(loader).finish(std::nullopt);
  if (auto* fault = std::get_if<std::string>(&store)) return std::move(*fault);
  content.end = std::get<Store>(store).checkpoint_end();
  const Snapshot snapshot = content.summary.snapshot;
  content.summary = summary_of(content.end.base, std::get<Store>(store));
  if (snapshot.bytes != 0) content.summary.snapshot = snapshot;
  return std::nullopt;
}

// The first release hashed its state in another way, so only the file's own checksums protect its rows.
std::variant<Content, std::string> read_first_release(const std::string& path) {
  Content content;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) {
    content.rows.emplace_back(key, value);
    return std::optional<std::string>();
  });
  if (auto error = feed_file(path, decoder)) return std::move(*error);
  content.end = *decoder.end();
  content.summary.snapshot = decoder.snapshot();
  std::optional<std::string> fault = first_release::convert(content.rows, content.end.base.stamp);
  if (!fault) fault = build(content);
  if (fault) return path + " is no sound snapshot: " + *fault;
  return content;
}

// Keeps the rows only if `keep_rows`: they take as much memory as the state.
std::variant<Content, std::string> read_all(const std::string& path, bool keep_rows) {
  Content content;
  std::optional<StoreLoader> loader;
  std::optional<std::string> fault;
  bool is_of_first_release = false;
  snapshot::Decoder* decoding = nullptr;
  // The row that tells the release may come after one that makes no sense in this release.
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) {
    if (!loader) loader.emplace(decoding->end()->base);
    if (keep_rows && !fault) content.rows.emplace_back(key, value);
    if (!fault) fault = loader->add(key, value);
    is_of_first_release = is_of_first_release || first_release::wrote(key, value);
    return std::optional<std::string>();
  });
  decoding = &decoder;
  if (auto error = feed_file(path, decoder)) return std::move(*error);
  if (is_of_first_release) return read_first_release(path);
  if (!loader) fault = "it has no rows";
  if (fault) return path + " is no sound snapshot: " + *fault;
  content.end = *decoder.end();
  std::variant<Store, std::string> store = std::move(*loader).finish(content.end.state_hash);
  if (const auto* wrong = std::get_if<std::string>(&store)) return path + " is no sound snapshot: " + *wrong;
  content.summary = summary_of(content.end.base, std::get<Store>(store));
  content.summary.snapshot = decoder.snapshot();
  return content;
}

void remove_rows(Content& content, RowKind kind) {
  std::erase_if(content.rows,
                [kind](const auto& row) { return static_cast<RowKind>(row.first.front()) == kind; });
}

// Clients may have seen revisions of the lost cluster that its backup doesn't have. So the new cluster's
// revisions begin above those, and no watch can resume from before the restore.
std::optional<std::string> begin_above(Content& content) {
  remove_rows(content, RowKind::kCompacted);
  remove_rows(content, RowKind::kChange);
  remove_rows(content, RowKind::kHistory);
  Index& index = content.end.base.index;
  index = Index{index.value + kRevisionsSkipped};
  std::string compacted;
  Writer(compacted).u64(index.value);
  const StateRows::value_type row(row_key(RowKind::kCompacted), std::move(compacted));
  content.rows.insert(std::ranges::lower_bound(content.rows, row), row);
  return build(content);
}

std::optional<std::string> write_state(const Content& content, const std::string& directory) {
  std::variant<File, std::string> opened =
      File::open(transfer_paths(directory).arrived, O_WRONLY | O_CREAT | O_EXCL);
  if (auto* error = std::get_if<std::string>(&opened)) return std::move(*error);
  auto& file = std::get<File>(opened);
  std::string bytes;
  uint64_t at = 0;
  std::optional<std::string> failed;
  const auto flush = [&](bool all) {
    if (failed || (bytes.size() < limits::kMiB && !all)) return;
    failed = file.write_at(at, bytes);
    at += bytes.size();
    bytes.clear();
  };
  snapshot::Encoder encoder(content.end, bytes);
  for (const auto& [key, value] : content.rows) {
    encoder.add(key, value, bytes);
    flush(false);
  }
  encoder.finish(bytes);
  flush(true);
  return failed ? failed : file.sync_data();
}

// Writes the log of an empty node in the snapshot's cluster. The node then installs the snapshot like one
// that it received from another node, and restarts the log after it.
std::optional<std::string> write_log(const Content& content, const std::string& directory,
                                     Incarnation incarnation) {
  const wal::Position first = wal::first_position(incarnation);
  if (auto failed = create_segment(directory, incarnation, first)) return failed;
  wal::Encoder encoder(incarnation, first, segment_bytes(), HardState{});
  const Persist hard{
      PersistId{1}, HardState{content.end.base.term, NodeId{}, content.summary.cluster, 1}, {}};
  const wal::Write write = encoder.encode({&hard, 1});
  std::variant<File, std::string> opened = File::open(segment_path(directory, write.segment), O_RDWR);
  if (auto* error = std::get_if<std::string>(&opened)) return std::move(*error);
  auto& file = std::get<File>(opened);
  if (auto failed = file.write_at(write.offset, write.bytes)) return failed;
  return file.sync_data();
}

// Deletes everything but the notes.
std::optional<std::string> clear(const std::string& directory) {
  std::error_code error;
  for (std::string name = data_in(directory); !name.empty(); name = data_in(directory)) {
    fs::remove_all(directory + "/" + name, error);
    if (error) return "can't delete " + directory + "/" + name + ": " + error.message();
  }
  return std::nullopt;
}

// Creates the data directory of a cluster's first node, which starts with this state.
std::variant<SnapshotSummary, std::string> found(const Content& content, const RestoreOptions& options) {
  std::variant<LogDirectory, std::string> locked = lock_directory(options.directory);
  if (auto* failed = std::get_if<std::string>(&locked)) return std::move(*failed);
  if (has_restore_note(options.directory)) {
    if (auto failed = clear(options.directory)) return std::move(*failed);
  }
  if (const std::string name = data_in(options.directory); !name.empty())
    return options.directory + " is not empty (" + name + "); restore into an empty data directory";
  std::optional<std::string> failed = write_restore_note(options.directory, options.cluster);
  if (!failed && options.before_writing) failed = options.before_writing();
  if (!failed) failed = write_state(content, options.directory);
  if (!failed) failed = write_log(content, options.directory, options.incarnation);
  if (!failed) failed = write_founding_note(options.directory, options.cluster);
  if (!failed) failed = remove_restore_note(options.directory);
  if (!failed) return content.summary;
  // The directory was empty before. If it can't be emptied, the note stays, and the node doesn't start.
  if (!clear(options.directory) && !options.before_writing) (void)remove_restore_note(options.directory);
  return std::move(*failed);
}

}  // namespace

std::optional<std::string> drop_interrupted_restore(const std::string& directory) {
  if (!has_restore_note(directory)) return std::nullopt;
  std::variant<LogDirectory, std::string> locked = lock_directory(directory);
  if (auto* failed = std::get_if<std::string>(&locked)) return std::move(*failed);
  if (auto failed = clear(directory)) return failed;
  return remove_restore_note(directory);
}

std::variant<SnapshotSummary, std::string> check_snapshot(const std::string& file) {
  std::variant<Content, std::string> content = read_all(file, false);
  if (auto* failed = std::get_if<std::string>(&content)) return std::move(*failed);
  return std::get<Content>(content).summary;
}

std::variant<SnapshotContent, std::string> restorable_content(const std::string& file,
                                                              const RestoreTarget& target) {
  RestoreSource source(false, limits::kStagedPieceRowsMax, target);
  if (auto failed = feed_file(file, source)) return std::move(*failed);
  return source.content();
}

std::variant<SnapshotSummary, std::string> restore_snapshot(const RestoreOptions& options) {
  std::variant<Content, std::string> read = read_all(options.file, true);
  if (auto* failed = std::get_if<std::string>(&read)) return std::move(*failed);
  auto& content = std::get<Content>(read);
  if (!options.keep_sessions) remove_rows(content, RowKind::kSession);
  if (auto failed = begin_above(content)) return options.file + " can't be restored: " + *failed;
  return found(content, options);
}

std::variant<SnapshotSummary, std::string> restore_database(DatabaseContent&& database, const NodeId& founder,
                                                            const RestoreOptions& options) {
  if (auto fault = first_release::convert(database.rows, database.stamp))
    return "the backup can't be restored: " + *fault;
  std::optional<StateContent> snapshot;
  if (!options.file.empty()) {
    std::variant<Content, std::string> read = read_all(options.file, true);
    if (auto* failed = std::get_if<std::string>(&read)) return std::move(*failed);
    snapshot = std::move(std::get<Content>(read));
  }
  std::variant<StateContent, std::string> merged =
      merge_states(std::move(database), std::move(snapshot), founder, options.incarnation);
  if (auto* failed = std::get_if<std::string>(&merged)) return "the backup can't be restored: " + *failed;
  return restore_state(std::move(std::get<StateContent>(merged)), options);
}

std::variant<SnapshotSummary, std::string> restore_state(StateContent&& state,
                                                         const RestoreOptions& options) {
  Content content;
  static_cast<StateContent&>(content) = std::move(state);
  if (auto failed = begin_above(content)) return "the backup can't be restored: " + *failed;
  return found(content, options);
}

}  // namespace patronus
