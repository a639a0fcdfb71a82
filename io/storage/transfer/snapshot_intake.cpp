#include "io/storage/transfer/snapshot_intake.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/limits.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kIncomingSuffix = ".incoming";

bool is_recent(const std::string& path) {
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return false;
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto since = now - std::chrono::seconds(file.st_mtim.tv_sec);
  return since < limits::kSnapshotUploadPatience;
}

}  // namespace

void SnapshotIntake::take(const std::string& directory, const SnapshotQuery& query, SnapshotAnswer& out) {
  // A temporary copy doesn't count for an upload that must be listed afterwards.
  if (std::optional<SnapshotInfo> there = find_snapshot(directory, query.id);
      there && (query.is_temporary || std::ranges::contains(list_snapshots(directory), *there))) {
    out.found = {std::move(*there)};
    out.at_end = true;
    return;
  }
  if (id_ != query.id && !open(directory, query, out)) return;
  out.wanted = bytes_;
  if (query.offset != bytes_) {
    out.is_out_of_step = true;
    return;
  }
  if (bytes_ + query.bytes.size() > limits::kSnapshotUploadBytesMax) {
    out.damage = "it exceeds the maximum snapshot size";
    return throw_away();
  }
  Result<> done = file_.write_at(bytes_, query.bytes);
  unsynced_ += query.bytes.size();
  if (done.ok() && unsynced_ >= limits::kWrittenBetweenSyncs) {
    done = file_.sync_data();
    unsynced_ = 0;
  }
  if (!done.ok()) {
    // Free the space: something more important may need it.
    out.failure = done.message();
    return throw_away();
  }
  feed(query.bytes, out);
  if (out.damage.empty() && decoder_->finish().ok()) complete(directory, query.is_temporary, out);
}

bool SnapshotIntake::open(const std::string& directory, const SnapshotQuery& query, SnapshotAnswer& out) {
  const std::string place = snapshots_place(directory);
  std::error_code error;
  fs::create_directory(place, error);
  if (error) {
    out.failure = "can't create " + place + ": " + error.message();
    return false;
  }
  if (!make_way(place, query, out)) return false;
  file_.close();
  id_.clear();
  const std::string path = place + "/" + query.id + std::string(kIncomingSuffix);
  Result<File> opened = File::open(path, O_RDWR | O_CREAT);
  if (!opened.ok()) {
    out.failure = opened.message();
    return false;
  }
  file_ = std::move(*opened);
  id_ = query.id;
  path_ = path;
  bytes_ = 0;
  unsynced_ = 0;
  decoder_ =
      std::make_unique<snapshot::Decoder>([](std::string_view, std::string_view) -> Result<> { return {}; });
  // Check what was written before a restart, or before another upload interrupted this one.
  std::string piece;
  while (out.damage.empty()) {
    if (const auto failed = file_.read_at(bytes_, limits::kMiB, piece).failure()) {
      out.failure = failed->message;
      throw_away();
      return false;
    }
    if (piece.empty()) return true;
    feed(piece, out);
  }
  // The existing part was damaged and has been deleted: start from the beginning.
  out.damage.clear();
  out.wanted = 0;
  out.is_out_of_step = query.offset != 0;
  return query.offset == 0 && open(directory, query, out);
}

// Only one upload at a time. An incomplete one is deleted if nothing was added to it recently.
bool SnapshotIntake::make_way(const std::string& place, const SnapshotQuery& query, SnapshotAnswer& out) {
  std::error_code error;
  for (fs::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (!name.ends_with(kIncomingSuffix) || name == query.id + std::string(kIncomingSuffix)) continue;
    if (is_recent(at->path().string())) {
      out.failure = "another snapshot, " + name.substr(0, name.size() - kIncomingSuffix.size()) +
                    ", is already being uploaded";
      return false;
    }
    (void)::unlink(at->path().c_str());
  }
  return true;
}

void SnapshotIntake::feed(std::string_view bytes, SnapshotAnswer& out) {
  bytes_ += bytes.size();
  out.wanted = bytes_;
  if (const auto fault = decoder_->feed(bytes).failure()) {
    out.damage = fault->message;
    throw_away();
  }
}

void SnapshotIntake::complete(const std::string& directory, bool is_temporary, SnapshotAnswer& out) {
  if (snapshot_id(decoder_->snapshot()) != id_) {
    out.damage = "its contents do not match its ID";
    return throw_away();
  }
  Result<> done = file_.sync_data();
  if (done.ok()) done = keep_snapshot(directory, path_, id_, is_temporary);
  if (!done.ok()) {
    out.failure = done.message();
    return throw_away();
  }
  if (std::optional<SnapshotInfo> kept = find_snapshot(directory, id_)) out.found = {std::move(*kept)};
  out.at_end = true;
  id_.clear();
  file_.close();
  decoder_.reset();
}

void SnapshotIntake::throw_away() {
  (void)::unlink(path_.c_str());
  file_.close();
  id_.clear();
}

}  // namespace patronus
