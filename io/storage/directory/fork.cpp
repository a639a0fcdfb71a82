#include "io/storage/directory/fork.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "core/state/kv/access_keys.h"
#include "core/state/rows.h"
#include "io/storage/checkpoint/address_space.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/data_directory.h"
#include "io/storage/directory/skip_revisions.h"
#include "io/storage/limits.h"
#include "io/storage/log/commit_note.h"

namespace patronus {
namespace {

bool stays_with_original(std::string_view row) {
  const auto kind = static_cast<RowKind>(row.front());
  const SystemData* data = kind == RowKind::kKey ? system_data(key_name(row).ns) : nullptr;
  if (data != nullptr) return data->fork == SystemData::Fork::kNotForked;
  return kind == RowKind::kSession || kind == RowKind::kSigningKeys || kind == RowKind::kStoredResponse;
}

bool is_file_of_node(const std::string& name) {
  constexpr std::array<std::string_view, 18> kPrefixes{
      "dashboard.db", ".dashboard.db", "append-times-", "wal-",          "next.tmp",   "image.",
      "artefact.",    "snapshot",      "history.db",    "aside-",        "rebuild",    "founds",
      "first-node",   "restoring",     "LOCK",          kCommitNoteName, kAddressFile, kOutageFile};
  return name == "lost+found" ||
         std::ranges::any_of(kPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

// All files of the directory are deleted, so they must all be a node's.
Result<> check_is_of_node(const std::string& directory) {
  std::error_code error;
  if (!std::filesystem::exists(checkpoint_path(directory), error))
    return Error::failed(directory + " is not a node's data directory; specify the copy with --data-dir");
  for (std::filesystem::directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (!is_file_of_node(at->path().filename().string()))
      return Error::failed(at->path().string() +
                           " would be deleted with the copy's data; move it out of the data directory");
  }
  return {};
}

// Marks the directory as incomplete, and forgets where the original's nodes are.
Result<> give_up_copy(const std::string& directory, const ClusterId& cluster) {
  TRY(write_restore_note(directory, cluster));
  std::error_code ignored;
  std::filesystem::remove(std::filesystem::path(directory) / kAddressFile, ignored);
  return {};
}

Result<StateContent> take_state(const RestoreOptions& options) {
  OpenData how;
  how.path = options.directory;
  how.map_bytes = checkpoint_map_bytes();
  how.incarnation = [&options] { return options.incarnation; };
  how.progress = [](uint64_t, uint64_t) {};
  how.say = [](const std::string&) {};
  OpenedData data = TRY(open_data(how));
  Store& store = data.state.store;
  TRY(apply_all(data.directory.recovered.entries, store));
  StateContent content{store.checkpoint_end(), {}};
  if (!content.end.base.configuration)
    return Error::not_found(options.directory + " contains no cluster data");
  store.for_each_row([&](std::string_view key, const RowValue& value) {
    if (!stays_with_original(key)) content.rows.emplace_back(key, value.text());
  });
  TRY(give_up_copy(options.directory, options.cluster));
  return content;
}

}  // namespace

Result<SnapshotSummary> fork_directory(RestoreOptions options) {
  options.is_copy = true;
  TRY(check_is_of_node(options.directory));
  StateContent state = TRY(take_state(options));
  return restore_state(std::move(state), options);
}

Result<> join_fork(const std::string& directory, const ClusterId& cluster) {
  TRY(check_is_of_node(directory));
  {
    LogDirectory locked = TRY(lock_directory(directory));
    TRY(give_up_copy(directory, cluster));
  }
  TRY(drop_interrupted_restore(directory));
  return write_rebuild_note(directory, {cluster});
}

}  // namespace patronus
