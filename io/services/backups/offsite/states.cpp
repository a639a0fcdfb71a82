#include "io/services/backups/offsite/states.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "core/base/hash.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/lease_ops.h"
#include "core/state/rows.h"
#include "io/services/backups/offsite/limits.h"
#include "io/storage/address_space.h"
#include "io/storage/bootstrap_note.h"
#include "io/storage/checkpoint_store.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"
#include "io/storage/load_state.h"
#include "io/storage/restore.h"
#include "io/storage/transfer_files.h"

namespace patronus::backup {
namespace {

constexpr std::string_view kSuffix = ".snapshot";
constexpr int kReadTries = 5;
constexpr auto kCheckpointPoll = std::chrono::milliseconds(50);

using Clock = std::chrono::steady_clock;
using Found = std::variant<std::optional<StateWritten>, std::string>;

std::string folder_of(const ClusterId& cluster, const NodeId& node, bool is_recent) {
  return node_path(cluster, node) + (is_recent ? "/state/recent" : "/state");
}

// Leases and locks don't count: a lease that is renewed would cause a copy in each interval.
bool is_key(std::string_view row) { return is_key_row(row) && !is_lease_namespace(key_name(row).ns); }

// Index of the last checkpoint; empty if there is none of this cluster.
std::variant<std::optional<Index>, std::string> index_of(CheckpointStore& checkpoint_store,
                                                         const ClusterId& cluster) {
  const std::variant<std::optional<CheckpointInfo>, CheckpointError> about = checkpoint_store.about();
  if (const auto* failed = std::get_if<CheckpointError>(&about)) return failed->text;
  const auto& known = std::get<std::optional<CheckpointInfo>>(about);
  if (!known || !known->end.base.configuration || known->end.base.configuration->cluster_id != cluster)
    return std::nullopt;
  return known->end.base.index;
}

std::variant<std::string, CheckpointError> hash_of_keys(CheckpointStore& checkpoint_store) {
  uint64_t hash = 0;
  const std::optional<CheckpointError> failed =
      checkpoint_store.read([&](std::string_view key, std::string_view value) {
        if (is_key(key)) hash = hash64(value, hash64(key, hash));
        return std::optional<std::string>();
      });
  if (failed) return *failed;
  return to_hex(hash);
}

// One attempt. kDamaged can also mean that the node wrote a checkpoint between two reads.
std::variant<Found, CheckpointError> try_to_write(CheckpointStore& checkpoint_store, Index index,
                                                  const StateWish& wish, const std::string& file) {
  std::variant<std::string, CheckpointError> keys = hash_of_keys(checkpoint_store);
  if (auto* failed = std::get_if<CheckpointError>(&keys)) return std::move(*failed);
  StateWritten state{{"", index, 0, {}}, std::get<std::string>(std::move(keys)), false};
  if (state.keys == wish.known) return Found(std::move(state));
  std::variant<Snapshot, CheckpointError> written =
      write_transfer_copy(checkpoint_store, file, [] { return false; });
  if (auto* failed = std::get_if<CheckpointError>(&written)) return std::move(*failed);
  std::variant<SnapshotSummary, std::string> checked = check_snapshot(file);
  if (auto* failed = std::get_if<std::string>(&checked))
    return CheckpointError{CheckpointFault::kDamaged, std::move(*failed)};
  const Snapshot& snapshot = std::get<SnapshotSummary>(checked).snapshot;
  state.info = SnapshotInfo{snapshot_id(snapshot), snapshot.index, snapshot.bytes, {}};
  state.is_written = true;
  return Found(std::move(state));
}

std::variant<std::vector<StateObject>, std::string> list_folder(Objects& objects, const std::string& folder) {
  std::variant<Listing, std::string> listed = objects.list(folder);
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  std::vector<StateObject> found;
  for (const Object& object : std::get<Listing>(listed).objects) {
    if (!object.name.ends_with(kSuffix)) continue;
    const std::optional<Index> index =
        index_in_snapshot_id(std::string_view(object.name).substr(0, object.name.size() - kSuffix.size()));
    if (index) found.push_back({folder + "/" + object.name, *index});
  }
  std::sort(found.begin(), found.end(),
            [](const StateObject& a, const StateObject& b) { return a.index > b.index; });
  return found;
}

}  // namespace

Found write_state(const StateWish& wish, const std::string& file) {
  const std::string path = checkpoint_path(wish.data_directory);
  if (::access(path.c_str(), F_OK) != 0) {
    if (data_in(wish.data_directory).empty())
      return wish.data_directory + " has no node's data; PATRONUS_DATA_DIR must be that of the node";
    return std::nullopt;
  }
  const Clock::time_point deadline = Clock::now() + limits::kBackupCheckpointPatience;
  std::string fault;
  for (int tries = 0; tries < kReadTries;) {
    std::variant<CheckpointStore, CheckpointError> opened =
        CheckpointStore::open_to_read(path, checkpoint_map_bytes());
    if (auto* failed = std::get_if<CheckpointError>(&opened)) return std::move(failed->text);
    auto& checkpoint_store = std::get<CheckpointStore>(opened);
    std::variant<std::optional<Index>, std::string> index = index_of(checkpoint_store, wish.cluster);
    if (auto* failed = std::get_if<std::string>(&index)) return std::move(*failed);
    const std::optional<Index>& known = std::get<std::optional<Index>>(index);
    if (!known && !wish.from) return std::nullopt;
    if (!known || *known < wish.from) {
      if (Clock::now() >= deadline)
        return "the node has written no checkpoint of its state since; its disk is full or slow";
      std::this_thread::sleep_for(kCheckpointPoll);
      continue;
    }
    std::variant<Found, CheckpointError> found = try_to_write(checkpoint_store, *known, wish, file);
    if (auto* written = std::get_if<Found>(&found)) return std::move(*written);
    auto& failed = std::get<CheckpointError>(found);
    if (failed.fault != CheckpointFault::kDamaged) return std::move(failed.text);
    fault = std::move(failed.text);
    ++tries;
  }
  return fault;
}

std::variant<std::vector<StateObject>, std::string> list_states(Objects& objects, const ClusterId& cluster,
                                                                const NodeId& node) {
  std::vector<StateObject> all;
  for (const bool is_recent : {false, true}) {
    std::variant<std::vector<StateObject>, std::string> listed =
        list_folder(objects, folder_of(cluster, node, is_recent));
    if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
    const auto& found = std::get<std::vector<StateObject>>(listed);
    all.insert(all.end(), found.begin(), found.end());
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const StateObject& a, const StateObject& b) { return a.index > b.index; });
  return all;
}

std::optional<std::string> put_state(Objects& objects, const ClusterId& cluster, const NodeId& node,
                                     const SnapshotInfo& state, const std::string& file,
                                     const StatePlace& place) {
  const std::string folder = folder_of(cluster, node, place.is_recent);
  const std::string name = folder + "/" + state.id + std::string(kSuffix);
  std::variant<std::vector<StateObject>, std::string> listed = list_folder(objects, folder);
  if (auto* failed = std::get_if<std::string>(&listed)) return std::move(*failed);
  auto& found = std::get<std::vector<StateObject>>(listed);
  const bool is_there =
      std::any_of(found.begin(), found.end(), [&](const StateObject& one) { return one.name == name; });
  if (!is_there) {
    if (auto failed = objects.put(name, file)) return failed;
    found.insert(found.begin(), {name, state.index});
  }
  for (size_t i = place.kept; i < found.size(); ++i) {
    if (auto failed = objects.remove(found[i].name)) return failed;
  }
  return std::nullopt;
}

}  // namespace patronus::backup
