#include "io/storage/snapshot/snapshot_reading.h"

#include <algorithm>
#include <utility>

#include "core/base/result.h"
#include "io/storage/snapshot/limits.h"

namespace patronus {

void SnapshotReading::answer(const SnapshotQuery& query, const ReadAt& read, SnapshotAnswer& out) {
  if (query.from_start) {
    task_ = query.task;
    id_ = query.id;
    source_ =
        std::make_unique<RestoreSource>(query.task == SnapshotTask::kRows, piece_rows_max_, query.target);
    at_ = 0;
    at_end_ = false;
    next_.reset();
  } else if (source_ == nullptr || task_ != query.task || id_ != query.id) {
    out.failure = "the snapshot is now being read by another operation";
    return;
  }
  if (task_ == SnapshotTask::kCheck) {
    (void)go_on(read, limits::kSnapshotCheckBytes, out);
  } else {
    // Read one piece ahead, to know which one is the last.
    std::optional<RestoreSource::Piece> piece =
        next_ ? std::exchange(next_, std::nullopt) : read_piece(read, out);
    if (piece) next_ = read_piece(read, out);
    if (piece) {
      out.bytes = std::move(piece->rows);
      out.rows = piece->count;
    }
  }
  const bool goes_on = out.failure.empty() && out.damage.empty();
  out.at_end = goes_on && at_end_ && !next_;
  if (out.at_end) out.content = source_->content();
  if (!goes_on || out.at_end) source_.reset();
}

std::optional<RestoreSource::Piece> SnapshotReading::read_piece(const ReadAt& read, SnapshotAnswer& out) {
  const uint64_t until = at_ + limits::kSnapshotCheckBytes;
  while (true) {
    if (std::optional<RestoreSource::Piece> piece = source_->take()) return piece;
    if (at_end_ || at_ >= until || !go_on(read, limits::kStagedPieceBytes, out)) return std::nullopt;
  }
}

bool SnapshotReading::go_on(const ReadAt& read, size_t bytes_max, SnapshotAnswer& out) {
  for (size_t left = bytes_max; left > 0 && !at_end_;) {
    const Result<std::string> bytes = read(at_, std::min<size_t>(left, limits::kMiB));
    if (!bytes.ok()) {
      out.failure = bytes.message();
      return false;
    }
    const std::string& more = *bytes;
    at_ += more.size();
    left -= std::min(left, more.size());
    at_end_ = more.empty();
    Result<> fed = at_end_ ? source_->finish() : source_->feed(more);
    if (fed.ok() && at_end_ && snapshot_id(source_->content().snapshot) != id_)
      fed = Error::corrupt("its contents do not match its ID");
    if (fed.ok()) continue;
    out.damage = fed.message();
    return false;
  }
  return true;
}

}  // namespace patronus
