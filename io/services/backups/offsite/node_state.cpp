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

std::variant<CheckpointStore, CheckpointError> open_checkpoint(const std::string& data_directory) {
  return CheckpointStore::open_to_read(checkpoint_path(data_directory), checkpoint_map_bytes());
}

bool is_of_cluster(const Base& base, const ClusterId& cluster) {
  return base.configuration && base.configuration->cluster_id == cluster;
}

// One attempt. kDamaged can also mean that the node wrote a checkpoint between two reads.
std::variant<NodeState, CheckpointError> try_to_write(const std::string& data_directory,
                                                      const ClusterId& cluster, const std::string& file) {
  std::variant<CheckpointStore, CheckpointError> opened = open_checkpoint(data_directory);
  if (auto* failed = std::get_if<CheckpointError>(&opened)) return std::move(*failed);
  std::variant<Snapshot, CheckpointError> written =
      write_transfer_copy(std::get<CheckpointStore>(opened), file, [] { return false; });
  if (auto* failed = std::get_if<CheckpointError>(&written)) return std::move(*failed);
  StateCheck check;
  Fault failed =
      read_in_pieces(file, limits::kMiB, [&](std::string_view piece) { return check.feed(piece); });
  if (!failed) failed = check.finish();
  if (!failed && !is_of_cluster(check.base(), cluster)) failed = "it is of another cluster";
  if (failed) return CheckpointError{CheckpointFault::kDamaged, file + " is no sound snapshot: " + *failed};
  return NodeState{check.base().index, check.base().stamp.wall_ms, check.keys(),
                   snapshot_id(std::get<Snapshot>(written))};
}

}  // namespace

std::variant<std::optional<NodeState>, std::string> last_checkpoint(const std::string& data_directory,
                                                                    const ClusterId& cluster, Index from) {
  if (::access(checkpoint_path(data_directory).c_str(), F_OK) != 0) {
    if (data_in(data_directory).empty())
      return data_directory + " has no node's data; PATRONUS_DATA_DIR must be that of the node";
    return std::nullopt;
  }
  const auto deadline = std::chrono::steady_clock::now() + limits::kBackupCheckpointPatience;
  while (true) {
    std::variant<CheckpointStore, CheckpointError> opened = open_checkpoint(data_directory);
    if (auto* failed = std::get_if<CheckpointError>(&opened)) return std::move(failed->text);
    std::variant<std::optional<CheckpointInfo>, CheckpointError> about =
        std::get<CheckpointStore>(opened).about();
    if (auto* failed = std::get_if<CheckpointError>(&about)) return std::move(failed->text);
    const auto& known = std::get<std::optional<CheckpointInfo>>(about);
    if (known && is_of_cluster(known->end.base, cluster) && known->end.base.index >= from)
      return NodeState{known->end.base.index, known->end.base.stamp.wall_ms, "", ""};
    if (!from) return std::nullopt;
    if (std::chrono::steady_clock::now() >= deadline)
      return "the node has written no checkpoint of its state since; its disk is full or slow";
    std::this_thread::sleep_for(kCheckpointPoll);
  }
}

std::string keys_of_checkpoint(const std::string& data_directory) {
  std::variant<CheckpointStore, CheckpointError> opened = open_checkpoint(data_directory);
  auto* checkpoint_store = std::get_if<CheckpointStore>(&opened);
  KeysHash keys;
  const auto add = [&](std::string_view key, std::string_view value) {
    keys.add(key, value);
    return Fault();
  };
  return checkpoint_store == nullptr || checkpoint_store->read(add) ? "" : keys.text();
}

std::variant<NodeState, std::string> write_state(const std::string& data_directory, const ClusterId& cluster,
                                                 const std::string& file) {
  for (int tries = 1;; ++tries) {
    std::variant<NodeState, CheckpointError> written = try_to_write(data_directory, cluster, file);
    if (auto* state = std::get_if<NodeState>(&written)) return std::move(*state);
    auto& failed = std::get<CheckpointError>(written);
    if (failed.fault != CheckpointFault::kDamaged || tries == kReadTries) return std::move(failed.text);
  }
}

}  // namespace patronus::backup
