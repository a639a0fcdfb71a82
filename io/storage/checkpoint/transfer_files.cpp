#include "io/storage/checkpoint/transfer_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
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
  std::optional<std::string> take(std::string& bytes, bool all) {
    if (bytes.size() < limits::kWrittenBetweenSyncs && !all) return std::nullopt;
    if (auto error = file_.write_at(at_, bytes)) return error;
    at_ += bytes.size();
    bytes.clear();
    return file_.sync_data();
  }

 private:
  File file_;
  uint64_t at_ = 0;
};

// Feeds the whole file to the decoder. Returns disk errors; `fault` is set if the content is wrong.
std::optional<std::string> read_snapshot(File& file, snapshot::Decoder& decoder,
                                         std::optional<std::string>& fault) {
  std::string piece(kReadBytes, '\0');
  for (off_t at = 0;;) {
    const ssize_t n = ::pread(file.fd(), piece.data(), piece.size(), at);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return error_text("read", file.path());
    if (n == 0) break;
    at += n;
    fault = decoder.feed(std::string_view(piece).substr(0, static_cast<size_t>(n)));
    if (fault) return std::nullopt;
  }
  fault = decoder.finish();
  return std::nullopt;
}

// Builds a new checkpoint store from a snapshot's rows. Also builds the state from them, to check them.
class Installation {
 public:
  Installation(CheckpointStore checkpoint_store, const LoadProgress& progress)
      : checkpoint_store_(std::move(checkpoint_store)), progress_(progress) {}

  // Returns a reason to stop: a wrong row or a disk error. The latter is also kept in error().
  std::optional<std::string> row(const CheckpointEnd& end, std::string_view key, std::string_view value) {
    if (!loader_) {
      loader_.emplace(end.base);
      has_runs_ = end.version >= protocol::kSortedRuns;
      error_ = checkpoint_store_.begin();
      if (error_) return error_->text;
    }
    if (loader_->rows() % kRowsBetweenProgress == 0) progress_(loader_->rows(), 0);
    if (auto reason = loader_->add(key, value)) return reason;
    rows_.push_back({std::string(key), RowValue{std::string(value), {}}});
    bytes_ += key.size() + value.size();
    return bytes_ < limits::kWrittenBetweenSyncs ? std::nullopt : flush();
  }
  // Call this after the last row. Checks the state and makes the checkpoint store durable.
  std::optional<std::string> finish(Incarnation incarnation, const CheckpointEnd& end) {
    if (!loader_) return "it has no rows";
    if (auto reason = flush()) return reason;
    std::variant<Store, std::string> built = std::move(*loader_).finish(end.state_hash);
    if (auto* reason = std::get_if<std::string>(&built)) return std::move(*reason);
    error_ = checkpoint_store_.commit(incarnation, end, true);
    return error_ ? std::optional(error_->text) : std::nullopt;
  }
  const std::optional<CheckpointError>& error() const { return error_; }

 private:
  std::optional<std::string> flush() {
    error_ = has_runs_ ? checkpoint_store_.write(std::move(rows_)) : checkpoint_store_.fill(rows_);
    rows_.clear();
    bytes_ = 0;
    return error_ ? std::optional(error_->text) : std::nullopt;
  }

  CheckpointStore checkpoint_store_;
  const LoadProgress& progress_;
  std::optional<StoreLoader> loader_;
  bool has_runs_ = false;
  std::vector<Row> rows_;
  size_t bytes_ = 0;  // of rows_
  std::optional<CheckpointError> error_;
};

struct Unusable {
  std::string reason;
  bool is_old = false;  // older than the checkpoint store, but not damaged
};
// Monostate on success, else the reason why the snapshot is unusable, or a disk error as text.
using Installed = std::variant<std::monostate, Unusable, std::string>;

// A full disk doesn't stop the node: it continues with the data that it has.
Installed of_the_disk(const CheckpointError& error) {
  if (error.fault == CheckpointFault::kFull) return Unusable{error.text};
  return error.text;
}

std::optional<std::string> misfit(const CheckpointEnd& end, const ClusterId& cluster,
                                  Index checkpoint_store) {
  if (end.base.configuration->cluster_id != cluster) return "it is of another cluster";
  if (end.base.index <= checkpoint_store) return "the checkpoint holds as much already";
  return std::nullopt;
}

Installed install(File& file, const std::string& path, Incarnation incarnation, const ClusterId& cluster,
                  Index checkpoint_index, size_t map_bytes, const LoadProgress& progress) {
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, map_bytes);
  if (auto* error = std::get_if<CheckpointError>(&opened)) return of_the_disk(*error);
  Installation installation(std::move(std::get<CheckpointStore>(opened)), progress);
  std::optional<std::string> fault;
  snapshot::Decoder* decoding = nullptr;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) {
    const CheckpointEnd& end = *decoding->end();
    if (auto reason = misfit(end, cluster, checkpoint_index)) return reason;
    return installation.row(end, key, value);
  });
  decoding = &decoder;
  if (auto error = read_snapshot(file, decoder, fault)) return std::move(*error);
  if (!fault) fault = installation.finish(incarnation, *decoder.end());
  if (installation.error()) return of_the_disk(*installation.error());
  if (fault) {
    const bool is_old = decoder.end() && decoder.end()->base.index <= checkpoint_index;
    return Unusable{std::move(*fault), is_old};
  }
  return std::monostate{};
}

