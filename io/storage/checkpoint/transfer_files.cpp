#include "io/storage/checkpoint/transfer_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <cstring>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/state/store.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot/format.h"
#include "io/storage/snapshot/state_copy.h"

namespace patronus {
namespace {

constexpr size_t kReadBytes = limits::kMiB;
constexpr size_t kRowsBetweenProgress = 10'000;

// Appends to a file. Syncs regularly, since a large amount of unwritten data would delay the log's own syncs.
class Output {
 public:
  explicit Output(File&& file) : file_(std::move(file)) {}

  // Writes `bytes` to the file and syncs it if there are enough of them, or if `all`.
  Result<> take(std::string& bytes, bool all) {
    if (bytes.size() < limits::kWrittenBetweenSyncs && !all) return {};
    TRY(file_.write_at(at_, bytes));
    at_ += bytes.size();
    bytes.clear();
    return file_.sync_data();
  }

 private:
  File file_;
  uint64_t at_ = 0;
};

// Feeds the whole file to the decoder. Returns disk errors; `fault` is set if the content is wrong.
Result<> read_snapshot(File& file, snapshot::Decoder& decoder, Result<>& fault) {
  std::string piece;
  for (uint64_t at = 0;; at += piece.size()) {
    TRY(file.read_at(at, kReadBytes, piece));
    if (piece.empty()) break;
    fault = decoder.feed(piece);
    if (!fault.ok()) return {};
  }
  fault = decoder.finish();
  return {};
}

// Builds a new checkpoint store from a snapshot's rows. Also builds the state from them, to check them.
class Installation {
 public:
  Installation(CheckpointStore checkpoint_store, const LoadProgress& progress)
      : checkpoint_store_(std::move(checkpoint_store)), progress_(progress) {}

  // Returns a reason to stop: a wrong row or a disk error. The latter is also kept in stored().
  Result<> row(const CheckpointEnd& end, std::string_view key, std::string_view value) {
    if (!loader_) {
      loader_.emplace(end.base);
      stored_ = checkpoint_store_.begin();
      TRY(stored_);
    }
    if (loader_->rows() % kRowsBetweenProgress == 0) progress_(loader_->rows(), 0);
    TRY(loader_->add(key, value));
    rows_.push_back({std::string(key), RowValue{std::string(value), {}}});
    bytes_ += key.size() + value.size();
    return bytes_ < limits::kWrittenBetweenSyncs ? Result<>() : flush();
  }
  // Call this after the last row. Checks the state and makes the checkpoint store durable.
  Result<> finish(Incarnation incarnation, const CheckpointEnd& end) {
    if (!loader_) return Error::corrupt("it contains no rows");
    TRY(flush());
    TRY(std::move(*loader_).finish(end.state_hash));
    stored_ = checkpoint_store_.commit(incarnation, end, true);
    return stored_;
  }
  const Result<>& stored() const { return stored_; }

 private:
  Result<> flush() {
    stored_ = checkpoint_store_.write(std::move(rows_));
    rows_.clear();
    bytes_ = 0;
    return stored_;
  }

  CheckpointStore checkpoint_store_;
  const LoadProgress& progress_;
  std::optional<StoreLoader> loader_;
  std::vector<Row> rows_;
  size_t bytes_ = 0;  // of rows_
  Result<> stored_;
};

struct Unusable {
  std::string reason;
  bool is_old = false;  // older than the checkpoint store, but not damaged
};
// Nullopt if the snapshot was installed. The error is a disk's.
using Installed = Result<std::optional<Unusable>>;

// A full disk doesn't stop the node: it continues with the data that it has.
Installed of_the_disk(const Error& error) {
  if (error.kind == ErrorKind::kNoRoom) return Unusable{error.message};
  return error;
}

Result<> check_fit(const CheckpointEnd& end, const ClusterId& cluster, Index checkpoint_store) {
  if (end.base.configuration->cluster_id != cluster)
    return Error::invalid("it belongs to a different cluster");
  if (end.base.index <= checkpoint_store) return Error::invalid("it is not newer than the local checkpoint");
  return {};
}

Installed install(File& file, const std::string& path, Incarnation incarnation, const ClusterId& cluster,
                  Index checkpoint_index, size_t map_bytes, const LoadProgress& progress) {
  Result<CheckpointStore> opened = CheckpointStore::open(path, map_bytes);
  if (!opened.ok()) return of_the_disk(opened.error());
  Installation installation(std::move(*opened), progress);
  Result<> done;
  snapshot::Decoder* decoding = nullptr;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
    const CheckpointEnd& end = *decoding->end();
    TRY(check_fit(end, cluster, checkpoint_index));
    return installation.row(end, key, value);
  });
  decoding = &decoder;
  TRY(read_snapshot(file, decoder, done));
  if (done.ok()) done = installation.finish(incarnation, *decoder.end());
  if (!installation.stored().ok()) return of_the_disk(installation.stored().error());
  if (!done.ok()) {
    const bool is_old = decoder.end() && decoder.end()->base.index <= checkpoint_index;
    return Unusable{done.message(), is_old};
  }
  return std::nullopt;
}

