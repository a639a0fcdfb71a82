#include "io/services/backups/offsite/node_state.h"

#include <unistd.h>

#include <chrono>
#include <thread>
#include <utility>

#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/offsite/state_check.h"
#include "io/services/backups/offsite/states.h"
#include "io/storage/checkpoint/address_space.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot/snapshot_file.h"

namespace patronus::backup {
namespace {

constexpr int kReadTries = 5;
constexpr auto kCheckpointPoll = std::chrono::milliseconds(50);

Result<CheckpointStore> open_checkpoint(const std::string& data_directory) {
  return CheckpointStore::open_to_read(checkpoint_path(data_directory), checkpoint_map_bytes());
}

bool is_of_cluster(const Base& base, const ClusterId& cluster) {
  return base.configuration && base.configuration->cluster_id == cluster;
}

// One attempt. kCorrupt can also mean that the node wrote a checkpoint between two reads.
Result<NodeState> try_to_write(const std::string& data_directory, const ClusterId& cluster,
                               const std::string& file) {
  CheckpointStore opened = TRY(open_checkpoint(data_directory));
  Snapshot written = TRY(write_transfer_copy(opened, file, [] { return false; }));
  StateCheck check;
  Result<> done =
      read_in_pieces(file, limits::kMiB, [&](std::string_view piece) { return check.feed(piece); });
  if (done.ok()) done = check.finish();
  if (done.ok() && !is_of_cluster(check.base(), cluster))
    done = Error::invalid("it belongs to a different cluster");
  if (!done.ok()) return Error::corrupt(file + " is not a valid snapshot: " + done.message());
  return NodeState{check.base().index, check.base().stamp.wall_ms, check.keys(), snapshot_id(written)};
}

}  // namespace

Result<std::optional<NodeState>> last_checkpoint(const std::string& data_directory, const ClusterId& cluster,
                                                 Index from) {
  if (::access(checkpoint_path(data_directory).c_str(), F_OK) != 0) {
    if (data_in(data_directory).empty())
      return Error::not_found(
          data_directory +
          " contains no node data; PATRONUS_DATA_DIR must point to the node's data directory");
    return std::nullopt;
  }
  const auto deadline = std::chrono::steady_clock::now() + limits::kBackupCheckpointPatience;
  while (true) {
    const std::optional<CheckpointInfo> known = TRY(TRY(open_checkpoint(data_directory)).about());
    if (known && is_of_cluster(known->end.base, cluster) && known->end.base.index >= from)
      return NodeState{known->end.base.index, known->end.base.stamp.wall_ms, "", ""};
    if (!from) return std::nullopt;
    if (std::chrono::steady_clock::now() >= deadline)
      return Error::temporary(
          "timed out waiting for the node to write a checkpoint; its disk is full or slow");
    std::this_thread::sleep_for(kCheckpointPoll);
  }
}

std::string keys_of_checkpoint(const std::string& data_directory) {
  Result<CheckpointStore> opened = open_checkpoint(data_directory);

  KeysHash keys;
  const auto add = [&](std::string_view key, std::string_view value) {
    keys.add(key, value);
    return Result<>();
  };
  return opened.ok() && opened->read(add).ok() ? keys.text() : "";
}

Result<NodeState> write_state(const std::string& data_directory, const ClusterId& cluster,
                              const std::string& file) {
  for (int tries = 1;; ++tries) {
    Result<NodeState> written = try_to_write(data_directory, cluster, file);
    if (!written.is(ErrorKind::kCorrupt) || tries == kReadTries) return written;
  }
}

}  // namespace patronus::backup