// The index of the checkpoint store; 0 if there is none, or if it can't be read. The snapshot then replaces a
// damaged one; if there is none, load_state() reports the damage.
Index index_of_checkpoint(const std::string& path, size_t map_bytes) {
  if (::access(path.c_str(), F_OK) != 0 || check_readable(path, map_bytes)) return Index{};
  std::variant<CheckpointStore, CheckpointError> opened = CheckpointStore::open(path, map_bytes);
  auto* checkpoint_store = std::get_if<CheckpointStore>(&opened);
  if (checkpoint_store == nullptr) return Index{};
  std::variant<std::optional<CheckpointInfo>, CheckpointError> about = checkpoint_store->about();
  const auto* read = std::get_if<std::optional<CheckpointInfo>>(&about);
  return read != nullptr && *read ? (*read)->end.base.index : Index{};
}

}  // namespace

TransferPaths transfer_paths(const std::string& directory) {
  return {directory + "/artefact.made", directory + "/artefact.incoming", directory + "/artefact.arrived"};
}

std::variant<Snapshot, CheckpointError> write_transfer_copy(CheckpointStore& checkpoint_store,
                                                            const std::string& path,
                                                            const std::function<bool()>& stop) {
  const auto failure = [](std::string why, CheckpointFault fault = CheckpointFault::kFailed) {
    return CheckpointError{fault, "can't give the state away: " + std::move(why)};
  };
  std::variant<std::optional<CheckpointInfo>, CheckpointError> read = checkpoint_store.about();
  if (auto* error = std::get_if<CheckpointError>(&read)) return std::move(*error);
  const auto& about = std::get<std::optional<CheckpointInfo>>(read);
  if (!about) return failure("nothing of it is in the checkpoint yet");
  const std::string unfinished = path + ".new";
  std::variant<File, std::string> opened = File::open(unfinished, O_WRONLY | O_CREAT | O_TRUNC);
  if (auto* error = std::get_if<std::string>(&opened)) return failure(std::move(*error));
  Output output(std::move(std::get<File>(opened)));
  std::string bytes;
  std::optional<std::string> failed;  // error that isn't the checkpoint store's fault
  StateCopy copy(about->end, bytes);
  const auto add = [&](std::string_view key, std::string_view value) -> std::optional<std::string> {
    if (std::optional<std::string> wrong = copy.add(key, value, bytes)) return wrong;
    failed = output.take(bytes, false);
    if (!failed && bytes.empty() && stop()) failed = "the node stops";
    return failed;
  };
  std::optional<CheckpointError> error = checkpoint_store.read(add);
  if (!error) {
    if (const auto wrong = copy.finish(bytes)) error = checkpoint_store.damaged(*wrong);
  }
  if (!error) failed = output.take(bytes, true);
  if (!failed && !error) failed = rename_file(unfinished, path);
  if (!failed && !error) return copy.snapshot();
  (void)remove_file(unfinished);
  return failed ? failure(std::move(*failed)) : failure(std::move(error->text), error->fault);
}

Arrival install_arrived(const std::string& directory, Incarnation incarnation, const ClusterId& cluster,
                        bool must, size_t map_bytes, const LoadProgress& progress,
                        const std::function<void(const std::string&)>& complain) {
  const TransferPaths paths = transfer_paths(directory);
  const std::string fresh = directory + "/image.new";
  for (const std::string& leftover :
       {paths.made, paths.made + ".new", paths.incoming, fresh, fresh + "-lock"}) {
    if (auto error = remove_file(leftover)) return {*error, false};
  }
  if (::access(paths.arrived.c_str(), F_OK) != 0) return {};
  std::variant<File, std::string> opened = File::open(paths.arrived, O_RDWR);
  if (auto* error = std::get_if<std::string>(&opened)) return {std::move(*error), false};
  const std::string checkpoint_store = checkpoint_path(directory);
  const Installed installed = install(std::get<File>(opened), fresh, incarnation, cluster,
                                      index_of_checkpoint(checkpoint_store, map_bytes), map_bytes, progress);
  if (const auto* error = std::get_if<std::string>(&installed)) return {*error, false};
  const auto* unusable = std::get_if<Unusable>(&installed);
  std::optional<std::string> error;
  if (unusable != nullptr && must) {
    (void)remove_file(fresh);
    (void)remove_file(fresh + "-lock");
    return {"the snapshot can't be restored: " + unusable->reason, false};
  }
  if (unusable != nullptr) {
    complain("the state that was fetched is not used: " + unusable->reason);
    error = remove_file(fresh);
  } else {
    error = rename_file(fresh, checkpoint_store);
    // If another process still reads the old file, LMDB would take from its lock which transaction is the
    // last.
    if (!error) error = remove_file(checkpoint_store + "-lock");
  }
  if (!error) error = remove_file(fresh + "-lock");
  if (!error) error = sync_directory(directory);
  if (!error) error = remove_file(paths.arrived);
  // A crash must not bring back a file that is cut short.
  if (!error) error = sync_directory(directory);
  if (!error) std::get<File>(opened).close_in_steps();
  return {error.value_or(""), unusable != nullptr && !unusable->is_old};
}

}  // namespace patronus