// The index of the checkpoint store; 0 if there is none, or if it can't be read. The snapshot then replaces a
// damaged one; if there is none, load_state() reports the damage.
Index index_of_checkpoint(const std::string& path, size_t map_bytes) {
  if (::access(path.c_str(), F_OK) != 0 || !check_readable(path, map_bytes).ok()) return Index{};
  Result<CheckpointStore> opened = CheckpointStore::open(path, map_bytes);
  if (!opened.ok()) return Index{};
  const Result<std::optional<CheckpointInfo>> about = opened->about();
  return about.ok() && *about ? (*about)->end.base.index : Index{};
}

}  // namespace

TransferPaths transfer_paths(const std::string& directory) {
  return {directory + "/artefact.made", directory + "/artefact.incoming", directory + "/artefact.arrived"};
}

Result<Snapshot> write_transfer_copy(CheckpointStore& checkpoint_store, const std::string& path,
                                     const std::function<bool()>& stop) {
  const auto failure = [](std::string why, ErrorKind kind = ErrorKind::kFailed) {
    return Error{kind, "can't create a copy of the state: " + std::move(why)};
  };
  const std::optional<CheckpointInfo> about = TRY(checkpoint_store.about());
  if (!about) return failure("the checkpoint is still empty");
  const std::string unfinished = path + ".new";
  Result<File> opened = File::open(unfinished, O_WRONLY | O_CREAT | O_TRUNC);
  if (!opened.ok()) return failure(opened.message());
  Output output(std::move(*opened));
  std::string bytes;
  Result<> outcome;  // error that isn't the checkpoint store's fault
  StateCopy copy(about->end, bytes);
  const auto add = [&](std::string_view key, std::string_view value) -> Result<> {
    TRY(copy.add(key, value, bytes));
    outcome = output.take(bytes, false);
    if (outcome.ok() && bytes.empty() && stop()) outcome = Error::cancelled("the node is shutting down");
    return outcome;
  };
  Result<> done = checkpoint_store.read(add);
  if (done.ok()) {
    if (const auto wrong = copy.finish(bytes).failure()) done = checkpoint_store.damaged(wrong->message);
  }
  if (done.ok()) outcome = output.take(bytes, true);
  if (outcome.ok() && done.ok()) outcome = rename_file(unfinished, path);
  if (outcome.ok() && done.ok()) return copy.snapshot();
  (void)remove_file(unfinished);
  return !outcome.ok() ? failure(outcome.message()) : failure(done.message(), done.error().kind);
}

Result<> write_state(const std::string& path, const CheckpointEnd& end,
                     const std::function<void(const RowSink&)>& rows) {
  Output output(TRY(File::open(path, O_WRONLY | O_CREAT | O_TRUNC)));
  std::string bytes;
  Result<> done;
  snapshot::Encoder encoder(end, bytes);
  rows([&](std::string_view key, std::string_view value) {
    if (!done.ok()) return;
    encoder.add(key, value, bytes);
    done = output.take(bytes, false);
  });
  TRY(done);
  encoder.finish(bytes);
  return output.take(bytes, true);
}

Result<bool> install_arrived(const std::string& directory, Incarnation incarnation, const ClusterId& cluster,
                             bool must, size_t map_bytes, const LoadProgress& progress,
                             const std::function<void(const std::string&)>& complain) {
  const TransferPaths paths = transfer_paths(directory);
  const std::string fresh = directory + "/image.new";
  for (const std::string& leftover :
       {paths.made, paths.made + ".new", paths.incoming, fresh, fresh + "-lock"})
    TRY(remove_file(leftover));
  if (::access(paths.arrived.c_str(), F_OK) != 0) return false;
  File file = TRY(File::open(paths.arrived, O_RDWR));
  const std::string checkpoint_store = checkpoint_path(directory);
  const Index present = index_of_checkpoint(checkpoint_store, map_bytes);
  const std::optional<Unusable> unusable =
      TRY(install(file, fresh, incarnation, cluster, present, map_bytes, progress));
  if (unusable && must) {
    (void)remove_file(fresh);
    (void)remove_file(fresh + "-lock");
    return Error::failed("can't restore the snapshot: " + unusable->reason);
  }
  if (unusable) {
    complain("discarding the fetched snapshot: " + unusable->reason);
    TRY(remove_file(fresh));
  } else {
    TRY(rename_file(fresh, checkpoint_store));
    // If another process still reads the old file, LMDB would take from its lock which transaction is the
    // last.
    TRY(remove_file(checkpoint_store + "-lock"));
  }
  TRY(remove_file(fresh + "-lock"));
  TRY(sync_directory(directory));
  TRY(remove_file(paths.arrived));
  // A crash must not bring back a file that is cut short.
  TRY(sync_directory(directory));
  file.close_in_steps();
  return unusable && !unusable->is_old;
}

}  // namespace patronus
