#include "io/storage/checkpoint/snapshot_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/file.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kSuffix = ".snapshot";
constexpr std::string_view kTemporarySuffix = ".temporary";

std::string path_of(const std::string& directory, const std::string& id, std::string_view suffix) {
  return snapshots_place(directory) + "/" + id + std::string(suffix);
}

std::optional<SnapshotInfo> look_at(const std::string& path, const std::string& id) {
  // Only a path with a valid snapshot id is used.
  const std::optional<Index> index = index_in_snapshot_id(id);
  struct stat file{};
  if (!index || ::stat(path.c_str(), &file) != 0 || file.st_size <= 0) return std::nullopt;
  const int64_t ms = int64_t{file.st_mtim.tv_sec} * 1000 + file.st_mtim.tv_nsec / 1'000'000;
  return SnapshotInfo{id, *index, static_cast<uint64_t>(file.st_size), WallTime{ms}};
}

std::vector<SnapshotInfo> list_files(const std::string& directory, std::string_view suffix) {
  std::vector<SnapshotInfo> all;
  std::error_code error;
  for (fs::directory_iterator at(snapshots_place(directory), error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() != suffix) continue;
    if (auto info = look_at(at->path(), at->path().stem())) all.push_back(*info);
  }
  std::sort(all.begin(), all.end(), [](const SnapshotInfo& a, const SnapshotInfo& b) {
    return std::pair(a.made.unix_ms, a.id) > std::pair(b.made.unix_ms, b.id);
  });
  return all;
}

}  // namespace

Result<SnapshotInfo> save_snapshot(CheckpointStore& checkpoint_store, const std::string& directory,
                                   const std::function<bool()>& stop) {
  const std::string place = snapshots_place(directory);
  std::error_code error;
  fs::create_directory(place, error);
  if (error) return Error::failed("can't create " + place + ": " + error.message());
  const std::string unnamed = place + "/unfinished";
  const Snapshot snapshot = TRY(write_transfer_copy(checkpoint_store, unnamed, stop));
  TRY(TRY(File::open(unnamed, O_RDWR)).sync_data());
  const std::string id = snapshot_id(snapshot);
  TRY(keep_snapshot(directory, unnamed, id));
  const std::optional<SnapshotInfo> info = find_snapshot(directory, id);
  if (!info) return Error::failed("the snapshot " + snapshot_path(directory, id) + " no longer exists");
  return *info;
}

std::vector<SnapshotInfo> list_snapshots(const std::string& directory) {
  return list_files(directory, kSuffix);
}

std::string snapshots_place(const std::string& directory) { return directory + "/snapshots"; }

std::string snapshot_path(const std::string& directory, const std::string& id) {
  const bool is_temporary =
      !look_at(path_of(directory, id, kSuffix), id) && look_at(path_of(directory, id, kTemporarySuffix), id);
  return path_of(directory, id, is_temporary ? kTemporarySuffix : kSuffix);
}

std::optional<SnapshotInfo> find_snapshot(const std::string& directory, const std::string& id) {
  return look_at(snapshot_path(directory, id), id);
}

Result<> keep_snapshot(const std::string& directory, const std::string& path, const std::string& id,
                       bool is_temporary) {
  const std::string_view suffix = is_temporary ? kTemporarySuffix : kSuffix;
  const std::string kept = path_of(directory, id, suffix);
  if (std::rename(path.c_str(), kept.c_str()) != 0) return file_error("create", kept);
  TRY(sync_directory(snapshots_place(directory)));
  const std::vector<SnapshotInfo> all = list_files(directory, suffix);
  for (size_t i = is_temporary ? limits::kTemporarySnapshotsKept : limits::kSnapshotsKept; i < all.size();
       ++i)
    ::unlink(path_of(directory, all[i].id, suffix).c_str());
  return {};
}

SnapshotAnswer answer_query(const std::string& directory, const SnapshotQuery& query) {
  SnapshotAnswer answer;
  answer.ticket = query.ticket;
  if (query.task == SnapshotTask::kList) {
    answer.found = list_snapshots(directory);
    return answer;
  }
  const std::optional<SnapshotInfo> info = find_snapshot(directory, query.id);
  if (!info || query.offset >= info->bytes) return answer;
  Result<File> opened = File::open(snapshot_path(directory, query.id), O_RDONLY);
  if (!opened.ok()) {
    answer.failure = opened.message();
    return answer;
  }
  const size_t count = std::min<uint64_t>(limits::kSnapshotPartBytes, info->bytes - query.offset);
  answer.failure = opened->read_at(query.offset, count, answer.bytes).message();
  if (answer.failure.empty() && answer.bytes.size() < count)
    answer.failure = opened->path() + " ends too early";
  if (!answer.failure.empty()) return answer;
  answer.found = {*info};
  return answer;
}

}  // namespace patronus
